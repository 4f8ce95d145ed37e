import type { IneligibleReason, VipVerdict } from '@carillon/core'
import type { NodeReport, SessionReport } from '@carillon/core/unstable'
import type { PlanDocument, PlannedAnnouncement, SilenceReason } from '@carillon/model'
import type { Member, MembershipState } from '@carillon/runtime'

/** Usage of a pool. */
export type PoolRow = PlanDocument['pools'][number]

/** An assigned LoadBalancer IP. All times are ISO 8601. */
export interface AddressRow {
  readonly address: string
  /** `namespace/name` of the Services that share the address. */
  readonly services: readonly string[]
  readonly pool: string
  readonly syncGroup?: string
  /** Only for a VIP of `--address`: the interfaces of the queried node that are selected for it, or else in its subnet. */
  readonly interfaces?: string
  /** Protocols whose advertisements select the pool. */
  readonly protocols: readonly ('bgp' | 'layer2')[]
  /** What clients get. */
  readonly verdict?: VipVerdict
  /** The node elected to announce the address on layer 2; absent if no node is elected. */
  readonly owner?: string
  /** The node or MAC address that keeps the address because `owner` is isolated and defers to it. */
  readonly leftTo?: string
  /** Time of the last change of owner, as observed by the queried node. */
  readonly since?: string
  /** The owner has not changed since the queried node started, so it has held the address since before `since`. */
  readonly longer?: true
}

export type { NodeReport, SessionReport }

/** A cluster node or gossip member. */
export interface NodeRow {
  readonly name: string
  readonly address?: string
  /** `absent`: a node of the cluster without a known speaker. */
  readonly liveness: Member['liveness'] | 'absent'
  /** Number of addresses that the node owns. */
  readonly owns: number
  /** Why the node is ineligible for all addresses. */
  readonly unfit?: SilenceReason
  /** Why the node is ineligible for some or all addresses. */
  readonly obstacles?: readonly IneligibleReason[]
  /** The node's last report; absent for nodes that send no reports, such as MetalLB's speakers. */
  readonly report?: NodeReport
  readonly reportedAt?: string
}

/** A BGP session with its node. */
export interface SessionRow extends SessionReport {
  readonly node: string
}

/** A problem that needs attention. */
export interface Alert {
  /** Stable across updates for the same problem. */
  readonly id: string
  readonly severity: 'error' | 'warning'
  /** A short description. */
  readonly title: string
  readonly detail: string
  /** Suggested fix. */
  readonly advice?: string
  /** Search term that filters the dashboard to the affected objects. */
  readonly search?: string
  /** The table of the affected objects. Absent: the addresses. */
  readonly view?: 'nodes' | 'bgp' | 'pools'
  /** Number of similar problems. */
  readonly count: number
}

/** One or more events. Addresses that move at the same time for the same reason are grouped into one entry. */
export interface TimelineEntry {
  readonly id: number
  readonly at: string
  /** `moved`, or an event type; see "Speaker events" in docs/reference/reason-codes.md. */
  readonly type: string
  readonly message: string
  /** For `moved`: the previous owner. */
  readonly from?: string
  /** For `moved`: the new owners and their address counts. An item without `node` counts unowned addresses. */
  readonly to?: readonly { readonly node?: string; readonly count: number }[]
  /** A sample of the affected addresses. */
  readonly addresses?: readonly string[]
  /** The names and all IPs of the Services behind `addresses`. */
  readonly searchTerms?: readonly string[]
  /** More addresses are affected than `addresses` lists. */
  readonly isSample?: true
  /** For `moved`: the number of moves. Otherwise the number of times that the event occurred. */
  readonly count?: number
  readonly because?: SilenceReason
  /** Estimated time from the last contact with the failed owner to the move, in milliseconds; 0 after a handover; absent if unknown. */
  readonly gapMs?: number
  /** For `moved`: a failure caused the move, so there was downtime even if `gapMs` is absent. */
  readonly unplanned?: true
}

