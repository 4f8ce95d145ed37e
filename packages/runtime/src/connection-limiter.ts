import type { Clock } from './clock.ts'

/** With a connection to every peer at once, the network thread would miss heartbeats. */
const maxConnections = 24
/** The part of `maxConnections` that one urgent sender can take, or all bulk senders together. */
const maxShare = 8

const urgentMessages = new WeakSet<Uint8Array>()

/**
 * Lets a message pass the queue of `Gossip.send`. Its sender limits its own connections, and handles failures. The mark is on
 * the message, so that it passes through any `Membership` that wraps a `Gossip`.
 */
export function markUrgent(message: Uint8Array): Uint8Array {
  urgentMessages.add(message)
  return message
}

/** See `markUrgent`. */
export const isMarkedUrgent = (message: Uint8Array): boolean => urgentMessages.has(message)

/** The sender of one kind of message. */
export interface Sender {
  readonly isUrgent: boolean
  /** Called after `ConnectionLimiter.wait`, when the sender may open a connection. */
  readonly resume: () => void
}

interface Connection {
  readonly share: Sender | 'bulk'
}

const shareOf = (sender: Sender): Connection['share'] => (sender.isUrgent ? sender : 'bulk')

const byMembership = new WeakMap<object, ConnectionLimiter>()

/**
 * The limit on the connections that one node has open to its peers.
 *
 * A connection to a failed peer hangs, so no sender may take all of them. Bulk reports have one share together, which leaves two
 * shares to urgent messages. A connection that becomes free goes to an urgent sender first.
 */
export class ConnectionLimiter {
  readonly #clock: Clock
  readonly #slowMs: number
  readonly #open = new Set<Connection>()
  /** The senders that wait for a connection, longest first. */
  readonly #waiting = new Set<Sender>()

  /** @param slowMs after this time a connection no longer counts, so that unreachable peers cannot block the others */
  constructor(clock: Clock, slowMs = 250) {
    this.#slowMs = slowMs
    this.#clock = clock
  }

  /** Returns the connections of the node that has this membership. */
  static of(membership: object | undefined, clock: Clock): ConnectionLimiter {
    if (!membership) return new ConnectionLimiter(clock)

    const connections = byMembership.get(membership) ?? new ConnectionLimiter(clock)
    byMembership.set(membership, connections)
    return connections
  }

  mayOpen(sender: Sender): boolean {
    if (this.#open.size >= maxConnections) return false

    const sameShare = [...this.#open].filter(({ share }) => share === shareOf(sender))
    return sameShare.length < maxShare
  }

  /** Resumes the sender once, as soon as it may open a connection. */
  wait(sender: Sender): void {
    this.#waiting.add(sender)
  }

  /** Counts a connection for up to `slowMs`. Returns the function that releases it, which may be called repeatedly. */
  open(sender: Sender): () => void {
    const connection = { share: shareOf(sender) }
    this.#open.add(connection)
    const release = (): void => {
      cancel()
      this.#open.delete(connection)
      this.#resumeWaiting()
    }
    const cancel = this.#clock.after(this.#slowMs, release)
    return release
  }

  #resumeWaiting(): void {
    const urgent = [...this.#waiting].filter(({ isUrgent }) => isUrgent)
    const bulk = [...this.#waiting].filter(({ isUrgent }) => !isUrgent)
    for (const sender of [...urgent, ...bulk]) {
      // A sender that cannot proceed keeps its place, so senders with the same share take turns.
      if (!this.mayOpen(sender)) continue
      this.#waiting.delete(sender)
      sender.resume()
    }
  }
}
