import type { AnnouncerFactory, SpeakerEvent, VipVerdict } from '@carillon/core'
import type { StoredRanks } from '@carillon/core/unstable'
import { HostHealth } from '@carillon/host'
import { defaultTiming, InterfaceVips, type Role } from '@carillon/host/unstable'
import { definedFields, type MemoryLoopback, platformOf } from '@carillon/runtime/unstable'
import { arp, bgp, defineAnnouncer, ndp, type VirtualAddress } from '@carillon/speaker'
import { addressNames, addressResources, routerResources, type SpeakerNode } from '@carillon/speaker/unstable'
import type { ExternalSystem } from './external-system.ts'
import { hasSingleOwner, isRouted, nodeAsOf } from './routing.ts'
import { extraVip, nameOf, routedVip, type Scenario, segmentOf } from './scenario.ts'
import type { Environment, Instance } from './site/node.ts'
import { type DaemonOptions, daemon, embedded } from './site/programs.ts'
import type { Provider } from './site/provider.ts'
import { type Router, routerAs } from './site/router.ts'
import { segments } from './site/site.ts'
import type { Trace } from './trace.ts'

/** The inputs of a node's program. The numbers count active faults. */
export interface NodeInputs {
  readonly machine: { accepts(address: string): boolean }
  readonly isWitness: boolean
  /** The address by which the router knows the node. */
  readonly nextHop: string
  unhealthy: number
  /** The backend's API refuses connections, while the backend itself keeps running. */
  unanswered: number
  drained: number
  edited: number
  /** The node is missing from the `nodes` of every entry. */
  unlisted: number
  /** The node gets no new list. */
  stale: number
  /** The version of the store that this node has read last. */
  list: StoredList
  /** The kernel's VIPs with `onInterface`. */
  interfaceVips?: MemoryLoopback['interfaceVips'] | undefined
  /** The state directory, which outlasts a crash. */
  roles: readonly Role[]
  ranks?: StoredRanks
  readonly terms: Map<string, number | undefined>
}

/** What the controllers read from their store. */
export interface StoredList {
  readonly revision: number
  readonly nodes: readonly string[]
}

/** The program that a scenario runs on a node. */
export interface Deployment extends Instance {
  /** Passes the current address list to the speaker. */
  configure(): void
  /** Drains or undrains a speaker that polls no drain mark. */
  followDrain?(): void
  /** The owner in the node's status. */
  owner(address: string): string | undefined
  verdict(address: string): VipVerdict | undefined
  history(): readonly SpeakerEvent[]
}

interface Context {
  readonly scenario: Scenario
  readonly trace: Trace
  readonly router: Router
  readonly provider: Provider | undefined
  readonly external: ExternalSystem
}

/** The Service of `extraVip`, whose nftables rules have to load before any host accepts the VIP. */
const limitedService = {
  type: 'LoadBalancer',
  ports: [{ port: 80 }],
  loadBalancerSourceRanges: ['10.0.0.0/8'],
}

const vipsOf = ({ vips }: Scenario, { edited }: NodeInputs): readonly string[] =>
  edited > 0 ? [...vips, extraVip] : vips
const preferredOf = ({ preferredNode }: Scenario): readonly string[] =>
  preferredNode ? [nameOf(preferredNode)] : []

const linkOf = (address: string): string => segments[segmentOf(address)].link
const onInterfaceOf = ({ vips, onInterface = 0 }: Scenario): readonly string[] => vips.slice(0, onInterface)

/** Undefined if the entry leaves the interfaces to Carillon. */
function layer2Of(scenario: Scenario, address: string): { interfaces: readonly string[] } | undefined {
  const isNamed = scenario.namesInterfaces || onInterfaceOf(scenario).includes(address)
  return isNamed ? { interfaces: [linkOf(address)] } : undefined
}

function peerOf({ scenario, router }: Context, { nextHop }: NodeInputs) {
  const { gracefulRestart, bothProtocols: dualStack, peer } = scenario
  const sourceAddress = scenario.management ? nextHop : undefined
  return { address: router.address, sourceAddress, asn: routerAs, gracefulRestart, dualStack, ...peer }
}

