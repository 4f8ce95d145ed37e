import type { Clock, Membership } from '@carillon/runtime'
import { ConnectionLimiter, markUrgent, type Sender, Timers } from '@carillon/runtime/unstable'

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

/** A message that reports an event, so that no later message replaces it. */
export interface SingleMessage {
  readonly to: string
  /** Called when a connection is free, so that a time in the message is current. */
  readonly write: () => Uint8Array
  /** Called after each failure. @default the message is sent once */
  readonly shouldRetry?: () => boolean
}

export interface PeerDeliveryOptions<State> {
  readonly clock: Clock
  /** Sends the messages. All deliveries with the same membership share one limit: see `ConnectionLimiter`. */
  readonly membership: Pick<Membership, 'send'> | undefined
  /** For messages that clients or a failover wait for. They do not queue behind bulk reports. */
  readonly isUrgent?: boolean
  /** The next message for a peer, or undefined if the peer is up to date. Called when a connection is free, so changes are batched. */
  readonly next?: (peer: string, delivered: Delivered<State>) => Outgoing<State> | undefined
  /** Sends the results of `next` in place of the membership. Resolves to false on failure. Never rejects. */
  readonly send?: (peer: string, outgoing: Outgoing<State>) => Promise<boolean> | undefined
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

const nothing = { state: undefined, hasFailed: false } as const

/**
 * Delivers one kind of message to this node's peers over TCP, within the node's limit on connections, and retries after a failure.
 *
 * State is delivered with `setPeers`, `flush` and the option `next`: each peer gets what it lacks, for as long as it is a recipient.
 * An event is delivered with `enqueue`.
 */
export class PeerDelivery<State = never> implements Disposable {
  readonly #options: PeerDeliveryOptions<State>
  readonly #outboxes = new Map<string, Outbox<State>>()
  /** The peers that may lack some state, and the single messages, in the order in which they are served. */
  readonly #due = new Set<string | SingleMessage>()
  readonly #connections: ConnectionLimiter
  readonly #sender: Sender
  /** The connections that are open, by the function that releases them. */
  readonly #open = new Set<() => void>()
  readonly #retries: Timers<string | SingleMessage>
  #isClosed = false

  constructor(options: PeerDeliveryOptions<State>) {
    this.#options = options
    this.#connections = ConnectionLimiter.of(options.membership, options.clock)
    this.#sender = { isUrgent: options.isUrgent ?? false, resume: () => this.#sendDue() }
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
    for (const name of names) this.addPeer(name)
  }

  /** Adds a recipient, and sends nothing. */
  addPeer(name: string): void {
    if (this.#isClosed || this.#outboxes.has(name)) return
    this.#outboxes.set(name, { delivered: nothing, sending: 0 })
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

  /** Sends a single message. Its receiver need not be among the recipients of `setPeers`. */
  enqueue(message: SingleMessage): void {
    if (this.#isClosed) return
    this.#due.add(message)
    this.#sendDue()
  }

  #sendDue(): void {
    for (const due of this.#due) {
      if (!this.#connections.mayOpen(this.#sender)) {
        this.#connections.wait(this.#sender)
        return
      }
      // The peer stays due until its previous message has arrived.
      if (typeof due === 'string' && this.#awaitsPrevious(due)) continue

      this.#due.delete(due)
      if (typeof due === 'string') void this.#sendState(due)
      else void this.#sendSingle(due)
    }
  }

  #awaitsPrevious(name: string): boolean {
    if (this.#options.mayOvertake) return false
    return (this.#outboxes.get(name)?.sending ?? 0) > 0
  }

  async #sendState(name: string): Promise<void> {
    const { membership, next, send } = this.#options
    const outbox = this.#outboxes.get(name)
    if (!outbox) return
    const outgoing = next?.(name, outbox.delivered)
    if (!outgoing) return

    outbox.delivered = { state: outgoing.state, hasFailed: false }
    markUrgent(outgoing.message)
    outbox.sending++
    this.#retries.cancel(name)
    const release = this.#openConnection()
    const hasArrived = await (send ? send(name, outgoing) : membership?.send?.(name, outgoing.message))
    outbox.sending--

    // Meanwhile, the peer may have left and returned, or this delivery may have closed. The failure is then obsolete.
    if (hasArrived === false && this.#outboxes.get(name) === outbox) {
      outbox.delivered = { state: undefined, hasFailed: true }
      this.#retryLater(name)
    }
    release()
    this.#sendDue()
  }

  async #sendSingle(message: SingleMessage): Promise<void> {
    const release = this.#openConnection()
    const hasArrived = await this.#options.membership?.send?.(message.to, markUrgent(message.write()))

    if (hasArrived === false && !this.#isClosed && message.shouldRetry?.()) this.#retryLater(message)
    release()
  }

  /** Counts a connection against the node's limit, until the returned function is called. */
  #openConnection(): () => void {
    const release = this.#connections.open(this.#sender)
    this.#open.add(release)
    return () => {
      this.#open.delete(release)
      release()
    }
  }

  #retryLater(due: string | SingleMessage): void {
    const { retryMs = 1000 } = this.#options
    this.#retries.set(due, retryMs, () => {
      this.#due.add(due)
      this.#sendDue()
    })
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#outboxes.clear()
    this.#due.clear()
    this.#retries.cancelAll()

    // The other deliveries of this node may still run, and need the connections.
    for (const release of this.#open) release()
    this.#open.clear()
  }
}
