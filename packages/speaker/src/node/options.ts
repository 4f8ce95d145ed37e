import type { SpeakerOptions } from '@carillon/core'
import type {
  KernelDeliveryOptions,
  Notifiers,
  ReportRefusals,
  RoleStore,
  VipSelector,
} from '@carillon/host/unstable'
import type { ServiceHealth } from '@carillon/model'
import type { GossipMembershipOptions } from './gossip-membership.ts'

type Injected = 'network' | 'clock' | 'random'

/** The gossip options that differ between the callers of `openNode`. */
export type GossipSettings = Omit<
  GossipMembershipOptions,
  Injected | 'node' | 'log' | 'metrics' | 'startDelayMs' | 'stallTimeoutMs'
>

/** Health checks that a node starts before it joins, and stops when it leaves. */
export interface HealthChecks extends ServiceHealth, Partial<Disposable> {
  start?(): Promise<void>
  /** What each check is limited to. */
  readonly checks?: readonly VipSelector[]
  /** The addresses whose own check connects to them. */
  readonly selfChecked?: readonly string[]
  /** Discards the results of those checks. Resolves once `failureOf` has the new results. */
  recheck?(addresses: ReadonlySet<string>): Promise<void>
}

/** Options of `openNode`. The network, clock and random numbers default to those of this host. */
export interface NodeOptions
  extends Omit<SpeakerOptions, Injected | 'membership' | 'sticky' | 'delivery' | 'directReturn' | 'health'>,
    Partial<Pick<SpeakerOptions, Injected>> {
  /** Absent: this node has no peers, or takes their liveness from the source. */
  readonly gossip?: GossipSettings
  readonly sticky?: boolean
  readonly health?: HealthChecks
  /** A witness only takes part in failure detection, and never holds a VIP. */
  readonly isWitness?: boolean
  /** Polled. A drained node hands over all VIPs and routes. */
  readonly isDrained?: () => boolean
  /**
   * How this host accepts packets for the VIPs that it announces. Absent: another program, such as kube-proxy, does that.
   * `gossipPort` marks the kernel state, and defaults to the port of `gossip`.
   */
  readonly accept?: Pick<KernelDeliveryOptions, 'how'> &
    Partial<
      Pick<
        KernelDeliveryOptions,
        'checksEndpoints' | 'lifetimeSeconds' | 'gossipPort' | 'pinned' | 'leased' | 'isDeferred'
      >
    > & {
      readonly openFence?: (report: ReportRefusals) => KernelDeliveryOptions['openFence']
    }
  /** The Services that use direct server return. */
  readonly directReturn?: 'all' | 'annotated'
  /** Enables egress IPs, except for these destinations. */
  readonly egress?: { readonly except: readonly string[] }
  /** If the main thread is blocked for this long, the node stops serving its VIPs until the thread runs again. */
  readonly stallTimeoutMs?: number | undefined
  /** `stallTimeoutMs` leaves BGP's hold time and keepalives unchanged. */
  readonly keepsBgpTimers?: boolean
  readonly hooks?: Notifiers
  /** Lets the hooks continue where those of the previous process have stopped. */
  readonly roles?: RoleStore
  /** Whether the whole host is shutting down, so that BGP peers must not keep its routes. */
  readonly isHostStopping?: () => Promise<boolean>
}
