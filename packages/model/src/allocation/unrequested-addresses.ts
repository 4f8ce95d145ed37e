import { annotationPrefix } from '../resources/annotation.ts'
import { setAddresses } from './allocate-in-cluster.ts'
import type { AllocationTable } from './allocation-table.ts'
import { isAmong, placesOf } from './own-addresses.ts'
import type { ServiceState } from './service-state.ts'

/**
 * Releases each address that its Service has neither requested nor reserved, unless its pool is among `automaticPools`.
 *
 * Hosts allocate from scratch, so a new Service could take such an address from another Service. This step comes last: it then changes no
 * other Service's address, and can name the addresses that the Service had in versions without it.
 */
export function refuseUnrequestedAddresses(
  states: readonly ServiceState[],
  automaticPools: ReadonlySet<string>,
  table: AllocationTable,
): void {
  for (const state of states) {
    const held = state.bindings.map(({ allocated }) => allocated)
    const pool = held[0]?.pool.pool.name
    if (pool === undefined || automaticPools.has(pool)) continue

    const { requested, status } = state.request
    const fixed = placesOf([...requested.addresses, ...status, ...table.reservedFor(state.key)], table)
    const kept = held.filter(place => isAmong(place, fixed))
    if (kept.length === held.length) continue

    setAddresses(state, kept, table)
    const annotation = `${annotationPrefix}loadBalancerIPs: ${held.map(({ address }) => address).join(',')}`
    state.reason = {
      code: 'AddressNotRequested',
      message: `without Kubernetes, a new Service could take an IP that this Service does not request: add the annotation "${annotation}", or write autoAssign: true into pool "${pool}"`,
    }
  }
}
