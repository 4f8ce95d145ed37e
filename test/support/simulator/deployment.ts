import type { AnnouncerFactory, SpeakerEvent, VipVerdict } from '@carillon/core'
import { HostHealth } from '@carillon/host'
import { defaultTiming, type Role } from '@carillon/host/unstable'
import { arp, bgp, defineAnnouncer, ndp, type VirtualAddress } from '@carillon/speaker'
import { addressNames, addressResources } from '@carillon/speaker/unstable'
import type { ExternalSystem } from './external-system.ts'
import { isRouted, nodeAsOf } from './routing.ts'
import { extraVip, nameOf, routedVip, type Scenario } from './scenario.ts'
import type { Environment, Instance } from './site/node.ts'
import { type DaemonOptions, daemon, embedded } from './site/programs.ts'
import { type Router, routerAs } from './site/router.ts'
import type { Trace } from './trace.ts'

/** The inputs of a node's program. The numbers count active faults. */
export interface NodeInputs {
  readonly machine: { accepts(address: string): boolean }
  readonly isWitness: boolean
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
  /** The state directory, which outlasts a crash. */
  roles: readonly Role[]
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
  /** The owner in the node's status. */
  owner(address: string): string | undefined
  verdict(address: string): VipVerdict | undefined
  history(): readonly SpeakerEvent[]
}

interface Context {
  readonly scenario: Scenario
  readonly trace: Trace
  readonly router: Router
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

function commonOptions(
  { scenario, trace, external }: Context,
  name: string,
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
  const announcers = [
    arp({ frameBudget }),
    ndp({ frameBudget }),
    ...(scenario.bgp ? [routing()] : []),
    ...(scenario.customAnnouncer ? [custom] : []),
  ]
  return {
    sticky,
    spread,
    holdDownMs,
    announcers,
    whenIsolated: silent ? 'silent' : 'announce',
    log: trace.logger(name),
  } as const
}

async function deployEmbedded(
  context: Context,
  node: NodeInputs,
  environment: Environment,
): Promise<Deployment> {
  const { scenario, router, external } = context
  const { name, clock, random } = environment
  const { gracefulRestart, bothProtocols } = scenario
  const peer = { address: router.address, asn: routerAs, gracefulRestart, dualStack: bothProtocols }
  const instance = await embedded(environment, {
    ...commonOptions(context, name, () => bgp({ asn: nodeAsOf(scenario), peers: [peer] })),
    stallTimeoutMs: scenario.stallTimeoutMs,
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
  const entry = (address: string): VirtualAddress => ({
    address,
    healthCheck,
    strictHealthCheck,
    nodes: scenario.revisions ? node.list.nodes : undefined,
    preferredNodes: preferredOf(scenario),
    bgp: isRouted(scenario, address) ? undefined : false,
  })
  const routed = scenario.bgp
    ? [{ address: routedVip, healthCheck, strictHealthCheck, layer2: false as const }]
    : []
  const configure = (): void => {
    const revision = scenario.revisions ? node.list.revision : undefined
    speaker.setAddresses([...vipsOf(scenario, node).map(entry), ...routed], { revision })
  }
  // A controller needs a moment to list its objects.
  clock.after(200 * random(), configure)
  return {
    ...instance,
    configure,
    owner: address => speaker.owner(address),
    verdict: address => speaker.state(address)?.verdict,
    history: () => speaker.status().events,
  }
}

function manifestsOf({ scenario, router }: Context, node: NodeInputs): readonly object[] {
  if (node.isWitness) return []
  const addresses = [...vipsOf(scenario, node), ...(scenario.bgp ? [routedVip] : [])]
  const names = addressNames(addresses)
  const layer2 = { layer2: {}, preferredNodes: preferredOf(scenario) }
  const both = { ...layer2, bgp: {} }
  const policyOf = (address: string) => {
    if (address === routedVip) return { bgp: {} }
    return isRouted(scenario, address) ? both : layer2
  }
  const resources = addressResources(
    addresses.map((address, i) => ({
      address,
      name: names[i] ?? '',
      policy: policyOf(address),
      ...(scenario.syncGroup && scenario.vips.includes(address) && { syncGroup: 'all' }),
    })),
  )
  const isExtra = (resource: object): boolean =>
    'kind' in resource && resource.kind === 'Service' && JSON.stringify(resource).includes(extraVip)
  const limited = resources.map(resource =>
    isExtra(resource) ? { ...resource, spec: limitedService } : resource,
  )
  const spec = {
    myASN: nodeAsOf(scenario),
    peerASN: routerAs,
    peerAddress: router.address,
    enableGracefulRestart: scenario.gracefulRestart ?? false,
    dualStackAddressFamily: scenario.bothProtocols ?? false,
  }
  const peer = { apiVersion: 'metallb.io/v1beta2', kind: 'BGPPeer', metadata: { name: 'router' }, spec }
  return scenario.bgp ? [...limited, peer] : limited
}

function daemonOptions(context: Context, node: NodeInputs, { name, clock }: Environment): DaemonOptions {
  const { scenario, trace, external } = context
  if (node.isWitness) return { isWitness: true, log: trace.logger(name) }
  const check = {
    ...defaultTiming(1),
    isStrict: scenario.strictChecks ?? false,
    ask: async () => (node.unhealthy > 0 ? 'refuses connections' : undefined),
  }
  return {
    ...commonOptions(context, name, bgp),
    ...(!scenario.noDelivery && { accept: { how: 'local' } }),
    health: new HostHealth({ clock, checks: scenario.healthChecks ? [check] : [] }),
    isDrained: () => node.drained > 0,
    roles: {
      earlier: node.roles,
      async write(roles) {
        node.roles = roles
      },
    },
    hooks: {
      onMove: [async ({ address, again }) => external.claim('hook', address, name, again)],
      onRelease: [async ({ address }) => external.release('hook', address, name)],
    },
  }
}

async function deployDaemon(
  context: Context,
  node: NodeInputs,
  environment: Environment,
): Promise<Deployment> {
  const { scenario, trace } = context
  const gossip = { profile: scenario.profile ?? 'fast' }
  const instance = await daemon(environment, manifestsOf(context, node), {
    ...daemonOptions(context, node, environment),
    gossip,
  })
  const { speaker, source, cluster } = instance
  cluster?.events.on('standing:changed', state => {
    trace.states.add(`node ${state}`)
    trace.add(`  ${environment.name} is ${state}`)
  })
  return {
    ...instance,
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