function commonOptions(
  { scenario, trace, external, provider }: Context,
  { name, clock }: Environment,
  routing: () => AnnouncerFactory,
) {
  const { sticky = false, spread = false, holdDownMs = 0, frameBudget = 0, silent } = scenario
  const custom = defineAnnouncer({
    name: 'provider',
    // Periodic claims would hide a missing one.
    refreshMs: false,
    claim: address => external.claim('announcer', address, name),
    release: address => external.release('announcer', address, name),
  })
  const layer2 = { frameBudget, ...scenario.layer2 }
  const announcers = [
    ...(provider ? [provider.announcer(clock)] : [arp(layer2), ndp(layer2)]),
    ...(scenario.bgp ? [routing()] : []),
    ...(scenario.customAnnouncer ? [custom] : []),
  ]
  return {
    sticky,
    spread,
    holdDownMs,
    announcers,
    ...definedFields({ rankRoutes: scenario.rankRoutes, bgpDrainTimeMs: scenario.bgpDrainTimeMs }),
    whenIsolated: silent ? 'silent' : 'announce',
    log: trace.logger(name),
  } as const
}

async function deployEmbedded(
  context: Context,
  node: NodeInputs,
  environment: Environment,
): Promise<Deployment> {
  const { scenario, external } = context
  const { name, clock, random } = environment
  const instance = await embedded(environment, {
    ...commonOptions(context, environment, () =>
      bgp({ asn: nodeAsOf(scenario), peers: [peerOf(context, node)] }),
    ),
    stallTimeoutMs: scenario.stallTimeoutMs,
    failOverAfterMs: scenario.failOverAfterMs,
    healthCheckIntervalMs: scenario.checkPeriodMs,
    key: scenario.key,
    label: scenario.label,
    profile: scenario.profile,
    accept: !scenario.noDelivery,
  })
  const { speaker } = instance
  speaker.on('acquired', ({ address, again }) => {
    if (address === routedVip) return
    external.claim('event', address, name, again)
    // A main thread that was blocked reads outdated reports.
    const isCurrent =
      !again && !scenario.faults.some(({ kind }) => kind === 'blockMainThread' || kind === 'pause')
    if (isCurrent && !scenario.noDelivery && !node.machine.accepts(address))
      context.trace.violate('announcedFirst', `${name} acquires ${address}, but does not accept it`)
  })
  speaker.on('released', ({ address }) => address === routedVip || external.release('event', address, name))
  const healthCheck = scenario.healthChecks ? () => node.unhealthy === 0 : undefined
  const strictHealthCheck = healthCheck && scenario.strictChecks
  const bgpOf = (address: string) =>
    hasSingleOwner(scenario, address) ? { ...scenario.attributes, singleOwner: true } : scenario.attributes
  const entry = (address: string): VirtualAddress => ({
    address,
    healthCheck,
    strictHealthCheck,
    nodes: scenario.revisions ? node.list.nodes : undefined,
    preferredNodes: preferredOf(scenario),
    layer2: layer2Of(scenario, address),
    bgp: isRouted(scenario, address) && bgpOf(address),
  })
  const layer2 = hasSingleOwner(scenario, routedVip) ? undefined : (false as const)
  const routed = scenario.bgp
    ? [{ address: routedVip, healthCheck, strictHealthCheck, layer2, bgp: bgpOf(routedVip) }]
    : []
  const configure = (): void => {
    const revision = scenario.revisions ? node.list.revision : undefined
    const grouped = scenario.syncGroup ? scenario.vips : []
    const groups = grouped
      .slice(0, 1)
      .map(entry)
      .map(({ address: _, layer2: __, ...rest }) => ({ ...rest, key: 'all', addresses: grouped }))
    const single = vipsOf(scenario, node).filter(address => !grouped.includes(address))
    speaker.setAddresses([...groups, ...single.map(entry), ...routed], { revision })
  }
  const followDrain = (): void => (node.drained > 0 ? void speaker.drain() : speaker.undrain())
  if (node.drained > 0) followDrain()
  // A controller needs a moment to list its objects.
  clock.after(200 * random(), configure)
  return {
    ...instance,
    configure,
    followDrain,
    owner: address => speaker.owner(address),
    verdict: address => speaker.state(address)?.verdict,
    history: () => speaker.status().events,
  }
}

function manifestsOf(context: Context, node: NodeInputs): readonly object[] {
  const { scenario } = context
  if (node.isWitness) return []
  const addresses = [...vipsOf(scenario, node), ...(scenario.bgp ? [routedVip] : [])]
  const names = addressNames(addresses)
  const policyOf = (address: string) => {
    const bgp = { ...scenario.attributes, ...(hasSingleOwner(scenario, address) && { singleOwner: true }) }
    if (address === routedVip) return hasSingleOwner(scenario, address) ? { bgp, layer2: {} } : { bgp }
    const layer2 = { layer2: layer2Of(scenario, address) ?? {}, preferredNodes: preferredOf(scenario) }
    return isRouted(scenario, address) ? { ...layer2, bgp } : layer2
  }
  const resources = addressResources(
    addresses.map((address, i) => ({
      address,
      name: names[i] ?? '',
      policy: policyOf(address),
      impliedLayer2: hasSingleOwner(scenario, address),
      ...(scenario.syncGroup && scenario.vips.includes(address) && { syncGroup: 'all' }),
    })),
  )
  const isExtra = (resource: object): boolean =>
    'kind' in resource && resource.kind === 'Service' && JSON.stringify(resource).includes(extraVip)
  const limited = resources.map(resource =>
    isExtra(resource) ? { ...resource, spec: limitedService } : resource,
  )
  if (!scenario.bgp) return limited
  return [...limited, ...routerResources(nodeAsOf(scenario), [{ ...peerOf(context, node), name: 'router' }])]
}

