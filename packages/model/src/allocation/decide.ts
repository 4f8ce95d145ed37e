import { type Family, familyOf } from '@carillon/runtime'
import { addressSources } from '../config/pools/address-source.ts'
import { reservedAnnotation } from '../config/pools/reserved-addresses.ts'
import { annotationPrefix } from '../resources/annotation.ts'
import { refusal } from './admission.ts'
import type { Reason } from './assignment.ts'
import { explainAwaited, externalPlace, type Place, toFetch } from './awaited-place.ts'
import type { DecisionInput } from './decision-input.ts'
import { explainNoAddress, explainWithheld } from './explain.ts'
import { explainConflict } from './explain-sharing.ts'
import { conflictsWith, foreignStatusAddress } from './external-uses.ts'
import type { AwaitedAddress } from './fetched-addresses.ts'
import { failed, isAmong, isPair, keepable, regain, tiersFor } from './own-addresses.ts'
import type { PoolAddress, PoolState } from './pool-state.ts'
import type { FamilyRequest } from './service-request.ts'
import type { PoolTiers, ServiceState } from './service-state.ts'

/** The addresses that a Service gets. */
export interface Decision {
  /** In publishing order; all of one pool. */
  readonly places: readonly PoolAddress[]
  readonly reason?: Reason
  /** Retry when addresses are released: the Service's request is not fully satisfied. */
  readonly waiting: boolean
  /** The addresses to fetch from an IPAM or DHCP. */
  readonly awaited?: readonly AwaitedAddress[]
}

const holding = (places: readonly PoolAddress[]): Decision => ({ places, waiting: false })
const refused = (kept: readonly PoolAddress[], reason: Reason): Decision => ({
  places: kept,
  reason:
    kept.length === 0
      ? reason
      : {
          ...reason,
          message: `${reason.message}; it keeps ${kept.map(({ address }) => address).join(' and ')} until then`,
        },
  waiting: true,
})

/** Turns a search result into a decision. The Service keeps its current addresses until all new ones are available. */
function decided(
  found: readonly Place[],
  state: ServiceState,
  kept: readonly PoolAddress[],
  input: DecisionInput,
): Decision {
  const awaited = found.filter(place => 'awaited' in place)
  const here = found.flatMap(place => ('awaited' in place ? [] : place))
  if (awaited.length === 0) return holding(here)
  return {
    ...refused(kept, explainAwaited(awaited, state, input)),
    awaited: awaited.map(place => toFetch(place, state)),
  }
}

const other = (family: Family): Family => (family === 4 ? 6 : 4)

/** The first address of a family in a pool that the Service can use. */
export function firstPlace(
  poolState: PoolState,
  family: Family,
  state: ServiceState,
  input: DecisionInput,
  recent = true,
): Place | undefined {
  const space = poolState[family]
  if (!space) return undefined
  if (poolState.pool.addressesFrom) return externalPlace(space, state, input)
  const position = input.firstFit(space, state, recent)
  return position === undefined
    ? undefined
    : { address: space.addressAt(position), pool: poolState, space, position }
}

function firstPair(
  poolState: PoolState,
  state: ServiceState,
  input: DecisionInput,
  recent: boolean,
): readonly Place[] | undefined {
  const v4 = firstPlace(poolState, 4, state, input, recent)
  const v6 = v4 && firstPlace(poolState, 6, state, input, recent)
  return v4 && v6 && [v4, v6]
}

/** Search first without recently released addresses, then with them. */
const attempts = [false, true]

/** The first addresses in one tier of pools that satisfy the request. */
function findInTier(
  poolStates: readonly PoolState[],
  wanted: FamilyRequest,
  state: ServiceState,
  input: DecisionInput,
): readonly Place[] | undefined {
  const single = (family: (poolState: PoolState) => Family): readonly Place[] | undefined => {
    for (const recent of attempts)
      for (const poolState of poolStates) {
        const place = firstPlace(poolState, family(poolState), state, input, recent)
        if (place) return [place]
      }
    return undefined
  }
  const pair = (): readonly Place[] | undefined => {
    for (const recent of attempts)
      for (const poolState of poolStates) {
        const places = firstPair(poolState, state, input, recent)
        if (places) return places
      }
    return undefined
  }
  switch (wanted.mode) {
    case 'one':
      return single(() => wanted.family)
    case 'any':
      return single(poolState => (poolState[4] ? 4 : 6))
    case 'both':
      return pair()
    case 'prefer':
      return pair() ?? single(() => wanted.primary) ?? single(() => other(wanted.primary))
  }
}

