import { type Family, familyOf, type Neighbour } from '@carillon/runtime'

/**
 * Unanswered requests after which a neighbour is considered down, provided that another neighbour on the
 * interface is reachable.
 */
const MAX_REQUESTS = 4

/** Limited so that a round fits into a socket's send buffer. */
const REQUESTS_PER_ROUND = 64

/**
 * Pause after each round, in milliseconds. Most hosts reply within a millisecond, but a switch port may take
 * a second to start forwarding.
 */
export const searchPauses: readonly number[] = [5, 10, 20, ...new Array<number>(24).fill(40)]

/**
 * Selects the neighbours to send requests for. Only `incomplete` entries need them: the kernel waits up to a
 * second before retrying those, whereas it retries a `failed` entry with the next packet.
 */
export class NeighbourSearch {
  readonly #family: Family
  /** Number of requests sent, by interface index and address. */
  readonly #requests = new Map<number, Map<string, number>>()
  /** Interfaces on which a neighbour has answered. */
  readonly #answering = new Set<number>()

  constructor(family: Family) {
    this.#family = family
  }

  /** The neighbours to request next, given the current table; empty when the search is over. */
  next(neighbours: readonly Neighbour[]): readonly Neighbour[] {
    for (const { link, state } of neighbours) {
      if (state !== 'reachable' || this.#answering.has(link)) continue
      this.#answering.add(link)
      // Requests from before the link worked do not count.
      this.#requests.delete(link)
    }
    const missing: Neighbour[] = []
    for (const neighbour of neighbours) {
      const { link, address, state } = neighbour
      if (state !== 'incomplete' || familyOf(address) !== this.#family) continue
      const requests = this.#requests.get(link) ?? new Map<string, number>()
      const count = requests.get(address) ?? 0
      if (this.#answering.has(link) && count >= MAX_REQUESTS) continue
      this.#requests.set(link, requests.set(address, count + 1))
      if (missing.push(neighbour) === REQUESTS_PER_ROUND) break
    }
    return missing
  }
}
