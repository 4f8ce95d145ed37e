/** New values by key. Undefined deletes a key. */
export type MapChanges<Value> = ReadonlyMap<string, Value | undefined>

/** A map that knows the keys in which it differs from an earlier version. */
export interface ChangeTracking {
  /** Undefined if `earlier` is not a recent version of this map. May include keys that have changed back. */
  keysChangedSince(earlier: ReadonlyMap<string, unknown>): ReadonlySet<string> | undefined
}

interface Successor<Value extends NonNullable<unknown>> {
  readonly version: VersionedMap<Value>
  /** The values of the earlier version that `version` has replaced. */
  readonly replaced: MapChanges<Value>
}

/** Small maps are copied after this many changes. */
const minLogSize = 64

/**
 * An immutable map whose next version costs only its changes, and which tells a reader what has changed since the version that the
 * reader saw last.
 *
 * Successive versions share one `Map`, which has the content of the newest. Each older version points to its successor, and has the
 * values that the successor has replaced. A reader that keeps an old version thereby keeps all later changes in memory, so the chain ends
 * with a copy once it has as many changes as the map has entries.
 */
export class VersionedMap<Value extends NonNullable<unknown>>
  implements ReadonlyMap<string, Value>, ChangeTracking
{
  readonly size: number
  readonly #newest: Map<string, Value>
  /** The number of changes since `#newest` was created. */
  readonly #logSize: number
  #next: Successor<Value> | undefined

  private constructor(newest: Map<string, Value>, logSize: number) {
    this.size = newest.size
    this.#newest = newest
    this.#logSize = logSize
  }

  static empty<Value extends NonNullable<unknown>>(): VersionedMap<Value> {
    return new VersionedMap(new Map(), 0)
  }

  /** The version with these changes. This map itself if they change nothing. */
  with(changes: MapChanges<Value>): VersionedMap<Value> {
    const replaced = new Map<string, Value | undefined>()
    for (const [key, value] of changes) {
      const before = this.get(key)
      if (before !== value) replaced.set(key, before)
    }
    if (replaced.size === 0) return this
    const continuesChain = !this.#next && this.#logSize < Math.max(minLogSize, this.size) && this.size > 0
    const content = continuesChain ? this.#newest : new Map(this.#content())
    applyTo(content, changes)
    if (!continuesChain) return new VersionedMap(content, 0)
    const version = new VersionedMap(content, this.#logSize + replaced.size)
    this.#next = { version, replaced }
    return version
  }

  keysChangedSince(earlier: ReadonlyMap<string, unknown>): ReadonlySet<string> | undefined {
    if (!(earlier instanceof VersionedMap)) return undefined
    const keys = new Set<string>()
    for (let next = earlier.#next; next; next = next.version.#next) {
      for (const key of next.replaced.keys()) keys.add(key)
      if (next.version === this) return keys
    }
    return undefined
  }

  get(key: string): Value | undefined {
    for (let next = this.#next; next; next = next.version.#next)
      if (next.replaced.has(key)) return next.replaced.get(key)
    return this.#newest.get(key)
  }

  has(key: string): boolean {
    return this.get(key) !== undefined
  }

  /** The result may be the shared map, so iterators copy it: a later version could change it while they run. */
  #content(): ReadonlyMap<string, Value> {
    if (!this.#next) return this.#newest
    const chain: MapChanges<Value>[] = []
    for (let next: Successor<Value> | undefined = this.#next; next; next = next.version.#next)
      chain.push(next.replaced)
    const content = new Map(this.#newest)
    for (const replaced of chain.reverse()) applyTo(content, replaced)
    return content
  }

  keys(): MapIterator<string> {
    return [...this.#content().keys()].values()
  }

  values(): MapIterator<Value> {
    return [...this.#content().values()].values()
  }

  entries(): MapIterator<[string, Value]> {
    return [...this.#content()].values()
  }

  [Symbol.iterator](): MapIterator<[string, Value]> {
    return this.entries()
  }

  forEach(visit: (value: Value, key: string, map: ReadonlyMap<string, Value>) => void): void {
    for (const [key, value] of this) visit(value, key, this)
  }
}

function applyTo<Value>(map: Map<string, Value>, changes: MapChanges<Value>): void {
  for (const [key, value] of changes) {
    if (value === undefined) map.delete(key)
    else map.set(key, value)
  }
}

/**
 * The keys whose values may differ between two immutable maps. Versions of a `VersionedMap` cost only their changes, and other maps are
 * compared by identity.
 */
export function changedKeys<Value>(
  before: ReadonlyMap<string, Value> | undefined,
  after: ReadonlyMap<string, Value> & Partial<ChangeTracking>,
): ReadonlySet<string> {
  if (before === after) return new Set()
  if (!before) return new Set(after.keys())
  const tracked = after.keysChangedSince?.(before)
  if (tracked) return tracked
  const keys = new Set<string>()
  for (const key of after.keys()) if (before.get(key) !== after.get(key)) keys.add(key)
  for (const key of before.keys()) if (!after.has(key)) keys.add(key)
  return keys
}