function findPlaces(
  tiers: PoolTiers,
  wanted: FamilyRequest,
  state: ServiceState,
  input: DecisionInput,
): readonly Place[] | undefined {
  for (const poolStates of tiers) {
    const places = findInTier(poolStates, wanted, state, input)
    if (places) return places
  }
  return undefined
}

/** Locates the requested addresses, or returns the reason why the Service cannot have them. */
function requested(
  state: ServiceState,
  wanted: FamilyRequest,
  kept: readonly PoolAddress[],
  input: DecisionInput,
): readonly Place[] | Reason {
  const { addresses, pool: requestedPool } = state.request.requested
  const requestedText = addresses.join(' and ')
  const requestedFamilies = new Set(addresses.map(familyOf))
  if (wanted.mode === 'one' && [...requestedFamilies].some(family => family !== wanted.family)) {
    return {
      code: 'FamilyMismatch',
      message: `the Service is IPv${wanted.family} only but asks for ${requestedText}: ask for one IPv${wanted.family} address`,
    }
  }
  if ((wanted.mode === 'both' || wanted.mode === 'prefer') && requestedFamilies.size < 2) {
    return {
      code: 'FamilyMismatch',
      message: `the Service is dual-stack but asks for ${requestedText} alone: ask for one IPv4 and one IPv6 address, or make it SingleStack`,
    }
  }
  const places: PoolAddress[] = []
  for (const address of addresses) {
    const location = input.table.locate(address)
    if (!location)
      return failed(
        `the requested address ${address} is in no IPAddressPool: ask for one that is, or add it to a pool`,
      )
    if ('excludedBy' in location) {
      return failed(
        `pool "${location.excludedBy.name}" does not assign ${address} because of avoidBuggyIPs: ask for an address that does not end in .0 or .255`,
      )
    }
    places.push(location.place)
  }
  const [one] = places as [PoolAddress]
  const stray = places.find(place => place.pool !== one.pool)
  if (stray) {
    return failed(
      `the requested addresses are in different pools, ${one.address} in "${one.pool.pool.name}" and ${stray.address} in "${stray.pool.pool.name}": ask for addresses of one pool`,
    )
  }
  const { pool } = one.pool
  if (requestedPool !== undefined && requestedPool !== pool.name) {
    return failed(
      `${requestedText} ${places.length > 1 ? 'are' : 'is'} in pool "${pool.name}", but the Service asks for pool "${requestedPool}": correct the annotation ${annotationPrefix}address-pool, or remove it`,
    )
  }
  const refusedBy = refusal(pool, state)
  if (refusedBy !== undefined)
    return failed(`the requested address ${one.address} cannot be assigned: ${refusedBy}`)
  for (const { address, space } of places) {
    const node = space.withheld.get(address)
    if (node !== undefined && !kept.some(one => one.address === address)) {
      return failed(
        `the requested address ${address} is the address of node ${node}, which would become unreachable if a Service used it: ask for another one`,
      )
    }
    // A fetched address may be shared with the Service that it was fetched for.
    const mayBeShared =
      pool.addressesFrom && !pool.reserved?.has(address) && input.table.bindingsOf(address).length > 0
    const owner = (!mayBeShared && space.reserved.get(address)) || state.key
    if (owner !== state.key && !kept.some(one => one.address === address)) {
      const by = pool.reserved?.has(address)
        ? `the annotation ${reservedAnnotation} of pool "${pool.name}"`
        : pool.addressesFrom && addressSources[pool.addressesFrom]
      return failed(
        `the requested address ${address} is reserved for Service ${owner} by ${by}: ask for another one`,
      )
    }
    const externalUse = input.table.externalUsesOf(address).find(one => conflictsWith(one, state))
    if (externalUse && !kept.some(one => one.address === address))
      return failed(`the requested address ${address} is in use by ${externalUse.user}: ask for another one`)
    const binding = input.blocker(address, state)
    if (binding) return failed(explainConflict(binding, state))
  }
  return places.map(place => {
    const { address, space } = place
    const isHere = space.reserved.has(address) || input.table.bindingsOf(address).length > 0
    return isHere || !pool.addressesFrom ? place : { awaited: space, address }
  })
}

