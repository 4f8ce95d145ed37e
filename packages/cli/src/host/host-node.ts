import { ManifestSource, type ManifestTranslation, manifestsOnDisk } from '@carillon/core'
import { isMemberMac } from '@carillon/core/unstable'
import { HostHealth } from '@carillon/host'
import {
  DhcpAddresses,
  isDrained,
  openRankFile,
  openRoleFile,
  openTermFile,
  PortWatch,
  usualGossipPort,
} from '@carillon/host/unstable'
import type { AnnouncerContext } from '@carillon/model'
import { isGenerated } from '@carillon/model/unstable'
import { formatEndpoint, type Logger, type Member, systemClock } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import { systemNetwork } from '@carillon/sockets'
import { checkGossipPortFree, openNode, QuorumLeases } from '@carillon/speaker/unstable'
import { unusedPathsWarning } from '../commands/manifests.ts'
import { withAnnouncers } from '../compose.ts'
import type { Feed } from '../dashboard/feed.ts'
import { Timeline } from '../dashboard/timeline.ts'
import { dhcpLeaseWarnings } from '../dhcp-lease-lines.ts'
import type { prometheusMetrics } from '../http/metrics.ts'
import { servedBy } from '../http/served.ts'
import type { HttpServer } from '../http/server.ts'
import type { PasswordFiles } from '../manifests/password-files.ts'
import { PasswordTranslation } from '../manifests/password-translation.ts'
import { openElbManifests } from '../openelb/openelb-manifests.ts'
import { HostShutdown } from '../shutdown/host-shutdown.ts'
import { version } from '../version.ts'
import { hasServices, withAcceptAdvice } from './default-accept.ts'
import { hostMessages } from './messages.ts'
import { logRefusedServices } from './refused-service-log.ts'
import type { RunSettings } from './run-settings.ts'
import { RunningSettings } from './running-settings.ts'
import { ServiceLimit } from './service-limit.ts'
import { nameOf } from './settings.ts'
import { withObjects } from './source.ts'
import { withSubnetHints } from './subnet-hints.ts'
import type { joinVoters } from './voter.ts'

/** The running node of `carillon run`. */
export interface HostNode {
  readonly started: RunSettings
  /** `started`, or what the last reload has applied. */
  readonly settings: RunSettings
  /** Rejects if the node cannot continue, as when its name is taken. */
  readonly failed: Promise<never> | undefined
  /** The longest time that the release hooks add to `close`. */
  readonly releaseTimeoutMs: number
  /** Whether the settings or the manifests have a VIP. */
  hasVips(): boolean
  /** Whether gossip has a key. */
  isEncrypted(): boolean
  /** Applies the settings that need no restart. */
  apply(settings: RunSettings): Promise<void>
  /** The first step of `close`. */
  drainRoutes(options: { readonly restart: boolean }): Promise<void>
  /** With `restart`, the sessions of leased VIPs wait for the next process. */
  close(options: { readonly restart: boolean }): Promise<void>
}

/** The parts that exist before the node does. */
interface HostParts {
  readonly health: HostHealth
  /** The VIPs from DHCP. */
  readonly dhcp: DhcpAddresses | undefined
  readonly quorumLeases: QuorumLeases
  readonly problems: ManifestTranslation
  /** Stops `health` and `dhcp`. */
  readonly dispose: () => Promise<void>
}

