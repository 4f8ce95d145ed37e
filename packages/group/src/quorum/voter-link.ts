import { memberIdLength, type QuorumLeaseChange } from './quorum-lease-messages.ts'

/** A request that awaits its response. */
export interface PendingRequest {
  readonly sequence: number
  readonly sentAt: number
  readonly session: number
  readonly changes: readonly QuorumLeaseChange[]
}

/** A lease holder's record of its session with one voter. */
export class VoterLink {
  readonly voter: string
  /** 0 without a session. */
  session = 0
  /** Send time of the newest request that the voter has answered. */
  answeredAt: number = Number.NEGATIVE_INFINITY
  /** Time until which the holder may rely on `grants`. */
  validUntil: number = Number.NEGATIVE_INFINITY
  /** The tokens that the voter has granted in this session, by task key. */
  readonly grants: Map<string, number> = new Map()
  /** `QuorumLeaseResponse.soleSince` of each task in `grants`. */
  readonly soleSince: Map<string, number> = new Map()
  /** Tasks whose state the voter has yet to acknowledge, each with the last sequence number before its change. */
  readonly unsent: Map<string, number> = new Map()
  /** Tasks to request again with the next heartbeat. */
  readonly denied: Set<string> = new Set()
  /** Oldest first. */
  pending: PendingRequest[] = []
  /** `QuorumLeaseResponse.members` of the newest response. */
  members = ''
  isStarting = false

  constructor(voter: string) {
    this.voter = voter
  }

  /** Whether changes are in flight. Further changes wait for the response, and form the next batch. */
  get isBusy(): boolean {
    return (this.pending.at(-1)?.changes.length ?? 0) > 0
  }

  /** Switches to a session that has no grants yet. */
  reset(session: number, keys: Iterable<string>): void {
    this.session = session
    this.validUntil = Number.NEGATIVE_INFINITY
    this.pending = []
    this.grants.clear()
    this.soleSince.clear()
    this.denied.clear()
    this.unsent.clear()
    for (const key of keys) this.unsent.set(key, 0)
  }

  /** Replaces `members`, and updates `counts`: the number of voters that list each member ID. */
  setMembers(members: string, counts: Map<string, number>): void {
    for (const [list, step] of [
      [this.members, -1],
      [members, 1],
    ] as const)
      for (let at = 0; at < list.length; at += memberIdLength) {
        const id = list.slice(at, at + memberIdLength)
        const count = (counts.get(id) ?? 0) + step
        if (count === 0) counts.delete(id)
        else counts.set(id, count)
      }
    this.members = members
  }
}
