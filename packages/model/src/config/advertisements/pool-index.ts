import { sortedIndexOf } from '@carillon/runtime/unstable'
import type { PlainPool } from '../pools/parse-pools.ts'
import type { CompiledSelector, Requirement } from '../selector.ts'

/** Finds pools by name and by label. A cluster may have a pool and an advertisement for each tenant, so a scan of all pools would be quadratic. */
export class PoolIndex {
  /** In name order. */
  readonly all: readonly PlainPool[]
  /** By `key`, and by `key=value`. Built for the first selector. */
  #byLabel: Map<string, PlainPool[]> | undefined

  /** @param pools in name order */
  constructor(pools: readonly PlainPool[]) {
    this.all = pools
  }

  named(name: string): PlainPool | undefined {
    const pool = this.all[sortedIndexOf(this.all, one => one.name, name)]
    return pool?.name === name ? pool : undefined
  }

  /** In no particular order. Tests only the pools that meet the selector's narrowest requirement. */
  matching(selector: CompiledSelector): readonly PlainPool[] {
    let narrowest: readonly (readonly PlainPool[])[] = [this.all]
    for (const requirement of selector.requirements) {
      const lists = this.#candidates(requirement)
      if (countOf(lists) < countOf(narrowest)) narrowest = lists
    }
    return narrowest.flatMap(pools => pools.filter(({ labels }) => selector.matches(labels)))
  }

  /** Disjoint lists that contain every pool that meets the requirement. */
  #candidates({ key, operator, values }: Requirement): readonly (readonly PlainPool[])[] {
    if (operator === 'Exists') return [this.#withLabel(key)]
    if (operator === 'In') return Array.from(values, value => this.#withLabel(`${key}=${value}`))
    return [this.all]
  }

  #withLabel(text: string): readonly PlainPool[] {
    this.#byLabel ??= indexByLabel(this.all)
    return this.#byLabel.get(text) ?? []
  }
}

const countOf = (lists: readonly (readonly PlainPool[])[]): number =>
  lists.reduce((count, { length }) => count + length, 0)

function indexByLabel(pools: readonly PlainPool[]): Map<string, PlainPool[]> {
  const index = new Map<string, PlainPool[]>()
  for (const pool of pools)
    for (const [key, value] of Object.entries(pool.labels))
      for (const text of [key, `${key}=${value}`]) {
        const list = index.get(text) ?? []
        list.push(pool)
        index.set(text, list)
      }
  return index
}
