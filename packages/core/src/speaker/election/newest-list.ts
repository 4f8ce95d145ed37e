import type { VipSpec, VipSpecs } from '@carillon/model/unstable'
import { hasFallen, isBehind, isNewer, type ListRevision } from '../../source/list-revision.ts'
import { InformerLag, type PublishedRevision } from './informer-lag.ts'

/** The address list of a node. */
export interface RevisedList extends PublishedRevision {
  readonly specs: VipSpecs
  /** Before this time, the list outdates no other list; see `JoiningNodes`. */
  readonly countsFrom?: number
}

/** The list of this node, while a newer list has deleted or changed some of its addresses. */
export interface OutdatedList {
  readonly specs: VipSpecs
  /** Those of `specs` that are unchanged in the newer list. */
  readonly current: VipSpecs
  readonly newestRevision: ListRevision | undefined
}

/** For how long a list still counts after its last node has failed or left. */
export const orphanedListMs = 10_000

/** Stands for the node of a list that no member has any more. */
const noNode = ''

/** An address without a hash of its entry is never outdated, and outdates no other version of itself. */
function isOutdated({ id, entryHash }: VipSpec, newest: VipSpecs): boolean {
  if (entryHash === undefined) return false
  const newer = newest.get(id)
  return !newer || (newer.entryHash ?? entryHash) !== entryHash
}

/**
 * The list with the highest revision that any node has shown. A node with an older list stays eligible only for the entries
 * that are unchanged in it. Among lists from several informers, `InformerLag` selects the newest.
 *
 * If its last node fails, the list counts for `orphanedListMs`, so that a deleted address stays deleted while the other nodes catch up.
 * They may never do so, because revisions fall when a backup is restored.
 */
export class NewestList {
  #newest: RevisedList | undefined
  /** Set while no member has `#newest` or a later revision. */
  #expiresAt: number | undefined
  /** The last revision of each node, also while the node restarts. */
  readonly #revisions = new Map<string, ListRevision>()
  /** The revisions of the nodes that were absent when revisions fell. Such a node may return before it has read the restored list. */
  readonly #obsolete = new Map<string, string>()
  readonly #lag = new InformerLag()
  #lists: ReadonlyMap<string, RevisedList> = new Map()
  #own = ''
  /** The results of `current` for the newest list. */
  #filtered = new WeakMap<VipSpecs, VipSpecs>()

  get revision(): PublishedRevision | undefined {
    return this.#newest
  }

  /**
   * Returns the time at which the result expires, if it does.
   *
   * @param lists by node
   * @param tolerated see `InformerLag.newest`
   * @param own the hash of this node's election config
   */
  update(
    lists: ReadonlyMap<string, RevisedList>,
    tolerated: ReadonlyMap<string, PublishedRevision>,
    own: string,
    now: number,
  ): number | undefined {
    const before = this.#newest
    if (this.#expiresAt !== undefined && now >= this.#expiresAt) this.#newest = undefined
    // Revisions start again, as after the restore of a backup.
    if ([...lists].some(([node, list]) => hasFallen(this.#revisions.get(node) ?? list, list)))
      this.#restart(lists)
    if (!this.#newest) this.#revisions.clear()

    const candidates = new Map(
      [...lists].filter(([node, { revision }]) => this.#obsolete.get(node) !== revision),
    )
    for (const [node, { revision, informers }] of candidates) {
      this.#obsolete.delete(node)
      this.#revisions.set(node, { revision, informers })
    }

    const waiting = [...candidates].filter(([, { countsFrom = now }]) => countsFrom > now)
    for (const [node] of waiting) candidates.delete(node)

    this.#newest = this.#select(candidates, tolerated, now)
    if (this.#newest?.specs !== before?.specs) this.#filtered = new WeakMap()
    this.#lists = lists
    this.#own = own

    const isOrphaned = this.#newest !== undefined && ![...lists.values()].includes(this.#newest)
    this.#expiresAt = isOrphaned ? (this.#expiresAt ?? now + orphanedListMs) : undefined
    const starts = waiting.flatMap(([, { countsFrom }]) => countsFrom ?? [])
    const next = Math.min(this.#expiresAt ?? Infinity, ...starts, ...this.#lag.deadlines(now))
    return next === Infinity ? undefined : next
  }

  /** Returns the newest among the candidates and the list that was the newest before. */
  #select(
    candidates: ReadonlyMap<string, RevisedList>,
    tolerated: ReadonlyMap<string, PublishedRevision>,
    now: number,
  ): RevisedList | undefined {
    const previous = this.#newest
    const lists = [...candidates.values()]
    if (!lists.some(({ informers }) => informers)) {
      this.#lag.clear()
      return lists.reduce(
        (newest, list) => (isNewer(newest?.revision, list.revision) ? newest : list),
        previous,
      )
    }

    // A list that this node had is replaced by its next list, even if a peer with the same list was ahead in an informer.
    if (!previous || previous.knows === this.#own) return this.#lag.newest(candidates, tolerated, now)

    const isReached = lists.some(list => list.knows === previous.knows || !isBehind(list, previous))
    if (isReached) return this.#lag.newest(candidates, tolerated, now)
    return this.#lag.newest(new Map(candidates).set(noNode, previous), tolerated, now)
  }

  #restart(lists: ReadonlyMap<string, RevisedList>): void {
    this.#newest = undefined
    this.#lag.clear()
    for (const [node, { revision }] of this.#revisions)
      if (!lists.has(node)) this.#obsolete.set(node, revision)
  }

  /** Removes each address that the newest list has deleted or changed. All `nodes` have the list `specs`. */
  current(specs: VipSpecs, nodes: Iterable<string>): VipSpecs {
    const newest = this.#newest
    const lists = [...nodes].flatMap(node => this.#lists.get(node) ?? [])
    if (!newest || lists.length === 0) return specs
    if (lists.some(list => list.knows === newest.knows || !isBehind(list, newest))) return specs

    const filtered =
      this.#filtered.get(specs) ?? new Map([...specs].filter(([, spec]) => !isOutdated(spec, newest.specs)))
    this.#filtered.set(specs, filtered)
    return filtered
  }
}
