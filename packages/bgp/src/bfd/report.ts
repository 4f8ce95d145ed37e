import type { ErrorDetails } from '@carillon/runtime'
import type { BfdSettings, SessionKey } from './options.ts'
import type { BfdCause } from './protocol.ts'
import type { SessionState } from './session-state.ts'
import type { BfdState } from './wire/state.ts'

/** Why packets are dropped; label `reason` of `carillon_bfd_packets_dropped`. */
export const dropReasons = [
  'short',
  'version',
  'length',
  'multiplier',
  'multipoint',
  'discriminator',
  'state',
  'flags',
  'authentication',
  /** The TTL is too low: the packet passed too many routers. */
  'ttl',
  /** Your Discriminator is unknown. */
  'unknownSession',
  /** There is no session with the sender. */
  'unknownPeer',
  /** An echo packet that is neither ours nor from a peer of a session. */
  'echo',
] as const

/** One of `dropReasons`. */
export type DropReason = (typeof dropReasons)[number]

/** Packets since the session was opened. */
export interface BfdCounters {
  readonly controlIn: number
  readonly controlOut: number
  readonly echoIn: number
  readonly echoOut: number
}

/** An error that can be posted between threads. */
export interface PlainError {
  readonly code: string
  readonly message: string
  readonly details: ErrorDetails
}

/** State of a session, as plain data. */
export interface Snapshot {
  readonly session: SessionState
  /** Time of the last state change, in milliseconds since the epoch. */
  readonly since: number
  readonly counters: BfdCounters
  /** Round trip of the last echo packet; undefined before the first. */
  readonly echoRoundTripMs: number | undefined
  /** Why the echo function is unavailable although the profile enables it. */
  readonly echoProblem: string | undefined
  /** Why no packets can be exchanged. */
  readonly problem: PlainError | undefined
}

/** Commands to an engine. The sender chooses the `id` of a session; it is free again after `closed`. */
export type Command =
  | {
      readonly do: 'open'
      readonly id: number
      readonly key: SessionKey
      readonly settings: BfdSettings
      /** State to resume, from a worker thread that exited. */
      readonly resume?: Pick<Snapshot, 'session' | 'since' | 'counters'>
    }
  | { readonly do: 'change'; readonly id: number; readonly settings: BfdSettings }
  | { readonly do: 'close'; readonly id: number }

/** Reports of an engine. */
export type Report =
  /** The sockets are open. */
  | { readonly type: 'started'; readonly id: number; readonly snapshot: Snapshot }
  | {
      readonly type: 'changed'
      readonly id: number
      readonly from: BfdState
      readonly cause: BfdCause | 'thread'
      readonly snapshot: Snapshot
    }
  /** Something other than the session state has changed. */
  | { readonly type: 'updated'; readonly id: number; readonly snapshot: Snapshot }
  /** The session is closed, and its id is free. */
  | { readonly type: 'closed'; readonly id: number }
  /** The sessions run in their own thread. */
  | { readonly type: 'running'; readonly urgency: string }
  /** The worker thread failed to start or exited, and will be restarted. */
  | { readonly type: 'failed'; readonly error: PlainError }
  /** Packets dropped since the last report. */
  | { readonly type: 'dropped'; readonly counts: Partial<Readonly<Record<DropReason, number>>> }

/** Runs sessions: an `Engine` in the calling thread, or a `ThreadRunner`. */
export interface Runner extends AsyncDisposable {
  execute(command: Command): void
}
