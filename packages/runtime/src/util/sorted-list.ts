import { compareText } from './compare-text.ts'
import { lowerBound } from './lower-bound.ts'

interface Edit<Item> {
  readonly key: string
  readonly at: number
  readonly before: Item | undefined
  readonly after: Item | undefined
}

/** The index of a key in a list that is sorted by key, or else the index at which it belongs. */
export const sortedIndexOf = <Item>(
  list: readonly Item[],
  keyOf: (item: Item) => string,
  key: string,
): number => lowerBound(list.length, i => keyOf(list[i] as Item) < key)

/**
 * Updates some items of an immutable list that is sorted by key. Returns `list` itself if no item changes.
 *
 * @param keys distinct keys
 * @param itemOf returns the item for a key, or undefined if the list should have none
 */
export function withItems<Item extends object>(
  list: readonly Item[],
  keyOf: (item: Item) => string,
  keys: Iterable<string>,
  itemOf: (key: string, before: Item | undefined) => Item | undefined,
): readonly Item[] {
  const edits: Edit<Item>[] = []
  for (const key of keys) {
    const at = sortedIndexOf(list, keyOf, key)
    const found = list[at]
    const before = found && keyOf(found) === key ? found : undefined
    const after = itemOf(key, before)
    if (after !== before) edits.push({ key, at, before, after })
  }
  if (edits.length === 0) return list
  edits.sort((a, b) => a.at - b.at || compareText(a.key, b.key))
  const merged: Item[] = []
  let next = 0
  for (const { at, before, after } of edits) {
    while (next < at) merged.push(list[next++] as Item)
    if (before) next++
    if (after) merged.push(after)
  }
  // Unlike `push`, `concat` allocates no spare capacity.
  return merged.concat(list.slice(next))
}
