import type { Problem } from '@carillon/model'
import type { FlagOrigins } from '../command-line/command.ts'
import { nameOf } from '../command-line/flags/flag.ts'
import type { RunOptions } from '../command-line/flags/run.ts'
import { problemLines } from '../commands/problems.ts'
import { fieldOfFlag } from '../config/flag-fields.ts'
import { configProblem } from '../config/read-config.ts'
import { effectiveCapabilities } from '../doctor/probe/proc.ts'
import { acceptNoneAdvice, hasServices } from '../host/default-accept.ts'
import { manifestsOf, refusedServicesOf } from '../host/host-manifests.ts'
import { hostProblems } from '../host/host-problems.ts'
import { readHostConfig } from '../host/read-host-config.ts'
import { type RunSettings, runSettings } from '../host/run-settings.ts'
import type { Printer } from '../terminal.ts'
import { isUnconfigured } from './unconfigured-host.ts'

const keySettings = [fieldOfFlag.gossipKeyFile, nameOf('gossipKeyFile')]

const isKeyRefusal = ({ field, code }: Problem): boolean =>
  keySettings.includes(field) && code !== 'unreadableFile'

/** The refusal itself advises a new key, which is right only for a new cluster. */
const keyStep = [
  'A host with a new key cannot reach its running peers, so both would hold the VIPs. If the peers have no key, or the',
  'same refused key, upgrade without changing it: add this line below [Service] in /etc/carillon/service.conf.',
  '  Environment=CARILLON_GOSSIP_INSECURE=1',
]

const netAdminBit = 1n << 12n

/** Why the Services of the manifests would lose their VIPs. */
async function serviceRefusals(settings: RunSettings): Promise<readonly Problem[]> {
  const refusals = await refusedServicesOf(settings)
  if (!settings.acceptNeedsServices) return refusals
  if (!hasServices((await manifestsOf(settings)).snapshot)) return refusals
  const capabilities = (await effectiveCapabilities()) ?? netAdminBit
  if (capabilities & netAdminBit) return refusals
  const message = `the default, local, needs AmbientCapabilities=CAP_NET_ADMIN in /etc/carillon/service.conf; ${acceptNoneAdvice(settings)}`
  return [...refusals, configProblem('error', 'accept', message)]
}

/**
 * Prints why `carillon run` with these options would not start, or would drop a VIP, and returns 1. Otherwise prints
 * nothing, and returns 0. Opens no socket. Throws `USAGE` and `SOURCE_UNREADABLE`, as the start would.
 */
export async function checkUpgrade(
  given: RunOptions,
  origins: FlagOrigins,
  terminal: Printer,
): Promise<number> {
  if (await isUnconfigured(given, origins)) return 0
  const { config } = await readHostConfig(given, origins)
  const { problems, stopsStart, pastLimit } = await hostProblems(config, true)
  const refusals = [
    ...(stopsStart ? problems.filter(({ severity }) => severity === 'error') : pastLimit),
    ...(config.settings ? await serviceRefusals(runSettings(config.settings)) : []),
  ]
  if (refusals.length === 0) return 0
  terminal.print(problemLines(refusals, terminal, config.files))
  if (refusals.some(isKeyRefusal)) terminal.print(keyStep)
  return 1
}
