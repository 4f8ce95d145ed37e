import type { SpeakerEvent } from '../speaker-event.ts'

/**
 * A bounded list of the latest events. A quarter of the capacity is reserved for events about nodes, so that
 * a failover of many addresses does not evict its own cause.
 */
export class History {
  readonly #events: SpeakerEvent[] = []
  readonly #capacity: number
  #nodeEvents = 0

  /** @param capacity maximum number of events kept */
  constructor(capacity = 200) {
    this.#capacity = capacity
  }

  add(event: SpeakerEvent): void {
    this.#events.push(event)
    if (event.node !== undefined) this.#nodeEvents++
    if (this.#events.length <= this.#capacity) return
    const isOverReserve = this.#nodeEvents > this.#capacity / 4
    const oldest = isOverReserve ? 0 : this.#events.findIndex(({ node }) => node === undefined)
    const [evicted] = this.#events.splice(oldest, 1)
    if (evicted?.node !== undefined) this.#nodeEvents--
  }

  /** A copy, oldest first. */
  list(): readonly SpeakerEvent[] {
    return [...this.#events]
  }
}
