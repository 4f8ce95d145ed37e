import { familyOf, tryParseAddress } from '@carillon/runtime'
import { hostPartsOf } from '../../prefixes.ts'
import { addressToNumber } from '../../resources/ranges.ts'
import type { AddressRange, Pool } from '../config.ts'

type PoolRanges = Pick<Pool, 'ranges' | 'prefixOf'>

const overlap = (a: AddressRange, b: AddressRange): boolean =>
  a.family === b.family && a.first <= b.last && b.first <= a.last

/** Whether a pool overlaps the range. A pool with a dynamic prefix is compared by host part, under any prefix. */
export function poolHasSomeOf({ ranges, prefixOf }: PoolRanges, range: AddressRange): boolean {
  const rest = prefixOf === undefined ? undefined : hostPartsOf(range)
  return ranges.some(own => overlap(own, range) || (rest !== undefined && overlap(own, rest)))
}

/** Whether any of the pools contains the address. False for an invalid address. */
export function poolsHave(pools: readonly PoolRanges[], address: string): boolean {
  const bytes = tryParseAddress(address)
  if (!bytes) return false
  const value = addressToNumber(bytes)
  return pools.some(pool => poolHasSomeOf(pool, { family: familyOf(bytes), first: value, last: value }))
}
