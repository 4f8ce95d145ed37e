import type { ProfileName } from '@carillon/gossip'
import type { Settings } from './settings/settings.ts'
import { type Segment, segments } from './site/site.ts'

/** faults.ts describes each kind. */
export const basicFaultKinds = [
  ...([
    'crash',
    'kill',
    'stop',
    'pause',
    'freeze',
    'blockMainThread',
    'blockNetworkThread',
    'overload',
  ] as const),
  ...([
    'unplug',
    'blockedPort',
    'isolate',
    'dropInbound',
    'dropOutbound',
    'blockGossip',
    'blockInboundGossip',
    'closeInboundPort',
    'closeOutboundPort',
  ] as const),
  ...([
    'cutPath',
    'cutOneWay',
    'partition',
    'cutClients',
    'switchOutage',
    'loss',
    'delay',
    'replay',
  ] as const),
  ...(['edit', 'unlisted', 'staleList', 'restore', 'unhealthy', 'drain'] as const),
]

/** Seeds draw the further kinds separately, so that a new kind changes no existing history. */
export const faultKinds = [...basicFaultKinds, ...(['unanswered', 'shutSession', 'providerError'] as const)]

export interface Fault {
  readonly kind: (typeof faultKinds)[number]
  /** Nodes are numbered from 1. */
  readonly node: number
  /** The second node of a path or a partition. */
  readonly other?: number
  /** The start, in milliseconds after the cluster has formed, and the duration. */
  readonly at: number
  readonly ms: number
  /** The fault never ends. `ms` is only the time for which it is observed. */
  readonly isPermanent?: boolean
  /** With `stop`: a planned restart, which keeps the routes if the sessions have graceful restart. */
  readonly isRestart?: boolean
  /** With `edit`: only this node gets the new list, as in a rolling edit that has paused. */
  readonly isPartial?: boolean
  /** Limits a closed port to one protocol. */
  readonly protocol?: 'udp' | 'tcp'
  /** The share of lost packets, or the milliseconds of a delay. */
  readonly level?: number
  /** Limits a fault of a link to one segment. */
  readonly segment?: Segment
}

/** A cluster and its faults, as plain JSON. An absent option is off, or has Carillon's default. */
export interface Scenario extends Settings {
  /** Chooses the timing of starts, packets and timers. */
  readonly seed: number
  readonly nodes: number
  /** The layer 2 VIPs. Their subnets determine the segments. */
  readonly vips: readonly string[]
  readonly faults: readonly Fault[]
  /** The nodes embed `createSpeaker`. Otherwise they run on manifests, with hooks. */
  readonly embedded?: boolean
  /** The nodes elect a leader with this lease, and it holds the VIPs with `holdAddress`. They run no speakers. */
  readonly leaseMs?: number
  /** With `leaseMs`: the nodes run `carillon run` instead, and the check passes on this many, from node 1. */
  readonly primaries?: number
  /** With `primaries`: a stop begins the handover before it gives up the lease, which must be just as safe. */
  readonly closesNodeFirst?: boolean
  /** With `leaseMs`: the leader does not pass its term to `holdAddress`. */
  readonly unfenced?: boolean
  /** With `leaseMs`: the time that the leader takes before it holds the VIPs, and again after it has released them. */
  readonly promotionMs?: number
  /** Another program accepts the traffic, as kube-proxy does. Only then does the network thread take over by itself. */
  readonly noDelivery?: boolean
  readonly profile?: ProfileName
  /** The last node is a witness. */
  readonly witness?: boolean
  readonly sticky?: boolean
  readonly spread?: boolean
  readonly silent?: boolean
  readonly holdDownMs?: number
  readonly frameBudget?: number
  readonly syncGroup?: boolean
  readonly healthChecks?: boolean
  readonly strictChecks?: boolean
  /** With `embedded`: the lists have revisions and `nodes`. */
  readonly revisions?: boolean
  readonly preferredNode?: number
  /** The nodes also announce `routedVip` by BGP. */
  readonly bgp?: boolean
  /** With `bgp`: the nodes are in the router's AS. */
  readonly ibgp?: boolean
  /** With `bgp`: the hold time that the router proposes. The nodes propose 90 s. @default 9000 */
  readonly holdTimeMs?: number
  readonly gracefulRestart?: boolean
  /** With `gracefulRestart`: the router keeps the routes after its hold timer has expired, too (RFC 8538). */
  readonly gracefulNotification?: boolean
  /** With eBGP: the router keeps selecting a draining node until it withdraws its route. */
  readonly ignoresGracefulShutdown?: boolean
  /** With `bgp`: the nodes announce the last of `vips` by BGP as well. */
  readonly bothProtocols?: boolean
  /** With `bgp`, and without `vips` or `management`: each node has its own subnet. No seed draws this. */
  readonly routedPorts?: boolean
  /** With `embedded`: a node gives up its VIPs if its main thread is blocked for this long. */
  readonly stallTimeoutMs?: number
  readonly customAnnouncer?: boolean
  /** A second client requests the VIPs twice a second, which changes what an isolated node does. */
  readonly busy?: boolean
  /** The first client requests the VIPs again at this interval. Otherwise its entries never expire. */
  readonly resolveMs?: number
  /** The nodes have the client in their neighbour tables, as they have a gateway. */
  readonly gateway?: boolean
  /** The client is the nodes' default gateway. */
  readonly defaultRoute?: boolean
  /** For a file in scenarios/: the exceptions that the scenario must use. */
  readonly needs?: readonly string[]
  /** For a file in known-failures/: the invariant that the scenario still violates. */
  readonly violates?: string
  /** Tighter bounds than the guarantees, for a scenario about one mechanism. No exception applies to them. */
  readonly limits?: {
    readonly outageMs?: number
    /** How often the client's entry of a VIP may change. */
    readonly moves?: number
  }
}

export const routedVip = '192.0.2.1'
/** The VIP that the fault `edit` adds and removes. With `bgp`, it uses both protocols. */
export const extraVip = '10.9.1.199'

export const segmentOf = (vip: string): Segment =>
  vip.startsWith(segments.wan.ipv4) || vip.startsWith(segments.wan.ipv6) ? 'wan' : 'lan'

export const segmentsOf = ({
  vips,
  management,
}: Pick<Scenario, 'vips' | 'management'>): readonly Segment[] =>
  management || vips.some(vip => segmentOf(vip) === 'wan') ? ['lan', 'wan'] : ['lan']

export const nameOf = (node: number): string => `n${node}`

export const describeFault = ({ kind, isRestart, node, other, level, segment, protocol }: Fault): string =>
  [isRestart ? 'restart' : kind, nameOf(node), other && nameOf(other), level, segment, protocol]
    .filter(Boolean)
    .join(' ')

/** Omits the options that are off. */
export function toJson(scenario: Scenario): string {
  // For these, 0 or false is not the same as an absent value.
  const kept = ['at', 'seed', 'bgpDrainTimeMs', 'hookRetries', 'refreshMs', 'defend']
  return JSON.stringify(scenario, (key, value) => (value || kept.includes(key) ? value : undefined))
}
