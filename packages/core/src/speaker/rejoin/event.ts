import type { PeerSummary } from './state.ts'

/** An input of the rejoin state machine. */
export type RejoinEvent =
  /** The initial gossip join has finished, whether or not it found peers. */
  | { readonly type: 'joined' }
  /** The membership, a peer's metadata or the local links have changed. */
  | { readonly type: 'observed'; readonly peers: PeerSummary }
  /** This node has refuted a peer's message that it is suspect or dead. */
  | { readonly type: 'refuted' }
  /** The result of the output `prepare`. */
  | { readonly type: 'prepared' }
  /** The result of the output `refresh`. */
  | { readonly type: 'refreshed' }
  /** The positive result of the output `probeSource`. */
  | { readonly type: 'sourceReachable' }
  /** A peer may have announced this node's addresses. */
  | { readonly type: 'contested' }

export type RejoinTimer = 'settled' | 'peersConfirmed' | 'listen' | 'holdDown' | 'survivor' | 'reclaim'

/** A `RejoinEvent`, or the expiry of a timer. */
export type RejoinInput = RejoinEvent | { readonly type: 'timer'; readonly timer: RejoinTimer }

/**
 * - `policyChanged`: the result of `announcePolicyOf` has changed.
 * - `prepare`: have the announcers resolve their neighbours.
 * - `refresh`: bring the source up to date.
 * - `probeSource`: check whether the API server is reachable.
 * - `reclaim`: announce this node's addresses again, to correct ARP caches and external systems.
 */
export type RejoinOutput = 'policyChanged' | 'prepare' | 'refresh' | 'probeSource' | 'reclaim'
