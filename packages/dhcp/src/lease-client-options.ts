import type { Clock, Logger } from '@carillon/runtime'
import type { LeasedAddress } from './leased-address.ts'
import type { DhcpMessage } from './wire/message.ts'

/** A client message, without the fields that are the same in all messages of a lease. */
export interface ClientMessage
  extends Pick<
    DhcpMessage,
    'type' | 'transaction' | 'requestedAddress' | 'server' | 'clientAddress' | 'elapsed'
  > {
  /** Carries the over-long client identifier. */
  readonly isOversized?: boolean
}

/** Calls `sent` when a query for peers has been sent; returns a function that cancels the query. */
export type QueryPeers = (sent: () => void) => () => void

/** Options of `LeaseClient`. */
export interface LeaseClientOptions {
  readonly clock: Clock
  /** From 0 to 1, as `Math.random`. */
  readonly random: () => number
  readonly log: Logger
  /** The lease from before a restart. */
  readonly last?: LeasedAddress
  /** Whether the renewal of `last` is overdue. */
  readonly isOverdue?: boolean
  /** The address to request if there is no `last` one. */
  readonly wanted?: string
  /** Whether an offered address may be requested. */
  readonly accept?: (address: string) => boolean
  /** Whether peers are known to announce an address for this lease, so that it needs no probe. */
  readonly isAnnounced?: (address: string) => boolean
  /** Whether an existing lease may be bound to an over-long client identifier. */
  readonly hasOversizedIdentifier: boolean
  /** Whether the interface is in the subnet of an address. */
  readonly isOnLink: (address: string) => boolean
  /** Resolves with the MAC address of a foreign device that uses an address. Never rejects. */
  readonly findConflict: (
    address: string,
    queryPeers: QueryPeers,
    signal: AbortSignal,
  ) => Promise<string | undefined>
  /** Calls `send` when the rate limit allows, possibly at once. Returns a function that cancels the call. */
  readonly schedule: (send: () => void, isUrgent: boolean) => () => void
  readonly send: (message: ClientMessage) => void
  /** The lease was acquired, renewed or lost. */
  readonly changed: () => void
  /** No server responds: from T2 on, or after a few seconds without a lease. */
  readonly failing: () => void
}