const samePlaces = (a: readonly PoolAddress[], b: readonly Place[]): boolean =>
  a.length === b.length && a.every(place => isAmong(place, b))

/** Allocates new addresses. If that fails, the Service keeps `kept` and gets a reason. */
function allocate(
  state: ServiceState,
  wanted: FamilyRequest,
  kept: readonly PoolAddress[],
  input: DecisionInput,
): Decision {
  const tiers = tiersFor(state, input)
  if ('code' in tiers) return refused(kept, tiers)
  const places = findPlaces(tiers, wanted, state, input)
  if (!places) {
    const only = state.request.requested.pool === undefined ? undefined : tiers[0]?.[0]
    return refused(kept, failed(explainNoAddress(state, wanted, input, only)))
  }
  const decision = decided(places, state, kept, input)
  return { ...decision, waiting: decision.waiting || (wanted.mode === 'prefer' && places.length < 2) }
}

/** Finds an address of each family in a single pool that the Service may use. */
function findPair(state: ServiceState, input: DecisionInput): readonly Place[] | undefined {
  const tiers = tiersFor(state, input)
  return 'code' in tiers ? undefined : findPlaces(tiers, { mode: 'both' }, state, input)
}

/** Adds the missing family from the Service's pool. A Service that just lost a family may move to a pair in another pool. */
function completePair(
  state: ServiceState,
  wanted: FamilyRequest,
  kept: readonly PoolAddress[],
  input: DecisionInput,
): Decision {
  const [one] = kept as [PoolAddress]
  if (isPair(kept) || wanted.mode === 'one' || wanted.mode === 'any') return holding(kept)
  const again = regain(state, input, kept)
  if (isPair(again)) return holding(again)
  const place = firstPlace(one.pool, other(one.space.family), state, input)
  if (place) return decided([...kept, place], state, kept, input)
  if (wanted.mode === 'prefer') {
    const pair = state.hadPair && input.mayMove ? findPair(state, input) : undefined
    return pair ? decided(pair, state, kept, input) : { places: kept, waiting: true }
  }
  if (input.mayMove) return allocate(state, wanted, kept, input)
  return refused(kept, failed(explainNoAddress(state, wanted, input, one.pool)))
}

/** Decides which addresses a Service gets. Has no side effects, so a refused request never releases an address. */
export function decide(state: ServiceState, held: readonly PoolAddress[], input: DecisionInput): Decision {
  const decision = choose(state, held, input)
  const warning = explainWithheld(decision.places)
  if (!warning) return decision
  const { reason } = decision
  return {
    ...decision,
    reason: reason ? { ...reason, message: `${reason.message}. ${warning.message}` } : warning,
  }
}

function choose(state: ServiceState, held: readonly PoolAddress[], input: DecisionInput): Decision {
  const { ignored, families, requested: request } = state.request
  if (ignored) return { places: [], reason: ignored, waiting: false }
  if (input.table.pools.length === 0) {
    return refused([], { code: 'NoPools', message: 'there is no valid IPAddressPool: create or correct one' })
  }
  const other = foreignStatusAddress(state, input.table)
  if (other) return refused([], failed(`${other.address} is in use by ${other.user}`))
  if ('refused' in families)
    return refused(families.keeps ? keepable(state, held, input) : [], families.refused)
  const { wanted } = families
  const kept = keepable(state, held, input)
  if (request.malformed !== undefined)
    return refused(kept, { code: 'LoadBalancerFailed', message: request.malformed })
  if (request.addresses.length > 0) {
    const places = requested(state, wanted, kept, input)
    if ('code' in places) return refused(kept, places)
    if (samePlaces(kept, places)) return holding(kept)
    const decision = decided(places, state, kept, input)
    if (decision.awaited) return decision
    const more = kept.filter(({ space }) => decision.places.some(place => place.space === space))
    return holding(keepable(state, [...decision.places, ...more], input))
  }
  const current = kept[0]?.pool.pool.name
  if (current === undefined || (request.pool !== undefined && request.pool !== current)) {
    const own = regain(state, input)
    const decision = own.length > 0 ? completePair(state, wanted, own, input) : undefined
    const suffices = decision && (isPair(decision.places) || wanted.mode !== 'both')
    return suffices ? decision : allocate(state, wanted, kept, input)
  }
  return completePair(state, wanted, kept, input)
}
