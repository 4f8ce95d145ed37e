import type { AllocationTable } from './allocation-table.ts'
import { decide } from './decide.ts'
import type { DecisionInput } from './decision-input.ts'
import { foreignStatusAddress } from './external-uses.ts'
import { keepable, placesOf, regain } from './own-addresses.ts'
import type { PoolAddress } from './pool-state.ts'
import type { RecentAddresses } from './recent-addresses.ts'
import { sameSharing } from './service-request.ts'
import type { Binding, ServiceState } from './service-state.ts'
import type { ServiceStates } from './service-states.ts'

const nothing: readonly never[] = []

/**
 * Allocates in a cluster, in three passes:
 *
 * 1. Each Service keeps its addresses from the previous allocation, if they are still available to it.
 * 2. Services without addresses adopt the addresses in their status, or regain former addresses.
 * 3. Unsatisfied requests are allocated, repeatedly as long as that releases addresses.
 */
export function allocateInCluster(
  { adopting, inAllocationOrder: settling }: ServiceStates,
  input: DecisionInput,
  recent: RecentAddresses | undefined,
): void {
  const { table } = input
  /** An address was released, which a waiting Service may now get. */
  let isFreed = false
  const assign = (state: ServiceState, places: readonly PoolAddress[]): void => {
    for (const { allocated } of setAddresses(state, places, table)) {
      isFreed = true
      recent?.add(state.key, [allocated.address])
      if (recent) table.markReleased(allocated.address, recent.now())
    }
  }
  const keepFrom = (state: ServiceState, before: readonly Binding[]): void => {
    const places = placesOf(
      before.map(({ allocated }) => allocated.address),
      table,
    )
    if (places.length < before.length)
      for (const { allocated } of before)
        if (!places.some(({ address }) => address === allocated.address))
          recent?.add(state.key, [allocated.address])
    assign(
      state,
      places.filter(({ address }) => !input.blocker(address, state)),
    )
  }
  /** Services whose sharing settings changed. They bind last, so that they cannot displace unchanged Services. */
  const changed: (readonly [ServiceState, readonly Binding[]])[] = []
  for (const state of settling) {
    const before = state.bindings
    state.bindings = []
    const [first] = before
    if (!first) continue
    if (sameSharing(first.sharing, state.request.sharing)) keepFrom(state, before)
    else changed.push([state, before])
  }
  for (const [state, before] of changed) keepFrom(state, before)
  for (const state of adopting) {
    if (state.bindings.length > 0) continue
    const { ignored, families, status } = state.request
    if (ignored || ('refused' in families && !families.keeps) || foreignStatusAddress(state, table)) continue
    assign(state, status.length > 0 ? keepable(state, placesOf(status, table), input) : regain(state, input))
  }
  let waiting = settling
  do {
    isFreed = false
    waiting = waiting.filter(state => {
      const own = state.bindings.map(({ allocated }) => allocated)
      const decision = decide(state, own, input)
      assign(state, decision.places)
      state.reason = decision.reason
      state.awaited = decision.awaited ?? nothing
      return decision.waiting && !state.request.ignored
    })
  } while (isFreed && waiting.length > 0)
}

/** Replaces the addresses of a Service. Returns the released bindings. */
export function setAddresses(
  state: ServiceState,
  places: readonly PoolAddress[],
  table: AllocationTable,
): readonly Binding[] {
  const before = state.bindings
  const isSame =
    before.length === places.length &&
    before.every(({ allocated }, i) => allocated.address === places[i]?.address)
  if (isSame) return []
  const lost = before.filter(({ allocated }) => !places.some(({ address }) => address === allocated.address))
  for (const binding of lost) table.release(binding)
  state.bindings = places.map(
    place =>
      before.find(({ allocated }) => allocated.address === place.address) ??
      table.bind(state, place, state.request.sharing),
  )
  return lost
}
