import type { Problem } from '@carillon/model'
import type { FlagOrigins } from '../command-line/command.ts'
import { nameOf } from '../command-line/flags/flag.ts'
import type { RunOptions } from '../command-line/flags/run.ts'
import { problemLines } from '../commands/problems.ts'
import { fieldOfFlag } from '../config/flag-fields.ts'
import { hostProblems } from '../host/host-problems.ts'
import { readHostConfig } from '../host/read-host-config.ts'
import { runSettings } from '../host/run-settings.ts'
import type { Printer } from '../terminal.ts'
import { manifestsOf } from './host-manifests.ts'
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
  if (config.settings) await manifestsOf(runSettings(config.settings))
  const { problems, stopsStart } = await hostProblems(config, true)
  if (!stopsStart) return 0
  const refusals = problems.filter(({ severity }) => severity === 'error')
  terminal.print(problemLines(refusals, terminal, config.files))
  if (refusals.some(isKeyRefusal)) terminal.print(keyStep)
  return 1
}
