import type { VipSpec, VipSpecs } from '@carillon/model/unstable'

/** The address list of a node. */
export interface RevisedList {
  readonly revision: string
  readonly specs: VipSpecs
}

/** The list of this node, while a newer list has deleted or changed some of its addresses. */
export interface OutdatedList {
  readonly specs: VipSpecs
  /** Those of `specs` that are unchanged in the newer list. */
  readonly current: VipSpecs
  readonly newestRevision: string | undefined
}

/** For how long a list still counts after its last node has failed or left. */
export const orphanedListMs = 10_000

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
 * that are unchanged in it.
 *
 * If its last node fails, the list counts for `orphanedListMs`, so that a deleted address stays deleted while the other nodes catch up.
 * They may never do so, because revisions fall when a backup is restored.
 */
export class NewestList {
  #newest: RevisedList | undefined
  /** Set while no member has `#newest` or a later revision. */
  #expiresAt: number | undefined
  /** The last revision of each node, also while the node restarts. */
  readonly #revisions = new Map<string, string>()
  /** The revisions of the nodes that were absent when revisions fell. Such a node may return before it has read the restored list. */
  readonly #obsolete = new Map<string, string>()
  #lists: ReadonlyMap<string, RevisedList> = new Map()
  /** The results of `current` for the newest list. */
  #filtered = new WeakMap<VipSpecs, VipSpecs>()

  get revision(): string | undefined {
    return this.#newest?.revision
  }

  /**
   * Returns the time at which the result expires, if it does.
   *
   * @param lists by node
   */
  update(lists: ReadonlyMap<string, RevisedList>, now: number): number | undefined {
    const before = this.#newest
    if (this.#expiresAt !== undefined && now >= this.#expiresAt) this.#newest = undefined
    // Revisions start again, as after the restore of a backup.
    if ([...lists].some(([node, { revision }]) => isNewer(this.#revisions.get(node), revision)))
      this.#restart(lists)
    if (!this.#newest) this.#revisions.clear()
    for (const [node, list] of lists) {
      if (this.#obsolete.get(node) === list.revision) continue
      this.#obsolete.delete(node)
      this.#revisions.set(node, list.revision)
      if (!isNewer(this.#newest?.revision, list.revision)) this.#newest = list
    }
    if (this.#newest?.specs !== before?.specs) this.#filtered = new WeakMap()
    this.#lists = lists
    const isOrphaned = this.#newest !== undefined && ![...lists.values()].includes(this.#newest)
    this.#expiresAt = isOrphaned ? (this.#expiresAt ?? now + orphanedListMs) : undefined
    return this.#expiresAt
  }

  #restart(lists: ReadonlyMap<string, RevisedList>): void {
    this.#newest = undefined
    for (const [node, revision] of this.#revisions) if (!lists.has(node)) this.#obsolete.set(node, revision)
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
