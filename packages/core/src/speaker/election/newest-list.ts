import type { VipSpec, VipSpecs } from '@carillon/model/unstable'

/** The address list of a node. */
export interface RevisedList {
  readonly revision: string
  readonly specs: VipSpecs
}

/** False unless both revisions are known. */
export const isNewer = (a: string | undefined, b: string | undefined): boolean =>
  a !== undefined && b !== undefined && BigInt(a) > BigInt(b)

/** An address without a hash of its entry is never outdated, and outdates no other version of itself. */
function isOutdated({ id, entryHash }: VipSpec, newest: VipSpecs): boolean {
  if (entryHash === undefined) return false
  const newer = newest.get(id)
  return !newer || (newer.entryHash ?? entryHash) !== entryHash
}

/**
 * The list with the highest revision that any node has shown. A node with an older list stays eligible only for the entries
 * that are unchanged in it. The list is remembered if its node fails, because a deleted address stays deleted.
 */
export class NewestList {
  #newest: RevisedList | undefined
  #lists: ReadonlyMap<string, RevisedList> = new Map()
  /** The results of `current` for the newest list. */
  #filtered = new WeakMap<VipSpecs, VipSpecs>()

  /** @param lists by node */
  update(lists: ReadonlyMap<string, RevisedList>): void {
    const before = this.#newest
    // Revisions start again, as after the restore of a backup.
    if ([...lists].some(([node, { revision }]) => isNewer(this.#lists.get(node)?.revision, revision)))
      this.#newest = undefined
    for (const list of lists.values())
      if (!isNewer(this.#newest?.revision, list.revision)) this.#newest = list
    if (this.#newest?.specs !== before?.specs) this.#filtered = new WeakMap()
    this.#lists = lists
  }

  /** Removes each address that the newest list has deleted or changed. All `nodes` have the list `specs`. */
  current(specs: VipSpecs, nodes: Iterable<string>): VipSpecs {
    const newest = this.#newest
    const lists = [...nodes].flatMap(node => this.#lists.get(node) ?? [])
    if (!newest || lists.length === 0 || lists.some(({ revision }) => !isNewer(newest.revision, revision)))
      return specs
    const filtered =
      this.#filtered.get(specs) ?? new Map([...specs].filter(([, spec]) => !isOutdated(spec, newest.specs)))
    this.#filtered.set(specs, filtered)
    return filtered
  }
}
