import type { Advertisement } from '@carillon/model'
import { diffLists } from '@carillon/runtime/unstable'
import type { Delivery } from './delivery.ts'

/**
 * Holds back each new advertisement until this host is ready for its traffic. One that has passed stays for as long as it is
 * planned, so that a reload of the host's rules causes no flap.
 */
export class AcceptanceGate {
  readonly #isReady: (advertisement: Advertisement) => boolean
  #planned: readonly Advertisement[] = []
  #passed: readonly Advertisement[] = []
  #waiting: readonly Advertisement[] = []

  /** @param changed called when an advertisement that was held back can pass */
  constructor(delivery: Delivery, changed: () => void, isReady = delivery.accepts.bind(delivery)) {
    this.#isReady = isReady
    delivery.events.on('acceptance:changed', () => {
      if (this.#canPassMore()) changed()
    })
  }

  /** The planned advertisements that may be announced. An unchanged result keeps its identity. */
  filter(planned: readonly Advertisement[]): readonly Advertisement[] {
    if (planned === this.#planned && !this.#canPassMore()) return this.#passed
    const { removed, added } = diffLists(this.#planned, planned)
    const gone = new Set(removed)
    const waited = new Set(this.#waiting)
    // The new version of a route that has passed does not wait again.
    const updated = new Set(removed.filter(route => !waited.has(route)).map(({ address }) => address))
    const unchecked = [...this.#waiting.filter(route => !gone.has(route)), ...added]
    const waiting = new Set(unchecked.filter(route => !updated.has(route.address) && !this.#isReady(route)))
    this.#planned = planned
    this.#passed = waiting.size === 0 ? planned : planned.filter(route => !waiting.has(route))
    this.#waiting = [...waiting]
    return this.#passed
  }

  #canPassMore(): boolean {
    return this.#waiting.some(route => this.#isReady(route))
  }
}
