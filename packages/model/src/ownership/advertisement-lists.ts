import { changedKeys, withItems } from '@carillon/runtime/unstable'
import type { Advertisement } from '../announcer.ts'

const addressOf = ({ address }: Advertisement): string => address

interface Derived<Entry> {
  readonly source: ReadonlyMap<string, unknown>
  readonly dependency: unknown
  readonly list: readonly Entry[]
}

/**
 * The sorted advertisement lists by node, which successive plans share. A list is updated on demand, for the addresses that have changed
 * since it was last read. Unchanged lists and entries keep their identity.
 */
export class AdvertisementLists<Entry extends Advertisement> {
  readonly #byNode = new Map<string, Derived<Entry>>()

  /**
   * @param source a plan's addresses or prefixes
   * @param dependency a further input of `entryOf`. All entries are computed again when it changes.
   */
  of<Planned>(
    node: string,
    source: ReadonlyMap<string, Planned>,
    dependency: unknown,
    entryOf: (planned: Planned, before: Entry | undefined) => Entry | undefined,
  ): readonly Entry[] {
    const last = this.#byNode.get(node)
    const changed = changedKeys<unknown>(last?.source, source)
    const stale = last?.dependency === dependency ? changed : new Set([...changed, ...source.keys()])
    const list = withItems(last?.list ?? [], addressOf, stale, (address, before) => {
      const planned = source.get(address)
      return planned === undefined ? undefined : entryOf(planned, before)
    })
    this.#byNode.set(node, { source, dependency, list })
    return list
  }

  /** Forgets the list of a node that no longer exists. */
  forget(node: string): void {
    this.#byNode.delete(node)
  }
}