/** @param problems adds the problems of the configuration file to the status */
export async function openHostNode(
  settings: RunSettings,
  problems: ManifestTranslation,
  log: Logger,
): Promise<HostNode> {
  const { node, accept, values, dhcpLeases } = settings
  const clock = systemClock
  const metrics = (await import('../http/metrics.ts')).prometheusMetrics()
  const context = { node, clock, log, metrics, network: systemNetwork(), random: Math.random }
  const quorumLeases = new QuorumLeases(context, settings.gossip.bind.port, openTermFile(node, log))
  const needsListeners = accept === 'local' && values.checkPorts === 'on'
  const ports = (changed: () => void): PortWatch => new PortWatch(clock, changed)
  const health = new HostHealth({
    clock,
    checks: RunningSettings.checksOf(settings, quorumLeases),
    ...(needsListeners && { ports }),
  })
  const dhcp = dhcpLeases.length > 0 ? new DhcpAddresses(dhcpLeases) : undefined
  const dispose = async (): Promise<void> => {
    health[Symbol.dispose]()
    await dhcp?.[Symbol.asyncDispose]()
  }
  try {
    return await announce(settings, context, { health, dhcp, quorumLeases, problems, dispose })
  } catch (error) {
    // Their timers would keep the process alive.
    await dispose()
    throw error
  }
}

