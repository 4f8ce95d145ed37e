import type { BackOffOptions } from '@carillon/runtime/unstable'
import type { RouteFamily } from '../wire/message.ts'
import type { PeerTerms } from './terms.ts'

/** Retry interval: doubles with each failure in a row, from `firstMs` to `maxMs`. */
export type BackOff = Pick<BackOffOptions, 'firstMs' | 'maxMs'>

/** Settings of one session's state machine. */
export interface FsmSettings {
  /** Our AS, as the peer sees it. */
  readonly localAs: number
  /** The peer's AS number, or `internal` for our AS, or `external` for any other AS. */
  readonly remoteAs: number | 'internal' | 'external'
  /** Families that we offer; the peer has to support at least one of them. */
  readonly families: readonly RouteFamily[]
  /** Offer IPv4 prefixes with an IPv6 next hop (RFC 8950). */
  readonly extendedNextHop: boolean
  /** Whole seconds; 0 for none. */
  readonly holdTimeMs: number
  /** @default a third of the negotiated hold time */
  readonly keepaliveTimeMs?: number
  /** Limits the interval between sent KEEPALIVEs, and leaves the negotiated timers unchanged. @default no limit */
  readonly maxKeepaliveMs?: number
  /**
   * Milliseconds of the wall clock. KEEPALIVEs at `maxKeepaliveMs` and the attempts of `retry` are then aligned to it, instead of
   * having jitter. All hosts thus return to a restarted router together. If their routes came one by one, the router would rehash the
   * open connections in between.
   */
  readonly wallTime?: (() => number) | undefined
  /** Timeout of a connection attempt. */
  readonly connectTimeoutMs: number
  /** After a connection that failed or was lost. */
  readonly retry: BackOff
  /** Back-off after a protocol error, which is likely to recur. */
  readonly errorRetry: BackOff
  /** Never connect: wait for the peer. */
  readonly passive: boolean
  /** DelayOpenTime (RFC 4271 section 8) for connections that the peer opened; 0 sends our OPEN at once. */
  readonly delayOpenMs: number
  /** Restart Time of graceful restart (RFC 4724), in seconds: 0 to 4095. Absent: not offered. */
  readonly restartTime?: number
  /** Sent in the hostname capability. */
  readonly hostName?: string
  /** For advice. @default the names in a BGPPeer */
  readonly terms?: PeerTerms
}

/** Hold time until the peer's OPEN is accepted (RFC 4271 section 8.2.2: "a large value", 4 minutes suggested). */
export const largeHoldMs = 240_000

/** Minimum SendHoldTime (RFC 9687 section 5). */
export const minSendHoldMs = 480_000

/** After this time in Established, failures are counted from 0 again. */
export const stableMs = 30_000
