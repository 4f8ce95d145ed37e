import { ManifestSource, type ManifestTranslation, manifestsOnDisk } from '@carillon/core'
import { isMemberMac } from '@carillon/core/unstable'
import { HostHealth, isDrained, PortWatch } from '@carillon/host'
import { LeasedAddresses, openRoleFile, usualGossipPort } from '@carillon/host/unstable'
import type { AnnouncerContext } from '@carillon/model'
import { CarillonError, formatEndpoint, type Member, systemClock } from '@carillon/runtime'
import { definedFields, startNetworkWorker } from '@carillon/runtime/unstable'
import { systemNetwork } from '@carillon/sockets'
import { checkGossipPortFree, openNode, VipLeases } from '@carillon/speaker/unstable'
import type { RunOptions } from '../command-line/flags/run.ts'
import { withAnnouncers } from '../compose.ts'
import { configText } from '../config/print-config.ts'
import { readConfig } from '../config/read-config.ts'
import { logWarnings, Reloader, type Started } from '../config/reload.ts'
import { RunningSettings } from '../config/running-settings.ts'
import type { joinVoters } from '../config/voter.ts'
import type { Feed } from '../dashboard/feed.ts'
import { Timeline } from '../dashboard/timeline.ts'
import type { prometheusMetrics } from '../http/metrics.ts'
import { servedBy } from '../http/served.ts'
import type { HttpServer } from '../http/server.ts'
import { releaseMemoryAfterWork } from '../idle-memory.ts'
import { withPrimaryNames } from '../interface-names.ts'
import { makeLogger } from '../log/log.ts'
import { withText } from '../manifests/address-manifests.ts'
import type { PasswordFiles } from '../manifests/password-files.ts'
import { PasswordTranslation } from '../manifests/password-translation.ts'
import { openElbManifests } from '../openelb/openelb-manifests.ts'
import { type RunSettings, runSettings } from '../run-settings.ts'
import { HostShutdown, systemdRestarts } from '../shutdown/host-shutdown.ts'
import { logIgnoredSignals, reloadOnHangUp } from '../shutdown/signals.ts'
import { restartSignal, stopInTime, stopSignal } from '../shutdown/stop.ts'
import { startService } from '../systemd/service.ts'
import type { Printer } from '../terminal.ts'
import { version } from '../version.ts'
import { unusedPathsWarning } from './manifests.ts'
import { problemLines } from './problems.ts'

/** Runs one node until SIGTERM, SIGINT or SIGQUIT. Returns the exit code. */
export async function run(flags: RunOptions, terminal: Printer): Promise<number> {
  const read = await readConfig(flags)
  if ('problems' in read) {
    for (const line of problemLines(read.problems, terminal, read.files)) terminal.warn(line)
    return 1
  }
  const options = await withPrimaryNames(read.config.options)
  const settings = runSettings(options)
  const { addresses, isWitness, accept } = settings
  if (isWitness && settings.gossip.join.length === 0 && !options.cleanUp)
    throw new CarillonError('USAGE', `${flags.config} has neither addresses nor peers`)
  if (options.printConfig) {
    terminal.print(configText(read.config, addresses).trimEnd().split('\n'))
    return 0
  }
  if (options.printManifests) {
    const [leased] = addresses?.leases ?? []
    if (leased !== undefined)
      throw new CarillonError(
        'USAGE',
        `--print-manifests: ${leased} is leased from a DHCP server, which manifests cannot express`,
      )
    terminal.print((addresses?.text() ?? '').trimEnd().split('\n'))
    return 0
  }
  if (options.cleanUp) {
    if (!accept && !isWitness) return 0
    const log = await makeLogger(options.logLevel, options.logFormat)
    const { bind } = settings.gossip
    await checkGossipPortFree(systemNetwork(), bind)
    const keepsRouted = await hasGracefulRestart(options, settings)
    await (await import('@carillon/host/accept')).removeStaleState(bind.port, log, accept, keepsRouted)
    return 0
  }
  const clock = systemClock
  // The network thread starts up while this thread reads the manifests.
  startNetworkWorker()
  const log = (await makeLogger(options.logLevel, options.logFormat)).child({ node: settings.node })
  logWarnings(read.config, log)
  const metrics = (await import('../http/metrics.ts')).prometheusMetrics()
  const context = { node: settings.node, clock, log, metrics, network: systemNetwork(), random: Math.random }
  const vipLeases = new VipLeases(context, settings.gossip.bind.port)
  const needsListeners = accept === 'local' && options.checkPorts === 'on'
  const ports = (changed: () => void): PortWatch => new PortWatch(clock, changed)
  const health = new HostHealth({
    clock,
    checks: RunningSettings.checksOf(settings, vipLeases),
    ...(needsListeners && { ports }),
  })
  const names = addresses?.leases ?? []
  const leases = names.length > 0 ? new LeasedAddresses(names) : undefined
  try {
    return await announce({ flags, options, settings }, context, { health, leases, vipLeases })
  } finally {
    // Their timers would keep the process alive after an error.
    health[Symbol.dispose]()
    await leases?.[Symbol.asyncDispose]()
  }
}

