import type { Clock } from '@carillon/runtime'
import { Timers } from '@carillon/runtime/unstable'

/** A message, and the state that the peer has once it arrives. */
export interface Outgoing<State> {
  readonly message: Uint8Array
  readonly state: State
}

/** What is known about the earlier messages to a peer. */
export interface Delivered<State> {
  /** The state of the last message. Undefined for a new peer, after a failure and after `restart`: the peer then needs everything. */
  readonly state: State | undefined
  /** The last message may or may not have arrived. */
  readonly hasFailed: boolean
}

export interface PeerDeliveryOptions<State> {
  readonly clock: Clock
  /** Resolves to false on failure. Never rejects. */
  readonly send: (peer: string, message: Uint8Array) => Promise<boolean> | undefined
  /** The next message for a peer, or undefined if the peer is up to date. Called when a connection is free, so changes are batched. */
  readonly next: (peer: string, delivered: Delivered<State>) => Outgoing<State> | undefined
  /** @default 1000 */
  readonly retryMs?: number
  /** For messages whose order does not matter: a message does not wait for the previous one, whose connection may hang. */
  readonly mayOvertake?: boolean
}

interface Outbox<State> {
  delivered: Delivered<State>
  /** The number of messages in flight. */
  sending: number
}

/** With a connection to every peer at once, the network thread would miss heartbeats. */
export const maxConnections = 8
/** After this time a connection no longer counts, so that unreachable peers cannot block the others. */
const slowMs = 250

const nothing = { state: undefined, hasFailed: false } as const

/**
 * Delivers this node's state to its peers over TCP, with a bounded number of connections, and retries for as long as a peer is a
 * member. Outcomes, faults, sticky claims and the claims of DSR each use an instance, with messages of their own.
 */
export class PeerDelivery<State> implements Disposable {
  readonly #options: PeerDeliveryOptions<State>
  readonly #outboxes = new Map<string, Outbox<State>>()
  /** The peers that may lack something, in the order in which they are served. */
  readonly #due = new Set<string>()
  readonly #connections: Timers<Outgoing<State>>
  readonly #retries: Timers
  #isClosed = false

  constructor(options: PeerDeliveryOptions<State>) {
    this.#options = options
    this.#connections = new Timers(options.clock)
    this.#retries = new Timers(options.clock)
  }

  /** Sets the recipients, and sends nothing. A peer that returns counts as new. */
  setPeers(names: ReadonlySet<string>): void {
    if (this.#isClosed) return
    for (const name of this.#outboxes.keys()) {
      if (names.has(name)) continue
      this.#outboxes.delete(name)
      this.#retries.cancel(name)
    }
    for (const name of names)
      if (!this.#outboxes.has(name)) this.#outboxes.set(name, { delivered: nothing, sending: 0 })
  }

  /** Forgets what a peer has received, because it has restarted or lost a message. */
  restart(name: string): void {
    const outbox = this.#outboxes.get(name)
    if (outbox) outbox.delivered = nothing
  }

  /** Sends these peers, or all, whatever they lack. */
  flush(names: Iterable<string> = this.#outboxes.keys()): void {
    for (const name of names) this.#due.add(name)
    this.#sendDue()
  }

  #sendDue(): void {
    for (const name of this.#due) {
      if (this.#connections.pending.size >= maxConnections) return
      const outbox = this.#outboxes.get(name)
      // The peer stays due until its previous message has arrived.
      if (outbox && outbox.sending > 0 && !this.#options.mayOvertake) continue
      this.#due.delete(name)
      const outgoing = outbox && this.#options.next(name, outbox.delivered)
      if (outgoing) void this.#send(name, outbox, outgoing)
    }
  }

  async #send(name: string, outbox: Outbox<State>, outgoing: Outgoing<State>): Promise<void> {
    const { send, retryMs = 1000 } = this.#options
    outbox.delivered = { state: outgoing.state, hasFailed: false }
    outbox.sending++
    this.#retries.cancel(name)
    this.#connections.set(outgoing, slowMs, () => this.#sendDue())
    const hasArrived = await send(name, outgoing.message)
    outbox.sending--
    this.#connections.cancel(outgoing)
    // Meanwhile, the peer may have left and returned, or this delivery may have closed.
    if (hasArrived === false && this.#outboxes.get(name) === outbox) {
      outbox.delivered = { state: undefined, hasFailed: true }
      this.#retries.set(name, retryMs, () => this.flush([name]))
    }
    this.#sendDue()
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#outboxes.clear()
    this.#connections.cancelAll()
    this.#retries.cancelAll()
  }
}
