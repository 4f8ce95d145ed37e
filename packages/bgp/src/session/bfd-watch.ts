import type { BfdProfile } from '@carillon/model'

/** The states of RFC 5880 section 6.2. */
export type BfdState = 'admin-down' | 'down' | 'init' | 'up'

/** A peer to run BFD with. */
export interface BfdTarget {
  readonly peer: string
  /** The local address. @default the source address that the kernel selects */
  readonly local?: string
  /** Interface or VRF that the peer is on. */
  readonly device?: string
  readonly vrf?: string
  /** The peer may be behind routers (RFC 5883). */
  readonly multihop: boolean
  readonly profile: BfdProfile
}

/** State of a BFD session. */
export interface BfdWatchStatus {
  readonly state: BfdState
  /** ISO time. */
  readonly since: string
  /** Why the session is not up: a sentence. */
  readonly reason?: string
  /** The time after which the peer notices that this node is silent. That of the last time at which the session was up, if any. */
  readonly peerDetectionMs?: number
}

/** A BFD session, as a BGP session uses it. */
export interface BfdWatch {
  status(): BfdWatchStatus
  close(): void
}

/** Callbacks of a BFD session. */
export interface BfdObserver {
  /** The session went from Up to Down; `reason` is a sentence. */
  down(reason: string): void
  /** The state changed; called after `down`. */
  changed(): void
}

/** Opens a BFD session. BGP sessions with the same peer each call it. */
export type BfdWatcher = (target: BfdTarget, observer: BfdObserver) => BfdWatch
