import { type FieldPath, reportDuplicates } from '../../resources/field-path.ts'
import type { LabelSelector } from '../../resources/types.generated.ts'
import { missing } from '../missing.ts'
import type { PlainPool } from '../pools/parse-pools.ts'
import { compileSelectors } from '../selector.ts'
import type { PoolIndex } from './pool-index.ts'

/** How an advertisement selects pools. */
export interface Selection {
  readonly ipAddressPools?: readonly string[] | undefined
  readonly ipAddressPoolSelectors?: readonly LabelSelector[] | undefined
}

/**
 * The pools that an advertisement selects by name or by selector, in name order. With neither, it selects all
 * pools. An unknown name is only a warning, because the pool may be created later.
 */
export function selectPools(
  spec: Selection,
  pools: PoolIndex,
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
            pools.all.map(pool => pool.name),
          )}: create it, or name one that exists`,
          'missingObject',
        )
  const selectors = compileSelectors(spec.ipAddressPoolSelectors, path.at('ipAddressPoolSelectors'), 'part')
  if (names.length === 0 && selectors.length === 0) return pools.all
  const matching = selectors.flatMap(selector => pools.matching(selector))
  const selected = new Set([...names, ...matching.map(({ name }) => name)])
  return [...selected].sort().flatMap(name => pools.named(name) ?? [])
}
