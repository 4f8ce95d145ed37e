import type { CarillonError, Clock } from '@carillon/runtime'
import type { Negotiated } from '../fsm/negotiated.ts'
import type { PeerSettings } from '../speaker/peer.ts'
import type { BfdWatchStatus } from './bfd-watch.ts'

/** Stands in for a hold time of 0, with which a peer never notices silence. It is the longest that BGP can express. */
const maxHoldTimeMs = 65_535_000

/** The errors which show that the peer has noticed the end of the session too. */
const noticedByPeer: ReadonlySet<string> = new Set([
  'NOTIFICATION_RECEIVED',
  'PEER_RESTARTED',
  'CONNECTION_LOST',
])

/** Tracks for how long a peer may keep this node's routes without hearing from this node; see `SessionStatus.routeRetentionMs`. */
export class RouteRetention {
  readonly #clock: Clock
  readonly #restartMs: number
  /** Until when the peer may have the routes of a session that has ended. */
  #staleUntil: number
  /** The two phases of the retention on the established session: until the peer notices silence, and its graceful restart. */
  #established: { readonly holdMs: number; readonly restartMs: number } | undefined

  constructor(clock: Clock, { restartTime = 0 }: PeerSettings) {
    this.#clock = clock
    this.#restartMs = 1000 * restartTime
    // The peer may still have the routes of the previous process.
    this.#staleUntil = clock.now() + this.#restartMs
  }

  established({ holdTimeMs, gracefulRestart }: Negotiated): void {
    this.#established = {
      holdMs: holdTimeMs || maxHoldTimeMs,
      restartMs: gracefulRestart ? this.#restartMs : 0,
    }
  }

  /** Call when an established session ends. */
  lost({ code }: CarillonError, bfd: BfdWatchStatus | undefined): void {
    const { holdMs = 0, restartMs = 0 } = this.#established ?? {}
    let unnoticedMs = holdMs
    if (noticedByPeer.has(code)) unnoticedMs = 0
    else if (code === 'BFD_DOWN') unnoticedMs = bfd?.peerDetectionMs ?? holdMs

    this.#staleUntil = this.#clock.now() + unnoticedMs + restartMs
    this.#established = undefined
  }

  remainingMs(bfd: BfdWatchStatus | undefined): number {
    if (!this.#established) return Math.max(0, Math.ceil(this.#staleUntil - this.#clock.now()))

    const { holdMs, restartMs } = this.#established
    const detectionMs = bfd?.state === 'up' ? bfd.peerDetectionMs : undefined
    return Math.min(holdMs, detectionMs ?? holdMs) + restartMs
  }
}
