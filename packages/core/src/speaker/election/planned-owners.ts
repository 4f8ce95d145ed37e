import type { Plan } from '@carillon/model'
import { changedKeys, differingElements, VersionedMap } from '@carillon/runtime/unstable'
import type { PlannedOwner } from './ownership-claims.ts'

/**
 * The planned owners by address, for ownership claims. An address with a dynamic prefix is also listed under its host part, which is the
 * election key and survives a prefix change.
 */
export class PlannedOwners {
  #plan: Plan | undefined
  #withheld: ReadonlySet<string> = new Set()
  #owners = VersionedMap.empty<PlannedOwner>()
  #hasHostParts = false

  /** @param withheld addresses that count as having no owner */
  update(plan: Plan, withheld: ReadonlySet<string>): ReadonlyMap<string, PlannedOwner> {
    const changed = [
      ...changedKeys(this.#plan?.addresses, plan.addresses),
      ...differingElements(this.#withheld, withheld),
    ]
    const changedServices = changedKeys(this.#plan?.services, plan.services)
    this.#plan = plan
    this.#withheld = withheld
    if (changed.length + changedServices.size === 0) return this.#owners
    this.#hasHostParts ||= [...changedServices].some(key => plan.services.get(key)?.poolAddresses)
    // Several addresses may have the same host part, so such a plan is read as a whole.
    const stale = this.#hasHostParts ? [...this.#owners.keys(), ...plan.addresses.keys()] : changed
    const changes = new Map<string, PlannedOwner | undefined>()
    for (const address of stale) {
      const planned = plan.addresses.get(address)
      changes.set(address, planned && { address, node: withheld.has(address) ? undefined : planned.node })
    }
    for (const { addresses, poolAddresses = [] } of this.#hasHostParts ? plan.services.values() : [])
      for (const [i, address] of poolAddresses.entries()) {
        const owner = changes.get(addresses[i] ?? '')
        if (owner) changes.set(address, { ...owner, address, vip: owner.address })
      }
    this.#owners = this.#owners.with(changes)
    return this.#owners
  }
}
