import type { Plan } from '@carillon/model'
import type { Winner } from '@carillon/runtime'
import { changedKeys } from '@carillon/runtime/unstable'

type Rivals = ReadonlyMap<string, Winner> | undefined

/** Whether the entry of an address, or the labels, exclude a node. */
function excludes(plan: Plan | undefined, address: string, node: string): boolean {
  const [id = ''] = plan?.addresses.get(address)?.services ?? []
  const failed = plan?.services
    .get(id)
    ?.gates(node, 'layer2')
    .find(({ passed }) => !passed)
  return failed?.gate === 'noMatchingAdvertisement' || failed?.gate === 'noLocalEndpoints'
}

/**
 * Honours the ownership claim of a peer that has received an edit before this node. The old list may exclude that peer, and the election
 * would then find no sticky owner, and move the VIP to a third node until the edit arrives.
 */
export class EarlyOwners {
  #incumbents: ReadonlyMap<string, string> | undefined
  /** By address. */
  readonly #owners = new Map<string, Winner>()

  /**
   * Returns `rivals` with these owners.
   *
   * @param plan the previous plan
   * @param peersAhead see `ConfigRollout.peersAhead`
   */
  addTo(
    rivals: Rivals,
    incumbents: ReadonlyMap<string, string>,
    plan: Plan | undefined,
    peersAhead: ReadonlySet<string>,
  ): Rivals {
    const claimed = peersAhead.size > 0 ? changedKeys(this.#incumbents, incumbents) : []
    this.#incumbents = incumbents

    // Only a new claim counts: an earlier owner that the list excludes is about to release its VIP.
    for (const address of claimed) {
      const node = incumbents.get(address)
      if (node !== undefined) this.#owners.set(address, { node, score: Number.POSITIVE_INFINITY, head: 0 })
    }
    for (const [address, { node }] of this.#owners)
      if (!peersAhead.has(node) || !excludes(plan, address, node)) this.#owners.delete(address)

    return this.#owners.size === 0 ? rivals : new Map([...(rivals ?? []), ...this.#owners])
  }
}
