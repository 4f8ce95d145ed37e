import type { Plan } from '@carillon/model'
import { factsOf, SegmentIndex } from '@carillon/model/unstable'
import { sameSet } from '@carillon/runtime/unstable'

/** Finds the VIPs that clients reach only by their BGP routes, although they have a layer 2 owner: no client is in their subnet. */
export class RoutedOnly {
  #plan: Plan | undefined
  #isEnabled = false
  #subnets: ReadonlySet<string> = new Set()
  #index = new SegmentIndex([])

  /**
   * Returns whether `has` may have changed for addresses that the plan has left unchanged.
   *
   * @param isEnabled false if no VIP can be routed only, as without BGP peers
   */
  update(plan: Plan, isEnabled: boolean): boolean {
    const hasOtherNodes = plan.nodes !== this.#plan?.nodes
    const hasToggled = isEnabled !== this.#isEnabled
    this.#plan = plan
    this.#isEnabled = isEnabled
    if (!isEnabled || (!hasOtherNodes && !hasToggled)) return hasToggled

    const subnets = new Set(
      [...plan.nodes.values()].flatMap(({ inability }) => [...(inability?.subnets ?? [])]),
    )
    if (sameSet(subnets, this.#subnets)) return hasToggled
    this.#subnets = subnets
    this.#index = new SegmentIndex(subnets)
    return true
  }

  has(address: string): boolean {
    const plan = this.#plan
    if (!plan || !this.#isEnabled) return false
    if (!factsOf(plan, address).impliedLayer2) return false

    const { node = '', services = [] } = plan.addresses.get(address) ?? {}
    // Alongside a speaker that publishes no subnets, the plan has none for any node.
    if (!plan.nodes.get(node)?.inability?.subnets) return false
    const usesBgp = services.some(id => plan.services.get(id)?.protocols.includes('bgp'))
    return usesBgp && this.#index.containing(address).length === 0
  }
}
