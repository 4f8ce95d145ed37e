import type { Plan } from '@carillon/model'
import { factsOf, SegmentIndex } from '@carillon/model/unstable'
import { sameSet } from '@carillon/runtime/unstable'
import type { ImpliedLayer2 } from '../../options.ts'

export const noAddresses: ImpliedLayer2 = new Set()

/** Finds the VIPs that clients reach only by their BGP routes, although they have a layer 2 owner: no client is in their subnet. */
export class RoutedOnly {
  #plan: Plan | undefined
  #implied: ImpliedLayer2 | undefined
  #subnets: ReadonlySet<string> = new Set()
  #index = new SegmentIndex([])

  /**
   * Returns whether `has` may have changed for addresses that the plan has left unchanged.
   *
   * @param implied adds to the VIPs that have `impliedLayer2`. Undefined if no VIP can be routed only, as
   * without BGP peers.
   */
  update(plan: Plan, implied: ImpliedLayer2 | undefined): boolean {
    const hasOtherNodes = plan.nodes !== this.#plan?.nodes
    const hasOtherEntries = implied !== this.#implied
    this.#plan = plan
    this.#implied = implied
    if (!implied || (!hasOtherNodes && !hasOtherEntries)) return hasOtherEntries

    const subnets = new Set(
      [...plan.nodes.values()].flatMap(({ inability }) => [...(inability?.subnets ?? [])]),
    )
    if (sameSet(subnets, this.#subnets)) return hasOtherEntries
    this.#subnets = subnets
    this.#index = new SegmentIndex(subnets)
    return true
  }

  has(address: string): boolean {
    const plan = this.#plan
    if (!plan || !this.#implied) return false
    if (!factsOf(plan, address).impliedLayer2 && !this.#implied.has(address)) return false

    const { node = '', services = [] } = plan.addresses.get(address) ?? {}
    // Alongside a speaker that publishes no subnets, the plan has none for any node.
    if (!plan.nodes.get(node)?.inability?.subnets) return false
    const usesBgp = services.some(id => plan.services.get(id)?.protocols.includes('bgp'))
    return usesBgp && this.#index.containing(address).length === 0
  }
}