/** The speaker that serves the dashboard. */
export interface SpeakerInfo {
  readonly node: string
  readonly version: string
  readonly startedAt: string
  readonly configuration: NodeReport['configuration']
  /** Membership state of the speaker. */
  readonly standing: MembershipState
  /** Plan revision. A new plan may change the failover order of any address. */
  readonly plan: number
}

/** The latest Services that moved from one node to another together. */
export interface LastMove {
  readonly at: string
  readonly count: number
  /** The previous owners. */
  readonly from: readonly string[]
}

/** Cluster-wide counts of Services and addresses. */
export interface Totals {
  /** All Services and pools are generated, from `--address` or the configuration file. The dashboard then shows only VIPs. */
  readonly areGenerated?: true
  readonly services: number
  readonly pending: number
  readonly addresses: number
  /** Addresses that some node announces, by any protocol. */
  readonly announced: number
  /** The number of addresses with each verdict that occurs. */
  readonly verdicts?: Readonly<Partial<Record<VipVerdict['state'], number>>>
  readonly lastMove?: LastMove
}

/** The dashboard state other than the address list. Each part is sent when it changes. */
export interface Parts {
  /** The speaker that serves the dashboard. */
  readonly seen: SpeakerInfo
  readonly totals: Totals
  readonly nodes: readonly NodeRow[]
  readonly sessions: readonly SessionRow[]
  readonly pools: readonly PoolRow[]
  /** Active alerts. */
  readonly attention: readonly Alert[]
  readonly timeline: readonly TimelineEntry[]
}

/** The `parts` event: the parts that changed, each in full. */
export type PartsEvent = Partial<Parts>

/** The `rows` event: added, changed and removed addresses. */
export interface RowsEvent {
  readonly rows: readonly AddressRow[]
  /** Removed addresses. */
  readonly gone: readonly string[]
  /** Set in the first event of a full snapshot: the client must discard its address list. */
  readonly reset?: true
  /** In a full snapshot: the total number of addresses. */
  readonly total?: number
}

/** The `beat` event: a heartbeat with the speaker's current time. */
export interface BeatEvent {
  readonly now: string
}

/** The nodes that route an address, and its standby, as in `carillon status`. */
export interface AddressHolders {
  /** The nodes that announce the address by BGP. */
  readonly routing: readonly string[]
  readonly standby?: string
  /** Why the standby has a lower priority for this address, as a sentence that follows its name. */
  readonly standbyProblem?: string
}

/**
 * Response of `/api/v1/succession`: the failover order of each requested address, as at most four node names
 * with the owner first.
 */
export interface FailoverOrderResponse {
  readonly plan: number
  readonly succession: Readonly<Record<string, readonly string[]>>
  readonly holders: Readonly<Record<string, AddressHolders>>
}

/** A candidate in the owner election. `aheadBy` is the criterion that ranks it above the next candidate. */
export interface Candidate {
  readonly node: string
  readonly score: number
  readonly digest: string
  readonly aheadBy?: 'score' | 'digest'
}

/** A reason why a set of nodes does not announce a Service. */
export interface NotAnnouncedReason {
  readonly protocol: 'bgp' | 'layer2'
  readonly nodes: readonly string[]
  readonly because: SilenceReason
  readonly sentence: string
  readonly advice: string
  /** The specific cause with its advice, if that is known. It replaces `sentence` and `advice`. */
  readonly detail?: string
}

/** Response of `/api/v1/explanation`: which nodes announce an address, and why. */
export interface ExplanationResponse {
  readonly address: string
  readonly row: AddressRow
  /** The Service whose election determines the owner of the address. */
  readonly decidedBy?: string
  readonly candidates: readonly Candidate[]
  /** The failover order, starting with the owner. `reason` says why the owner was elected, or why a standby has a lower priority. */
  readonly order: readonly { readonly node: string; readonly reason?: string }[]
  readonly announcements: readonly PlannedAnnouncement[]
  /** The announcements of this address, as lines of `carillon explain`. */
  readonly announced: readonly string[]
  /** A probable mistake, with advice. */
  readonly hint?: string
  /** The nodes that do not announce the address, grouped by protocol and reason. */
  readonly silent: readonly NotAnnouncedReason[]
}
