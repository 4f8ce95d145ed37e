import { addressSources } from '../config/pools/address-source.ts'
import { addressesAnnotation } from '../resources/service.ts'
import { setAddresses } from './allocate-in-cluster.ts'
import { allRouters, isRouterAnycast } from './allocate-standalone.ts'
import { firstPlace } from './decide.ts'
import type { DecisionInput } from './decision-input.ts'
import { describeUse } from './explain.ts'
import { failed, regain } from './own-addresses.ts'
import type { PoolAddress } from './pool-state.ts'
import type { ServiceState } from './service-state.ts'

/**
 * Assigns the additional addresses of multi-address Services, from the pool of their first address. Runs
 * after every Service has its first address, so that a large request cannot starve other Services.
 */
export function allocateAdditional(states: readonly ServiceState[], input: DecisionInput): void {
  for (const state of states) {
    if (state.reason || state.bindings.length === 0) continue
    const { count, misfit } = state.request.addressCount
    if (misfit !== undefined) state.reason = failed(`the annotation ${addressesAnnotation}: ${misfit}`)
    if (count > 1) fill(state, count, input)
  }
}

function fill(state: ServiceState, count: number, input: DecisionInput): void {
  const { table } = input
  const held = (): readonly PoolAddress[] => state.bindings.map(({ allocated }) => allocated)
  setAddresses(state, regain(state, input, held()), table)
  for (const { pool, space } of new Map(held().map(place => [place.space, place])).values()) {
    const { name, addressesFrom } = pool.pool
    const source = addressesFrom && addressSources[addressesFrom]
    let left = count - held().filter(place => place.space === space).length
    while (left > 0) {
      const place = source === undefined ? firstPlace(pool, space.family, state, input) : undefined
      if (!place || 'awaited' in place) break
      // Skip the subnet-router anycast address in standalone mode only. A cluster assigns it, as MetalLB
      // does.
      if (!input.mayMove && isRouterAnycast(place)) {
        table.recordExternalUse(place.address, allRouters)
        continue
      }
      setAddresses(state, [...held(), place], table)
      left--
    }
    const why =
      source === undefined
        ? `pool "${name}" has no more (${describeUse(space)}). Add addresses to the pool, or free some`
        : `${source}, the address source of pool "${name}", provides only one address per family to a Service`
    if (left > 0)
      state.reason = failed(
        `the Service has ${count - left} of the ${count} IPv${space.family} addresses that its annotation ${addressesAnnotation} asks for: ${why}`,
      )
  }
}
