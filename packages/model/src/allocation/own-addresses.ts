import { canonicalAddress, type Family } from '@carillon/runtime'
import { missing } from '../config/missing.ts'
import { annotationPrefix } from '../resources/annotation.ts'
import { admits, refusal } from './admission.ts'
import type { AllocationTable } from './allocation-table.ts'
import type { Reason } from './assignment.ts'
import type { DecisionInput } from './decision-input.ts'
import { conflictsWith } from './external-uses.ts'
import type { PoolAddress } from './pool-state.ts'
import type { FamilyRequest } from './service-request.ts'
import type { PoolTiers, ServiceState } from './service-state.ts'

/** The reason for a request that no pool can satisfy. */
export const failed = (message: string): Reason => ({ code: 'AllocationFailed', message })

const accepts = (wanted: FamilyRequest | undefined, family: Family): boolean =>
  wanted?.mode !== 'one' || wanted.family === family

/** Whether the IPAM or DHCP server has revoked the address. */
const isRevoked = (
  { key }: ServiceState,
  { address, pool: { pool }, space }: PoolAddress,
  input: DecisionInput,
): boolean =>
  pool.addressesFrom !== undefined &&
  input.mayKeep?.({ service: key, pool: pool.name, family: space.family, address }) === false

/** Whether there is an address of each family. */
export const isPair = (places: readonly PoolAddress[]): boolean =>
  new Set(places.map(({ space }) => space.family)).size > 1

/**
 * Filters `held` to the addresses that the Service may keep: the first addresses of each wanted family up to
 * the requested count, all in one pool that admits the Service, and neither revoked nor in conflict with
 * another Service.
 */
export function keepable(
  state: ServiceState,
  held: readonly PoolAddress[],
  input: DecisionInput,
): readonly PoolAddress[] {
  const { families, addressCount } = state.request
  const wanted = 'wanted' in families ? families.wanted : undefined
  const kept: PoolAddress[] = []
  for (const place of held) {
    const { family } = place.space
    const same = kept.filter(({ space }) => space.family === family)
    if (!accepts(wanted, family) || same.length >= addressCount.count) continue
    if (same.some(({ address }) => address === place.address)) continue
    if (kept[0] ? kept[0].pool !== place.pool : !admits(place.pool.pool, state)) continue
    if (!isRevoked(state, place, input) && !input.blocker(place.address, state)) kept.push(place)
  }
  return kept
}

/** Whether `places` contains the address. Compares pool addresses, which omit a dynamic prefix. */
export const isAmong = (
  { address }: PoolAddress,
  places: readonly { readonly address?: string }[],
): boolean => places.some(place => place.address === address)

/** Locates addresses in the pools, skipping addresses that are in no pool. */
export function placesOf(addresses: readonly string[], table: AllocationTable): readonly PoolAddress[] {
  const places: PoolAddress[] = []
  for (const address of addresses) {
    const location = table.locate(address)
    if (location && 'place' in location) places.push(location.place)
  }
  return places
}

/** The pools to search: a requested pool alone, or else the tiers of the Service. */
export function tiersFor(state: ServiceState, input: DecisionInput): PoolTiers | Reason {
  const requestedPool = state.request.requested.pool
  if (requestedPool === undefined) return input.tiers(state)
  const poolState = input.table.pools.find(({ pool }) => pool.name === requestedPool)
  if (!poolState) {
    if (canonicalAddress(requestedPool) !== undefined)
      return failed(
        `the annotation ${annotationPrefix}address-pool names a pool, and ${requestedPool} is an address: ask for it with ${annotationPrefix}loadBalancerIPs`,
      )
    const names = input.table.pools.map(({ pool }) => pool.name)
    return failed(
      `${missing('valid IPAddressPool', requestedPool, names)}, which the annotation ${annotationPrefix}address-pool asks for: name another one, or remove the annotation`,
    )
  }
  const refusedBy = refusal(poolState.pool, state)
  return refusedBy === undefined ? [[poolState]] : failed(`the requested pool cannot be used: ${refusedBy}`)
}

/** Extends `kept` with the addresses that are reserved for the Service or that it held earlier, as far as it may have them. */
export function regain(
  state: ServiceState,
  input: DecisionInput,
  kept: readonly PoolAddress[] = [],
): readonly PoolAddress[] {
  const { former, requested: request } = state.request
  const reservations = input.table.reservedFor(state.key)
  const recent = input.recent(state)
  if (reservations.length + former.length + recent.length === 0) return kept
  const reserved = placesOf(reservations, input.table).filter(
    ({ pool: { pool } }) => request.pool === undefined || request.pool === pool.name,
  )
  const had = placesOf([...former, ...recent], input.table)
  if (reserved.length + had.length === 0) return kept
  const tiers = tiersFor(state, input)
  const allowed = 'code' in tiers ? [] : tiers.flat()
  const free = had.filter(
    ({ address, pool, space }) =>
      allowed.includes(pool) &&
      !pool.pool.addressesFrom &&
      !space.reserved.has(address) &&
      !input.table.externalUsesOf(address).some(use => conflictsWith(use, state)),
  )
  const own = [...reserved, ...free].filter(({ address, space }) => !space.withheld.has(address))
  return keepable(state, [...kept, ...own], input)
}