function daemonOptions(context: Context, node: NodeInputs, environment: Environment): DaemonOptions {
  const { name, clock } = environment
  const { scenario, trace, external } = context
  if (node.isWitness)
    return { isWitness: true, rankRoutes: scenario.rankRoutes === true, log: trace.logger(name) }
  // The script of a sync group handles all its VIPs.
  const isPerGroup = scenario.hooksPerGroup && scenario.syncGroup
  const membersOf = (address: string): readonly string[] =>
    isPerGroup && scenario.vips.includes(address) ? scenario.vips : [address]
  const check = {
    ...defaultTiming((scenario.checkPeriodMs ?? 1000) / 1000),
    isStrict: scenario.strictChecks ?? false,
    ask: async () => (node.unhealthy > 0 ? 'refuses connections' : undefined),
  }
  return {
    ...commonOptions(context, environment, bgp),
    ...(!scenario.noDelivery && { accept: { how: 'local' } }),
    health: new HostHealth({ clock, checks: scenario.healthChecks ? [check] : [] }),
    checkOwners: !scenario.trustsOwners,
    isDrained: () => node.drained > 0,
    rankStore: {
      read: () => node.ranks,
      write(ranks) {
        node.ranks = ranks
      },
    },
    roles: {
      earlier: node.roles,
      async write(roles) {
        node.roles = roles
      },
    },
    hooks: {
      perGroup: scenario.hooksPerGroup,
      maxRetries: scenario.hookRetries,
      onMove: [
        async ({ address, again }) => {
          for (const member of membersOf(address)) external.claim('hook', member, name, again)
        },
      ],
      onRelease: [
        async ({ address }) => {
          for (const member of membersOf(address)) external.release('hook', member, name)
        },
      ],
    },
  }
}

function openInterfaceVips(
  { scenario, trace }: Context,
  inputs: NodeInputs,
  { speaker, refusalReporter }: SpeakerNode,
  { name, clock, network }: Environment,
): InterfaceVips {
  const loopback = platformOf(network)?.loopback as MemoryLoopback
  const kernel = loopback.interfaceVips
  if (scenario.refusesFilter) kernel.setReplyFilter = () => Promise.reject(new Error('ENOTSUP'))
  inputs.interfaceVips = kernel
  const vips = new InterfaceVips({
    clock,
    log: trace.logger(name),
    speaker,
    kernel,
    report: refusalReporter(),
  })
  vips.set(onInterfaceOf(scenario).map(address => ({ address, interface: linkOf(address) })))
  return vips
}

async function deployDaemon(
  context: Context,
  node: NodeInputs,
  environment: Environment,
): Promise<Deployment> {
  const { scenario, trace } = context
  const { profile = 'fast', label, key } = scenario
  const gossip = {
    profile,
    ...definedFields({ label }),
    ...(key && { keyFile: 'key', readKey: async () => Buffer.from(key) }),
  }
  const instance = await daemon(environment, manifestsOf(context, node), {
    ...daemonOptions(context, node, environment),
    gossip,
  })
  const { speaker, source, cluster } = instance
  cluster?.events.on('standing:changed', state => {
    trace.states.add(`node ${state}`)
    trace.add(`  ${environment.name} is ${state}`)
  })
  const onInterfaces = scenario.onInterface
    ? openInterfaceVips(context, node, instance.node, environment)
    : undefined
  const cleanUp = async () => onInterfaces?.[Symbol.asyncDispose]()
  return {
    ...instance,
    close: how => instance.ready.then(() => instance.node.close({ ...how, cleanUp })),
    configure: () => source.set(manifestsOf(context, node)),
    owner: address => speaker.plan?.addresses.get(address)?.node,
    verdict: address => speaker.verdicts.get(address),
    history: () => speaker.status().events,
  }
}

/** Starts the program of a scenario. A witness is always `carillon run`. */
export function deploy(context: Context, node: NodeInputs, environment: Environment): Promise<Deployment> {
  context.external.onStart(environment.name)
  return (context.scenario.embedded && !node.isWitness ? deployEmbedded : deployDaemon)(
    context,
    node,
    environment,
  )
}
