import type { Advertisement } from '@carillon/model'
import { diffLists } from '@carillon/runtime/unstable'
import type { Delivery } from '../delivery.ts'

const none: readonly Advertisement[] = []

/**
 * Holds back each new advertisement until this host is ready for its traffic. One that has passed stays for as long as it is
 * planned, so that a reload of the host's rules causes no flap. Only a delivery whose VIPs are expiring takes them all back.
 */
export class AcceptanceGate {
  readonly #isReady: (advertisement: Advertisement) => boolean
  readonly #delivery: Delivery
  #wasExpiring = false
  #planned: readonly Advertisement[] = []
  #passed: readonly Advertisement[] = []
  #waiting: readonly Advertisement[] = []

  /** @param changed called when an advertisement that was held back can pass */
  constructor(delivery: Delivery, changed: () => void, isReady = delivery.accepts.bind(delivery)) {
    this.#isReady = isReady
    this.#delivery = delivery
    delivery.events.on('acceptance:changed', () => {
      if (this.#canPassMore() || this.#wasExpiring !== this.#isExpiring) changed()
    })
  }

  /** The planned advertisements that may be announced. An unchanged result keeps its identity. */
  filter(all: readonly Advertisement[]): readonly Advertisement[] {
    this.#wasExpiring = this.#isExpiring
    const planned = this.#isExpiring ? none : all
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

  get #isExpiring(): boolean {
    return this.#delivery.isExpiring === true
  }

  #canPassMore(): boolean {
    return this.#waiting.some(route => this.#isReady(route))
  }
}
