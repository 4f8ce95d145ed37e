import { sortedIndexOf } from '@carillon/runtime/unstable'
import { type FieldPath, reportDuplicates } from '../../resources/field-path.ts'
import type { LabelSelector } from '../../resources/types.generated.ts'
import { missing } from '../missing.ts'
import type { PlainPool } from '../pools/parse-pools.ts'
import { compileSelectors } from '../selector.ts'

/** How an advertisement selects pools. */
export interface Selection {
  readonly ipAddressPools?: readonly string[] | undefined
  readonly ipAddressPoolSelectors?: readonly LabelSelector[] | undefined
}

/** @param pools in name order */
function poolNamed(pools: readonly PlainPool[], name: string): PlainPool | undefined {
  const pool = pools[sortedIndexOf(pools, one => one.name, name)]
  return pool?.name === name ? pool : undefined
}

/**
 * The pools that an advertisement selects by name or by selector, in name order. With neither, it selects all
 * pools. An unknown name is only a warning, because the pool may be created later.
 */
export function selectPools(
  spec: Selection,
  pools: readonly PlainPool[],
  isKnown: (pool: string) => boolean,
  path: FieldPath,
): readonly PlainPool[] {
  const names = spec.ipAddressPools ?? []
  reportDuplicates(names, path.at('ipAddressPools'))
  for (const [i, name] of names.entries())
    if (!isKnown(name))
      path
        .at('ipAddressPools')
        .at(i)
        .warning(
          `${missing(
            'IPAddressPool',
            name,
            pools.map(pool => pool.name),
          )}: create it, or name one that exists`,
          'missingObject',
        )
  const selectors = compileSelectors(spec.ipAddressPoolSelectors, path.at('ipAddressPoolSelectors'), 'part')
  if (names.length === 0 && selectors.length === 0) return pools
  const named = new Set(names)
  // A cluster may have a pool and an advertisement for each tenant, so a scan of all pools would be quadratic.
  if (selectors.length === 0) return [...named].sort().flatMap(name => poolNamed(pools, name) ?? [])
  return pools.filter(
    pool => named.has(pool.name) || selectors.some(selector => selector.matches(pool.labels)),
  )
}
