import type { Service } from '@carillon/model'

/** A hash of the entry behind a generated Service. A Service without it is never outdated, and outdates no other version of itself. */
export const entryLabel = 'carillon.io/entry'

/** The address list of a node. */
export interface RevisedList {
  readonly revision: string
  readonly services: readonly Service[]
}

/** False unless both revisions are known. */
export const isNewer = (a: string | undefined, b: string | undefined): boolean =>
  a !== undefined && b !== undefined && BigInt(a) > BigInt(b)

/**
 * The list with the highest revision that any node has shown. A node with an older list stays eligible only for the entries
 * that are unchanged in it. The list is remembered if its node fails, because a deleted address stays deleted.
 */
export class NewestList {
  #newest: RevisedList | undefined
  #lists: ReadonlyMap<string, RevisedList> = new Map()
  #hashes: ReadonlyMap<string, string | undefined> | undefined

  /** @param lists by node */
  update(lists: ReadonlyMap<string, RevisedList>): void {
    const before = this.#newest
    // Revisions start again, as after the restore of a backup.
    if ([...lists].some(([node, { revision }]) => isNewer(this.#lists.get(node)?.revision, revision)))
      this.#newest = undefined
    for (const list of lists.values())
      if (!isNewer(this.#newest?.revision, list.revision)) this.#newest = list
    if (this.#newest?.services !== before?.services) this.#hashes = undefined
    this.#lists = lists
  }

  /** Removes each Service that the newest list has deleted or changed. All `nodes` have the list `services`. */
  current(services: readonly Service[], nodes: Iterable<string>): readonly Service[] {
    const newest = this.#newest
    const lists = [...nodes].flatMap(node => this.#lists.get(node) ?? [])
    if (!newest || lists.length === 0 || lists.some(({ revision }) => !isNewer(newest.revision, revision)))
      return services
    this.#hashes ??= new Map(
      newest.services.map(({ metadata }) => [metadata.name, metadata.labels[entryLabel]]),
    )
    const hashes = this.#hashes
    return services.filter(({ metadata: { name, labels } }) => {
      const hash = labels[entryLabel]
      return hash === undefined || (hashes.has(name) && (hashes.get(name) ?? hash) === hash)
    })
  }
}
