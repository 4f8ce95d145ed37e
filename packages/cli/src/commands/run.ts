import { ManifestSource, manifestsOnDisk } from '@carillon/core'
import type { Problem } from '@carillon/model'
import { CarillonError, systemClock } from '@carillon/runtime'
import { startNetworkWorker } from '@carillon/runtime/unstable'
import { systemNetwork } from '@carillon/sockets'
import { checkGossipPortFree } from '@carillon/speaker/unstable'
import { dump } from 'js-yaml'
import type { FlagOrigins } from '../command-line/command.ts'
import type { RunOptions } from '../command-line/flags/run.ts'
import { configText } from '../config/print-config.ts'
import { type Config, hasErrors } from '../config/read-config.ts'
import { hostProblems } from '../host/host-problems.ts'
import { withPrimaryNames } from '../host/interface-names.ts'
import { readHostConfig } from '../host/read-host-config.ts'
import { ReloadedNode } from '../host/reload.ts'
import { type RunSettings, runSettings } from '../host/run-settings.ts'
import { objectsOf, withObjects } from '../host/source.ts'
import { withinLimits } from '../host/vip-limits.ts'
import { releaseMemoryAfterWork } from '../idle-memory.ts'
import { makeLogger } from '../log/log.ts'
import { openElbManifests } from '../openelb/openelb-manifests.ts'
import { systemdRestarts } from '../shutdown/host-shutdown.ts'
import { logIgnoredSignals, reloadOnHangUp } from '../shutdown/signals.ts'
import { restartSignal, stopInTime, stopSignal } from '../shutdown/stop.ts'
import { startService } from '../systemd/service.ts'
import type { Printer } from '../terminal.ts'
import { problemLines } from './problems.ts'

/** Runs one node until SIGTERM, SIGINT or SIGQUIT. Returns the exit code. */
export async function run(given: RunOptions, origins: FlagOrigins, terminal: Printer): Promise<number> {
  const { flags, config, read } = await readHostConfig(given, origins)
  const refuse = (problems: readonly Problem[]): number => {
    for (const line of problemLines(problems, terminal, config.files)) terminal.warn(line)
    return 1
  }
  // Scripts use these two flags to check a file.
  const isCheck = flags.printConfig || flags.printManifests
  if (!config.settings || (isCheck && hasErrors(config.problems))) return refuse(config.problems)
  const limited = withinLimits(config.settings, config.placeOf)
  if (isCheck && limited.refusals.length > 0) return refuse(limited.refusals)
  const settings = runSettings(await withPrimaryNames(limited.settings))
  if (settings.isWitness && settings.gossip.join.length === 0 && !flags.cleanUp)
    throw new CarillonError('USAGE', `${flags.config} has neither addresses nor peers`)

  if (flags.printConfig) terminal.print(configText(config.settings, config.document).trimEnd().split('\n'))
  else if (flags.printManifests) terminal.print(manifestsText(settings).trimEnd().split('\n'))
  else if (flags.cleanUp) await cleanUp(settings)
  else {
    const { problems, stopsStart } = await hostProblems(config, true)
    if (stopsStart) return refuse(problems)
    await serve(settings, problems, flags.config === undefined ? undefined : read)
  }
  return 0
}

function manifestsText(settings: RunSettings): string {
  const [leased] = settings.dhcpLeases
  if (leased !== undefined)
    throw new CarillonError(
      'USAGE',
      `--print-manifests: ${leased} is leased from a DHCP server, which manifests cannot express`,
    )
  return objectsOf(settings)
    .map(object => dump(object, { noRefs: true }))
    .join('---\n')
}

async function cleanUp(settings: RunSettings): Promise<void> {
  const { accept, isWitness, values, gossip } = settings
  if (!accept && !isWitness) return
  const log = await makeLogger(values.logLevel, values.logFormat)
  await checkGossipPortFree(systemNetwork(), gossip.bind)
  const keepsRouted = await hasGracefulRestart(settings)
  await (await import('@carillon/host/accept')).removeStaleState(gossip.bind.port, log, accept, keepsRouted)
}

/** Whether a router may keep the routes of a speaker that has crashed. False if the manifests cannot be read. */
async function hasGracefulRestart(settings: RunSettings): Promise<boolean> {
  const { manifests, recursive } = settings.values
  const objects = objectsOf(settings)
  const files = withObjects(manifestsOnDisk(manifests, { recursive }), 'addresses', {
    read: () => objects,
    watch() {},
  })
  await using source = new ManifestSource({ files, clock: systemClock, translations: [openElbManifests()] })
  const snapshot = await source.start().catch(() => undefined)
  return snapshot?.bgpPeers.some(({ spec }) => spec.enableGracefulRestart) === true
}

/** @param read reads the configuration file again, if there is one */
async function serve(
  settings: RunSettings,
  problems: readonly Problem[],
  read: (() => Promise<Config>) | undefined,
): Promise<void> {
  // The network thread starts up while this thread reads the manifests.
  startNetworkWorker()
  const { logLevel, logFormat, check = [] } = settings.values
  const log = (await makeLogger(logLevel, logFormat)).child({ node: settings.node })
  if (settings.origins.check === 'flag' && check.some(text => /\bpgrep\b.* (?:-\w*f|--full)/.test(text)))
    log.warn(
      { advice: 'move the check to the configuration file or to a script' },
      'pgrep -f in --check also matches the command line of Carillon itself, and so never fails',
    )
  const stopped = stopSignal(restartSignal)
  const host = new ReloadedNode()
  const started = host.start(settings, problems, log)
  if (read) reloadOnHangUp(() => host.reload(read, log))
  logIgnoredSignals(log)
  releaseMemoryAfterWork()
  await started

  const service = startService(log)
  let restart = false
  try {
    const signal = await Promise.race([stopped, host.failed])
    restart = signal === restartSignal || systemdRestarts()
    log.info({ signal, restart }, 'stopping: handing over all addresses')
  } finally {
    const node = await host.settled()
    if (node) {
      service.stopping((node.started.values.bgpDrainTime ?? 0) + node.releaseTimeoutMs)
      await node.drainRoutes({ restart })
      await stopInTime(() => node.close({ restart }), node.releaseTimeoutMs)
    }
  }
}