/** Whether a router may keep the routes of a speaker that has crashed. False if the manifests cannot be read. */
async function hasGracefulRestart(options: RunOptions, { addresses }: RunSettings): Promise<boolean> {
  const onDisk = manifestsOnDisk(options.manifests, { recursive: options.recursive })
  const files = withText(onDisk, 'addresses', { read: () => addresses?.text() ?? '', watch() {} })
  await using source = new ManifestSource({ files, clock: systemClock, translations: [openElbManifests()] })
  const snapshot = await source.start().catch(() => undefined)
  return snapshot?.bgpPeers.some(({ spec }) => spec.enableGracefulRestart) === true
}

/** The parts that exist before the node does. */
interface HostParts {
  readonly health: HostHealth
  /** The VIPs from DHCP. */
  readonly leases: LeasedAddresses | undefined
  readonly vipLeases: VipLeases
}

async function announce(
  started: Started,
  { log, metrics, network }: AnnouncerContext & { readonly metrics: ReturnType<typeof prometheusMetrics> },
  { health, leases, vipLeases }: HostParts,
): Promise<number> {
  const { flags, options, settings } = started
  const { node, http, announced, gossip, passwords, addresses, isWitness, accept, hooks, quorum } = settings
  const stopped = stopSignal(restartSignal)
  const reloader = new Reloader(started, log)
  const running = new RunningSettings(settings, health, leases, vipLeases)
  if (flags.config !== undefined) reloadOnHangUp(() => reloader.reload(next => running.apply(next)))
  logIgnoredSignals(log)
  releaseMemoryAfterWork()
  // Check before leasing or announcing anything, in case a speaker is already running.
  if (http) await (await import('../http/port.ts')).checkPort(http)
  await checkGossipPortFree(network, gossip.bind)
  let members: () => readonly Member[] = () => []
  const isPeer = (mac: string, address: string): Promise<boolean> =>
    isMemberMac(mac, address, members(), network)
  await leases?.open({ node, network, log, isPeer, ...definedFields({ interface: options.interface?.[0] }) })
  const onDisk = manifestsOnDisk(options.manifests, { recursive: options.recursive })
  const files =
    addresses === undefined
      ? onDisk
      : withText(onDisk, options.file?.vips ? 'addresses' : '--address', running)
  const translations = [openElbManifests(), ...passwordsOf(passwords), reloader]
  const source = new ManifestSource({ files, clock: systemClock, translations })
  // The DSR tunnels have fixed device names, so only the speaker on the default port uses them.
  const isDirect = accept === 'forward' && gossip.bind.port === usualGossipPort
  const host = new HostShutdown(node, () => source.current())
  const local = await openNode({
    ...withAnnouncers(announced),
    ...(accept && {
      accept: {
        how: accept,
        checksEndpoints: options.checkPorts === 'on',
        pinned: () => running.routedVips,
        leased: () => vipLeases.addresses,
      },
    }),
    ...(isDirect && { directReturn: 'annotated' }),
    ...definedFields({ loadBalancerClass: options.lbClass }),
    node,
    source,
    standalone: true,
    network,
    log,
    metrics,
    version,
    gossip,
    sticky: options.sticky,
    spread: options.spread,
    health,
    barred: () => vipLeases.barred,
    impliedLayer2: () => running.impliedLayer2,
    hooks,
    roles: openRoleFile(node, log),
    isWitness,
    isDrained: () => isDrained(node),
    isHostStopping: () => host.begun(),
  })
  const { speaker, cluster, direct } = local
  members = () => cluster?.members() ?? []
  const timeline = Timeline.of(speaker)
  let feed: Feed
  let voters: Awaited<ReturnType<typeof joinVoters>> | undefined
  let server: HttpServer | undefined
  try {
    // A voter casts no vote during its first lease, so it starts first.
    voters = quorum && (await (await import('../config/voter.ts')).joinVoters(node, quorum, gossip, log))
    await local.start()
    if (voters && quorum) vipLeases.follow(local, voters, quorum.leaseMs)
    running.follow(local, source)
    // Announcing comes first: HTTP is loaded and served afterwards.
    feed = (await import('../dashboard/open-feed.ts')).openFeed(local, timeline)
    const served = servedBy(speaker, undefined, feed, local.routeFailures, () => ({
      losses: local.reconciler.losses(),
      ...(leases && { leases: leases.status() }),
      ...(direct && { directReturn: direct.status() }),
    }))
    server =
      http && (await (await import('../http/server.ts')).serveHttp(http, served, metrics, undefined, log))
  } catch (error) {
    // Open sockets would keep the process alive.
    await local.abort()
    await vipLeases.close()
    await voters?.leave()
    await running.close()
    throw error
  }
  log.info(
    {
      version,
      manifests: options.manifests,
      http: server ? formatEndpoint(server.at) : 'off',
      alive: cluster?.alive().size,
    },
    'speaker running',
  )
  if (isWitness) log.info({}, 'this host is a witness: it has no manifests and never holds a VIP')
  const warning = addresses === undefined && (await unusedPathsWarning(source.usedFiles(), options.manifests))
  if (warning) log.warn({}, warning)
  const service = startService(log)
  let restart = false
  try {
    const signal = await Promise.race([stopped, cluster?.failed ?? stopped])
    restart = signal === restartSignal || systemdRestarts()
    log.info({ signal, restart }, 'stopping: handing over all addresses')
  } finally {
    const { releaseTimeoutMs } = local.hooks
    service.stopping((options.bgpDrainTime ?? 0) + releaseTimeoutMs)
    const cleanUp = async (): Promise<void> => {
      feed[Symbol.dispose]()
      await running.close()
      await server?.[Symbol.asyncDispose]()
    }
    await local.drainRoutes({ restart })
    const close = async (): Promise<void> => {
      // The handover waits for the next owner, which needs the leases of this host, and its vote.
      const released = vipLeases.close()
      await Promise.all([released, local.close({ cleanUp })])
      await voters?.leave()
    }
    await stopInTime(close, releaseTimeoutMs)
  }
  return 0
}

/** The translation that adds BGP passwords from files, if any are configured. */
function passwordsOf(files: PasswordFiles): readonly ManifestTranslation[] {
  if (files.paths.length === 0) return []
  const watch = (paths: readonly string[], changed: () => void): Promise<() => Promise<void>> =>
    manifestsOnDisk(paths).watch(changed)
  return [new PasswordTranslation(files, { clock: systemClock, watch })]
}