async function announce(
  settings: RunSettings,
  { log, metrics, network }: AnnouncerContext & { readonly metrics: ReturnType<typeof prometheusMetrics> },
  { health, dhcp, quorumLeases, problems, dispose }: HostParts,
): Promise<HostNode> {
  const { node, values, http, announced, gossip, passwords, isWitness, accept, hooks, quorum } = settings
  const running = new RunningSettings(settings, health, dhcp, quorumLeases)
  // Check before leasing or announcing anything, in case a speaker is already running.
  if (http) await (await import('../http/port.ts')).checkPort(http, nameOf(settings, 'http'))
  await checkGossipPortFree(
    network,
    gossip.bind,
    `${nameOf(settings, 'gossipBind')} and ${nameOf(settings, 'gossipJoin')}`,
  )
  let members: () => readonly Member[] = () => []
  const isPeer = (mac: string, address: string): Promise<boolean> =>
    isMemberMac(mac, address, members(), network)
  await dhcp?.open({ node, network, log, isPeer, ...definedFields({ interface: settings.dhcpInterface }) })
  const onDisk = manifestsOnDisk(values.manifests, { recursive: values.recursive })
  const origin = settings.origins.vips === 'flag' ? '--address' : 'addresses'
  const files = settings.hasObjects ? withObjects(onDisk, origin, running) : onDisk
  const limits = accept === 'local' ? [new ServiceLimit(values.lbClass)] : []
  const translations = [openElbManifests(), ...limits, ...passwordsOf(passwords), problems]
  const source = new ManifestSource({ files, clock: systemClock, translations })
  const isDeferred = settings.acceptNeedsServices && !hasServices(await source.start().catch(closing(source)))
  // The DSR tunnels have fixed device names, so only the speaker on the default port uses them.
  const isDirect = accept === 'forward' && gossip.bind.port === usualGossipPort
  const host = new HostShutdown(node, () => source.current())
  const isListed = (): boolean => {
    const { origins, vips = [] } = running.settings
    return origins.vips === 'file' && source.current().services.length <= vips.length
  }
  const local = await openNode({
    ...withAnnouncers(announced),
    ...(accept && {
      accept: {
        how: accept,
        isDeferred,
        checksEndpoints: values.checkPorts === 'on',
        pinned: () => running.routedVips,
        leased: quorumLeases.addresses,
      },
    }),
    ...(isDirect && { directReturn: 'annotated' }),
    ...definedFields({ loadBalancerClass: values.lbClass }),
    node,
    source,
    standalone: true,
    needsRequestedAddresses: true,
    network,
    log,
    metrics,
    version,
    gossip,
    health,
    barred: () => quorumLeases.barred,
    leasedVips: () => quorumLeases.state,
    namedHosts: () => running.namedHosts,
    messages: hostMessages(() => running.settings, isListed),
    hooks,
    rankStore: openRankFile(node, log),
    roles: openRoleFile(node, log),
    isWitness,
    isDrained: () => isDrained(node),
    isHostStopping: () => host.begun(),
  })
    .catch((error: unknown) => {
      throw settings.acceptNeedsServices ? withAcceptAdvice(error, settings) : error
    })
    .catch(closing(source))
  const { speaker, cluster, direct } = local
  members = () => cluster?.members() ?? []
  logRefusedServices(speaker, log)
  const timeline = Timeline.of(speaker)
  let feed: Feed
  let voters: Awaited<ReturnType<typeof joinVoters>> | undefined
  let server: HttpServer | undefined
  try {
    // A voter casts no vote during its first lease, so it starts first.
    voters = quorum && (await (await import('./voter.ts')).joinVoters(node, quorum, gossip, { log }))
    await local.start()
    if (voters && quorum) quorumLeases.follow({ ...quorum, node: local, health, group: voters })
    running.follow(local, source, log)
    // Announcing comes first: HTTP is loaded and served afterwards.
    feed = (await import('../dashboard/open-feed.ts')).openFeed(local, timeline, {
      status: address => served.status(address),
      warnings: () => dhcpLeaseWarnings({ leases: dhcp?.status() ?? [] }),
      arePoolsGenerated: () => source.current().pools.every(isGenerated),
    })
    const served = servedBy(speaker, undefined, feed, local.routeFailures, () => ({
      settings: {
        bind: formatEndpoint(gossip.bind),
        peers: running.settings.gossip.join,
        keyFile: values.gossipKeyFile,
        label: values.gossipLabel,
        hasFile: running.settings.hasFile,
      },
      losses: local.reconciler.losses(),
      onInterface: running.settings.vips?.flatMap(vip => (vip.onInterface ? vip.address : [])) ?? [],
      replyFilterFailure: running.replyFilterFailure,
      withHints: services => withSubnetHints(services, speaker.plan, running.settings.hooks),
      ...(dhcp && { leases: dhcp.status() }),
      ...(direct && { directReturn: direct.status() }),
    }))
    server =
      http && (await (await import('../http/server.ts')).serveHttp(http, served, metrics, undefined, log))
  } catch (error) {
    // Open sockets would keep the process alive.
    await quorumLeases.close({ restart: true }, () => local.abort())
    await voters?.leave()
    await running.close()
    throw error
  }
  log.info(
    {
      version,
      manifests: values.manifests,
      http: server ? formatEndpoint(server.at) : 'off',
      alive: cluster?.alive().size,
    },
    'speaker running',
  )
  if (isWitness) log.info({}, 'this host is a witness: it has no addresses and never holds a VIP')
  const warning = !settings.hasObjects && (await unusedPathsWarning(source.usedFiles(), values.manifests))
  if (warning) log.warn({}, warning)

  const cleanUp = async (): Promise<void> => {
    feed[Symbol.dispose]()
    await running.close()
    await server?.[Symbol.asyncDispose]()
  }
  return {
    started: settings,
    get settings() {
      return running.settings
    },
    failed: cluster?.failed,
    get releaseTimeoutMs() {
      return local.hooks.releaseTimeoutMs
    },
    hasVips: () => (running.settings.vips?.length ?? 0) + source.current().services.length > 0,
    isEncrypted: () => cluster?.isEncrypted === true,
    apply: next => running.apply(next),
    drainRoutes: options => local.drainRoutes(options),
    async close(options) {
      await quorumLeases.close(options, () => local.close({ cleanUp }))
      // The next holder may need the vote of this host.
      await voters?.leave()
      await dispose()
    },
  }
}

/** Handles a failed start: the watchers of a source would keep the process alive. */
const closing =
  (source: ManifestSource) =>
  async (error: unknown): Promise<never> => {
    await source.close()
    throw error
  }

/** The translation that adds BGP passwords from files, if any are configured. */
function passwordsOf(files: PasswordFiles): readonly ManifestTranslation[] {
  if (files.paths.length === 0) return []
  const watch = (paths: readonly string[], changed: () => void): Promise<() => Promise<void>> =>
    manifestsOnDisk(paths).watch(changed)
  return [new PasswordTranslation(files, { clock: systemClock, watch })]
}
