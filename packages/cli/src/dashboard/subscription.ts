import type { LoggedEvent } from './event-log.ts'

/** A bounded buffer of events, indexed by sequence number. */
export interface EventBuffer {
  after(sequence: number): LoggedEvent | undefined
  covers(sequence: number): boolean
}

/** The position of one client in a buffer that all clients share. A slow client loses events that were dropped. */
export class Subscription {
  readonly notify: () => void
  readonly #buffer: EventBuffer
  readonly #initial: readonly string[]
  #at: number
  #sent = 0

  /**
   * @param initial events to send before those in the buffer
   * @param at sequence number of the last event that is included in `initial`, or that the client has
   * @param notify called when there are new events
   */
  constructor(buffer: EventBuffer, initial: readonly string[], at: number, notify: () => void) {
    this.#buffer = buffer
    this.#initial = initial
    this.#at = at
    this.notify = notify
  }

  /** The next event; undefined if there is none yet, or if the client has lost events. */
  next(): string | undefined {
    if (this.#sent < this.#initial.length) return this.#initial[this.#sent++]
    const next = this.#buffer.after(this.#at)
    if (next) this.#at = next.sequence
    return next?.text
  }

  /** Whether events that the client needs were dropped. */
  get lost(): boolean {
    return !this.#buffer.covers(this.#at)
  }
}
