import type { AnnouncerFactory, Plan, Problem, ServiceHealth } from '@carillon/model'
import type { Clock, Logger, Membership, Metrics, Network } from '@carillon/runtime'
import type { ClusterChannel } from '../cluster-channel.ts'
import type { Source } from '../source/source.ts'
import type { Delivery } from './delivery.ts'
import type { LeasedVips } from './leased-vips.ts'
import type { Messages } from './messages.ts'
import type { RankStore } from './rank-store.ts'
import type { SpeakerEvent } from './speaker-event.ts'

/** What counts as an external claim: the moment at which this node tells an external system that it owns a VIP. */
export interface ExternalClaimSettings {
  /** Only `ExternalClaimOrder.begin` is a claim. @default acquiring a VIP is one too */
  readonly areExplicit?: boolean
  /** The last claim of each VIP by earlier processes on this host. Absent if that is unknown. */
  readonly earlier?: ReadonlyMap<string, Date> | undefined
}

/** Options of a `Speaker`. */
export interface SpeakerOptions {
  /** Name of this node, in Kubernetes and in the election. */
  readonly node: string
  readonly source: Source
  /** Without a membership, this node and every node of the source count as alive. */
  readonly membership?: Membership
  readonly announcers: readonly AnnouncerFactory[]
  readonly clock: Clock
  readonly network: Network
  readonly log: Logger
  readonly metrics: Metrics
  /** Returns a random number with 0 <= x < 1. */
  readonly random: () => number
  /** Shown in the status. */
  readonly version: string
  /**
   * Without Kubernetes: cluster IPs, EndpointSlices and Node objects may be missing.
   * @default false
   */
  readonly standalone?: boolean
  /**
   * The source of assignments. `allocate`: this speaker allocates addresses itself. `adopt`: it takes them
   * from the status of each Service, where a controller writes them.
   * @default 'allocate'
   */
  readonly assignments?: 'allocate' | 'adopt'
  /** @internal With `standalone`: a Service must request or reserve its IP, unless its pool's manifest has `autoAssign: true` written out. */
  readonly needsRequestedAddresses?: boolean
  /** The `loadBalancerClass` of the Services to handle. If absent, Services without a class are handled. */
  readonly loadBalancerClass?: string
  /**
   * With `loadBalancerClass`: serve Services without a class as well.
   * @default false
   */
  readonly alsoUnclassed?: boolean
  /**
   * Announce also from nodes labelled `node.kubernetes.io/exclude-from-external-load-balancers`.
   * @default false
   */
  readonly ignoreExcludeLb?: boolean
  /**
   * Behaviour when this node loses contact with all peers. It cannot tell whether it is the last survivor or
   * cut off from clients too. `announce`, as in MetalLB: take all addresses. `silent`: release all layer 2
   * addresses until a peer is reachable.
   * @default 'announce'
   */
  readonly whenIsolated?: 'announce' | 'silent'
  /**
   * Gives this node the lowest priority on layer 2 while its Node is cordoned (`spec.unschedulable`). The node
   * publishes that, so peers need not have the same setting. Has no effect alongside MetalLB speakers.
   * @default false
   */
  readonly avoidCordoned?: boolean
  /**
   * Preemption delay: milliseconds for which this node takes no address from a healthy owner after joining or rejoining the
   * cluster. The node publishes its hold-down, so peers need not have the same setting.
   * @default 0
   */
  readonly holdDownMs?: number
  /**
   * Whether this node probes, with ARP or NDP, the addresses for which it is the standby, and reports owners
   * that do not reply. If a second node confirms the failure, the addresses fail over.
   * @default true
   */
  readonly checkOwners?: boolean
  /**
   * Health checks of the backends behind the addresses. A node whose check fails is elected only if the check
   * fails on all other nodes too. Has no effect alongside MetalLB speakers.
   * @default none: every node counts as healthy
   */
  readonly health?: ServiceHealth
  /**
   * Disables preemption: the owner keeps an address for as long as it is eligible. Takes effect only if all
   * speakers have this option; MetalLB speakers do not support it.
   * @default none: the election alone decides
   */
  readonly sticky?: ClusterChannel
  /**
   * Spreads addresses evenly over the eligible nodes. Takes effect only if all speakers have this option, so
   * never alongside MetalLB speakers. Cannot be combined with `sticky`.
   * @default false: the election alone decides
   */
  readonly spread?: boolean
  /**
   * Advertises to peers that this host accepts forwarded connections for its local Pods (direct server
   * return), as implemented by `DirectReturn` of `@carillon/host`.
   * @default false
   */
  readonly directReturn?: boolean
  /**
   * Hook that prepares the host to accept traffic. Called once before this node joins the cluster, with a
   * plan in which it is the only node. Nothing is announced until the promise resolves. The promise must not
   * reject.
   * @default none: the host needs no preparation
   */
  readonly prepare?: (plan: Plan) => Promise<unknown>
  /**
   * How this speaker makes the host accept traffic. BGP routes are then announced only while the host accepts their traffic.
   * @default none: another program, such as kube-proxy, accepts the traffic
   */
  readonly delivery?: Delivery
  /**
   * Milliseconds for which BGP routes carry GRACEFUL_SHUTDOWN (RFC 8326) before they are withdrawn, when this node is drained or
   * excluded from load balancing, and in `drainRoutes`. 0 withdraws them at once.
   * @default 1500
   */
  readonly bgpDrainTimeMs?: number
  /** Gives BGP routes a MED by which the survivors outrank a dead host, without BFD. Takes effect once every node has it. @default false */
  readonly rankRoutes?: boolean
  /** @internal Where `rankRoutes` stores its state. */
  readonly rankStore?: RankStore
  /**
   * @internal The words of logs, faults and the status.
   * @default those of the `carillon` program
   */
  readonly messages?: Messages
  /**
   * Up to this number of members, each node reports to all others what it announces. In a larger cluster, the verdict of a VIP on
   * another node is `unknown` unless it has a fault.
   * @default 64
   */
  readonly maxReportingMembers?: number
  /** @internal The layer 2 VIPs that this node may not hold even if it is elected, as for lack of a lease. Call `replan` after a change. */
  readonly barred?: () => ReadonlySet<string>
  /** @internal Call `replan` after a change. */
  readonly leasedVips?: () => LeasedVips | undefined
  /**
   * @internal Owners that override the election, by VIP, while this node suspects that it cannot forward. An
   * owner whose health check fails keeps its routes as a last resort. Call `replan` after a change.
   */
  readonly knownOwners?: () => ReadonlyMap<string, string> | undefined
  /** @internal Further host names from the settings, which are reported while they match no member. Another array means a change. */
  readonly namedHosts?: () => readonly string[]
  /** @internal Decides when `addresses:affirmed` is emitted. */
  readonly claims?: ExternalClaimSettings
}

