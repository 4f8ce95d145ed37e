// A speaker's data flows from the inputs to the election, the announcers and the reports, and imports follow that direction.
// An earlier stage reaches a later one only through these interfaces. `Speaker` connects them.
import type {
  AddressAnswer,
  AddressConflict,
  AddressQuery,
  Advertisement,
  AnnouncementStatus,
  Announcer,
  AnnouncerCapability,
  SessionStatus,
  VipStatus,
} from '@carillon/model'
import { answersLocally } from '@carillon/model/unstable'
import { familyOf } from '@carillon/runtime'
import type { AddressFault } from './fault-message.ts'

/** One announcer, as the inputs and the election see it: whether it works, and what it hears on the link. */
export interface AnnouncerView {
  readonly announcer: Announcer
  readonly started: boolean
  ability(): AnnouncerCapability
  status(): readonly AnnouncementStatus[]
  /** Undefined if the announcer cannot probe. */
  resolve(query: AddressQuery): Promise<readonly AddressAnswer[] | undefined>
}

/** Returns the running announcer that answers ARP or NDP for this address. */
export const layer2Runner = <Runner extends AnnouncerView>(
  runners: readonly Runner[],
  address: string,
): Runner | undefined =>
  runners.find(
    ({ started, announcer }) =>
      started && answersLocally(announcer) && announcer.families.includes(familyOf(address)),
  )

/** What has become of the VIPs for which this node is elected. */
export interface HeldVipsView {
  /** The announcers that probe before they announce. */
  readonly probers: readonly AnnouncerView[]
  /** The VIPs for which `withholds` is true. A new set after each change. */
  readonly withheld: ReadonlySet<string>
  /** Whether this node serves a VIP on a working link, although it is isolated. */
  readonly isAnyVerified: boolean
  /** Whether this isolated node is elected for VIPs, but has no sign that it serves any of them. */
  readonly areAllInDoubt: boolean
  /** Whether this node is elected for the VIP, but is paused, barred, probing or deferring. */
  withholds(address: string): boolean
  /** Whether this isolated node serves a matching VIP that no other host announces. */
  isAnyUncontested(matches: (address: string) => boolean): boolean
  /** The state of each VIP, while this node probes first. */
  states(): readonly (readonly [address: string, state: VipStatus])[]
}

/** All announcers of a speaker. */
export interface AnnouncersView {
  readonly runners: readonly AnnouncerView[]
  readonly vips: HeldVipsView
  /** Lets the announcers get ready before this node becomes eligible. */
  prepare(): Promise<void>
}

/** A fault as its detector describes it. */
export type DetectedFault = Omit<AddressFault, 'foundBy' | 'since'>

/** Where detectors record faults. With a `detector`, a fault lasts until every detector that reported it has resolved it. */
export interface FaultList {
  report(fault: DetectedFault, detector?: object): void
  resolve(address: string, code: AddressFault['code'], detector?: object): void
}

/** The fields of a conflict fault that describe the other device. */
export type ConflictDiagnosis = Pick<AddressFault, 'on' | 'leftTo' | 'message' | 'advice'>

/** Explains address conflicts. */
export interface Diagnoser {
  /** Describes a conflict on an address that `owner` announces. `owner` may be this node or a peer. */
  diagnose(conflict: AddressConflict, owner: string): Promise<ConflictDiagnosis>
}

/** Tells when a peer has probably stopped announcing VIPs, which ends a conflict with it. */
export interface ReleaseNotices {
  readonly events: {
    on(event: 'released', listener: (addresses: readonly string[]) => void): unknown
  }
}

/** Where the announcers record their progress, so that a failover can be timed. */
export interface FailoverProgress {
  /** Records a change of an announcer's desired advertisements. An updated advertisement is in both lists. */
  applied(announcer: string, removed: readonly Advertisement[], added: readonly Advertisement[]): void
  /** Records that an announcer has announced an address, or failed to. */
  announced(announcer: string, address: string, succeeded: boolean): void
}

/** The BGP routes of this node in the latest plan, as `rankRoutes` needs them. */
export interface RoutesView {
  /** The routes that this node could announce, including those whose single owner is a peer. */
  readonly eligible: readonly Advertisement[]
  /** One of the anycast routes that this node announces. */
  readonly anycastRoute: Advertisement | undefined
  /** Whether this node holds a VIP with a single owner, and whether it could. */
  readonly isOwner: boolean
  readonly canOwn: boolean
  singleOwnerVips(): readonly string[]
  /** Gives the routes of these held VIPs, or of all, a new epoch. */
  reacquire(addresses?: ReadonlySet<string>): void
  sessions(): readonly SessionStatus[]
  /** See `Announcer.probeSessions`. */
  probeSessions(): Promise<boolean>
}

/** How the announcers rank their routes; see `RouteRank`. */
export interface RankPolicy {
  /** A route without a MED takes all traffic, so every node that may have a route must rank it. */
  readonly isActive: boolean
  readonly anycastEpoch: number
  /** Whether this node may take a VIP with a single owner. Undefined while it probes. */
  readonly mayAcquire: boolean | undefined
  /** This node is isolated, but a peer's speaker may run behind a filter. */
  readonly hasFilteredPeer: boolean
  /** Begins an epoch that outranks every earlier route. */
  nextOwnerEpoch(): number
  ownerEpochOf(peer: string): number | undefined
}
