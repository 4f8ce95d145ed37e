import type { Clock, Family, Logger, Neighbour, Network } from '@carillon/runtime'
import { parseAddress } from '@carillon/runtime'
import { type Sleep, sleep } from '@carillon/runtime/unstable'
import type { InterfaceResponder } from '../interface-responder.ts'
import { NeighbourSearch, searchPauses } from './neighbour-search.ts'

interface NeighbourResolverOptions {
  readonly network: Network
  readonly clock: Clock
  readonly log: Logger
  readonly family: Family
  /** Keyed by interface index. */
  readonly responders: ReadonlyMap<number, InterfaceResponder>
}

/**
 * Primes the kernel's neighbour cache, so that traffic to announced addresses can be forwarded without
 * waiting for address resolution.
 */
export class NeighbourResolver {
  readonly #options: NeighbourResolverOptions
  #pause: Sleep | undefined

  constructor(options: NeighbourResolverOptions) {
    this.#options = options
  }

  async resolve(): Promise<void> {
    const { network, clock, log, family, responders } = this.#options
    const search = new NeighbourSearch(family)
    for (const responder of responders.values()) if (responder.ready) responder.announceHost()
    for (const pause of searchPauses) {
      let neighbours: readonly Neighbour[]
      try {
        neighbours = (await network.neighbours?.()) ?? []
      } catch (error) {
        log.warn({ err: error }, 'the neighbour table cannot be read')
        return
      }
      const ours = neighbours.filter(({ link }) => responders.get(link)?.ready)
      const missing = search.next(ours)
      if (missing.length === 0) return
      for (const { link, address } of missing) responders.get(link)?.requestNeighbour(parseAddress(address))
      this.#pause = sleep(clock, pause)
      await this.#pause
    }
  }

  /** Ends the current pause. */
  close(): void {
    this.#pause?.wake()
  }
}