/** Events of a `Speaker`. */
export interface SpeakerEvents {
  /** An entry for the event history. */
  'speaker:event': (event: SpeakerEvent) => void
  /** An entry of the status. It is a `speaker:event`, or stands for the many `ownerChanged` events of one failover. */
  'history:added': (event: SpeakerEvent) => void
  /** A new plan was applied. */
  'plan:changed': (plan: Plan) => void
  /**
   * Another node may have published itself as the owner of this node's addresses, and later than this node: it held them during a
   * network partition, or has failed and no longer knows. Listeners that publish the owner to an external system must publish it again.
   *
   * @param addresses the only addresses that are affected, if they are known
   */
  'addresses:affirmed': (addresses?: ReadonlySet<string>) => void
  /** Accompanies `addresses:affirmed`. */
  'addresses:contested': (addresses?: ReadonlySet<string>) => void
  /**
   * `Speaker.announcements` has changed.
   *
   * @param addresses the only VIPs that are affected, if they are known
   */
  'announcements:changed': (addresses?: readonly string[]) => void
  /** What some node really announces for these VIPs may have changed, and with it their `Speaker.verdicts`. */
  'outcomes:changed': (addresses: readonly string[]) => void
  /** `Speaker.faults` has changed. */
  'faults:changed': () => void
  /** The configuration problems that affect this node have changed. The list is empty when all are fixed. */
  'configuration:checked': (problems: readonly Problem[]) => void
}
