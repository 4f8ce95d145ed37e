import { hashOf, isCount, isRecord } from '@carillon/runtime/unstable'

/**
 * A change to a session's grants. Token 0 releases the task. `isHeld` marks a term that has already begun:
 * its leader requests one more vote for the token that it has.
 */
export type QuorumLeaseChange = readonly [key: string, token: number, isHeld: 0 | 1]

/** A heartbeat from a lease holder to a voter. It renews all grants of the session. */
export interface QuorumLeaseRequest {
  /** Random ID of the sending process. */
  readonly holder: number
  readonly sequence: number
  /** The session that the voter has opened. 0 ends that session, and requests a new one. */
  readonly session: number
  readonly changes: readonly QuorumLeaseChange[]
}

/** A voter's decision on one change: `busy` may succeed later, `outbid` needs a higher token. */
export const votes = { granted: 'g', busy: 'b', outbid: 'o' } as const

/** A voter's response to a `QuorumLeaseRequest`. */
export interface QuorumLeaseResponse {
  readonly holder: number
  readonly sequence: number
  /** If this is not the session of the request, it is a new session, and the voter has applied no change. */
  readonly session: number
  /** One character of `votes` per change. */
  readonly votes: string
  readonly leaseMs: number
  /** The highest token that the voter has granted, for any task. */
  readonly highestToken: number
  /** The `memberId` of each member that has a session, concatenated. */
  readonly members: string
  /** See `Voter.isStarting`. */
  readonly isStarting?: boolean
  /** For each change, the token since which the voter has granted the task only to this member, or 0. Absent without changes. */
  readonly soleSince?: readonly number[]
}

/** Keeps a request within one datagram. */
export const maxChanges = 28

export const memberIdLength = 6

/** A short hash of a member name. A collision can delay an election, but cannot cause a second leader. */
export const memberId = (name: string): string =>
  (hashOf(name) >>> 1).toString(36).padStart(memberIdLength, '0')

const hasHeader = (value: unknown): value is Readonly<Record<string, unknown>> =>
  isRecord(value) && isCount(value.holder) && isCount(value.sequence) && isCount(value.session)

const isChange = (value: unknown): boolean =>
  Array.isArray(value) && typeof value[0] === 'string' && isCount(value[1])

export const isQuorumLeaseRequest = (value: unknown): value is QuorumLeaseRequest =>
  hasHeader(value) && Array.isArray(value.changes) && value.changes.every(isChange)

export const isQuorumLeaseResponse = (value: unknown): value is QuorumLeaseResponse =>
  hasHeader(value) &&
  typeof value.votes === 'string' &&
  typeof value.members === 'string' &&
  isCount(value.leaseMs) &&
  isCount(value.highestToken)
