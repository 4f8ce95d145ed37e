import type { Problem, Resource } from '@carillon/model'
import { readResource, sameJson, withLastValidValues } from '@carillon/model/unstable'
import { compareText, sameList } from '@carillon/runtime/unstable'
import type { WatchEvent } from '../client/object.ts'
import { apiVersionOf } from '../client/resource-type.ts'
import { isFields } from '../fields.ts'
import type { Store } from './informer.ts'
import type { KubernetesSourceOptions } from './kubernetes-source-options.ts'
import { RestoreDetector } from './restore-detector.ts'
import { Transformer } from './transform.ts'
import type { WatchedKind } from './watched-kind.ts'

/** An object's last valid version, if any, and the problems of its current version. */
interface Entry {
  readonly resource: Resource | undefined
  readonly problems: readonly Problem[]
  readonly version: string
}

const noProblems: readonly Problem[] = []

/** `namespace/name`, or the name of a cluster-scoped object. */
const keyOf = ({ namespace, name }: { readonly namespace?: string; readonly name: string }): string =>
  namespace === undefined || namespace === '' ? name : `${namespace}/${name}`

function identify(object: unknown): { readonly key: string; readonly version: string } | undefined {
  if (!isFields(object) || !isFields(object.metadata)) return undefined
  const { name, namespace, resourceVersion } = object.metadata
  if (typeof name !== 'string' || name === '') return undefined
  const key = keyOf({ name, ...(typeof namespace === 'string' && { namespace }) })
  return { key, version: typeof resourceVersion === 'string' ? resourceVersion : '' }
}

/**
 * The parsed objects of one kind, sorted by name. An object keeps its identity while its parsed content is
 * unchanged, and so does the list while all its objects do. There may be thousands of objects, so they are
 * kept in a sorted array: a map would take as much memory as their content.
 */
export class ObjectStore implements Store {
  readonly #kind: WatchedKind
  readonly #transformer: Transformer
  #items: readonly Resource[] = []
  /** The objects with problems, by key. `#items` may hold an earlier, valid version of them. */
  readonly #invalid = new Map<string, Entry>()
  /** Only tracked with `detail: 'full'`. */
  readonly #versionOf: WeakMap<Resource, string> | undefined
  #problems: readonly Problem[] = noProblems
  #staged = new Map<string, Entry>()
  readonly #history = new RestoreDetector()
  readonly #onRestored: () => void

  /** @param onRestored called when a list shows that etcd was restored from a backup */
  constructor(
    kind: WatchedKind,
    detail: KubernetesSourceOptions['detail'] = 'full',
    onRestored = (): void => {},
  ) {
    this.#onRestored = onRestored
    this.#kind = kind
    this.#transformer = new Transformer(detail)
    this.#versionOf = detail === 'full' ? new WeakMap() : undefined
  }

  get size(): number {
    return this.#items.length + [...this.#invalid.values()].filter(({ resource }) => !resource).length
  }

  /** Starts a list, which comes in pages. Nothing changes until it is committed. */
  begin(): void {
    this.#staged = new Map()
  }

  /** Adds a page of the list. */
  stage(objects: readonly unknown[]): void {
    for (const object of objects) {
      const id = identify(object)
      if (!id) continue
      const known = this.#staged.get(id.key) ?? this.#entry(id.key)
      const entry = this.#read(object, id.version, known)
      const isChanged = known?.version !== id.version || known.resource !== entry.resource
      if (this.#versionOf && entry.resource && isChanged) this.#history.listedChange(id.version)
      this.#staged.set(id.key, entry)
    }
  }

  /** Replaces the contents by the staged list. Returns how many objects changed. */
  commit(resourceVersion = ''): number {
    if (this.#history.commit(resourceVersion)) this.#onRestored()
    const staged = this.#staged
    this.#staged = new Map()
    const deleted = this.#keys().filter(key => !staged.has(key))
    return this.#change(new Map([...deleted.map(key => [key, undefined] as const), ...staged]))
  }

  /** Applies events of a watch. Returns how many objects changed. */
  apply(events: readonly WatchEvent[]): number {
    const changes = new Map<string, Entry | undefined>()
    for (const { type, object, resourceVersion } of events) {
      this.#history.advance(resourceVersion)
      if (type === 'BOOKMARK') continue
      const id = identify(object)
      if (!id) continue
      const known = changes.has(id.key) ? changes.get(id.key) : this.#entry(id.key)
      changes.set(id.key, type === 'DELETED' ? undefined : this.#read(object, id.version, known))
    }
    return this.#change(changes)
  }

  /** The newest resource version with this content; undefined for an object from another store. */
  versionOf(resource: Resource): string | undefined {
    return this.#versionOf?.get(resource)
  }

  /** Sorted by namespace and name. */
  items(): readonly Resource[] {
    return this.#items
  }

  /** The parse problems of all objects. */
  problems(): readonly Problem[] {
    return this.#problems
  }

  #keys(): readonly string[] {
    const keys = this.#items.map(({ metadata }) => keyOf(metadata))
    for (const [key, { resource }] of this.#invalid) if (!resource) keys.push(key)
    return keys
  }

  /** Binary search: the index of an item, or its insertion point. */
  #find(key: string): { readonly at: number; readonly exists: boolean } {
    let [from, to] = [0, this.#items.length]
    while (from < to) {
      const middle = (from + to) >>> 1
      const other = keyOf((this.#items[middle] as Resource).metadata)
      if (other === key) return { at: middle, exists: true }
      if (other < key) from = middle + 1
      else to = middle
    }
    return { at: from, exists: false }
  }

  #entry(key: string): Entry | undefined {
    const invalid = this.#invalid.get(key)
    if (invalid) return invalid
    const { at, exists } = this.#find(key)
    if (!exists) return undefined
    const resource = this.#items[at] as Resource
    return { resource, problems: noProblems, version: this.versionOf(resource) ?? '' }
  }

  /** Applies these entries; undefined deletes an object. Returns how many objects changed. */
  #change(changes: ReadonlyMap<string, Entry | undefined>): number {
    let changed = 0
    const moved: (readonly [key: string, entry: Entry | undefined])[] = []
    for (const [key, entry] of changes) {
      const before = this.#entry(key)
      const isSame = before?.resource === entry?.resource && before?.problems === entry?.problems
      if (!isSame || (before === undefined) !== (entry === undefined)) changed++
      if (entry && entry.problems.length > 0) this.#invalid.set(key, entry)
      else this.#invalid.delete(key)
      if (before?.resource !== entry?.resource) moved.push([key, entry])
    }
    if (moved.length > 0) this.#place(moved)
    if (changed > 0) this.#listProblems()
    return changed
  }

  /** Merges the entries into a new sorted array, because published arrays are immutable. */
  #place(entries: (readonly [key: string, entry: Entry | undefined])[]): void {
    const items: Resource[] = []
    let next = 0
    for (const [key, entry] of entries.sort(([a], [b]) => compareText(a, b))) {
      const { at, exists } = this.#find(key)
      while (next < at) items.push(this.#items[next++] as Resource)
      if (exists) next++
      if (entry?.resource) items.push(entry.resource)
    }
    // Unlike `push`, `concat` allocates no spare capacity.
    this.#items = items.concat(this.#items.slice(next))
  }

  #listProblems(): void {
    const invalid = [...this.#invalid].sort(([a], [b]) => compareText(a, b))
    const problems = invalid.flatMap(([, entry]) => entry.problems)
    if (!sameList(problems, this.#problems)) this.#problems = problems.length === 0 ? noProblems : problems
  }

  /** Parses an object, reusing the unchanged parts of its `known` entry. Versions prove nothing: a restored etcd reuses them. */
  #read(object: unknown, version: string, known: Entry | undefined): Entry {
    const { type, own } = this.#kind
    const parsed = readResource({ ...(object as object), apiVersion: apiVersionOf(type), kind: type.kind })
    const kept = parsed?.resource && withLastValidValues(parsed.resource, known?.resource, false)
    const read = kept && this.#transformer.transform(kept.resource)
    // An object of a built-in kind that cannot be parsed must not invalidate the configuration.
    const ofParser =
      (own && type.group !== '' ? parsed?.problems : asWarnings(parsed?.problems)) ?? noProblems
    const found = kept?.problems.length ? [...ofParser, ...kept.problems] : ofParser
    const problems = known && sameJson(found, known.problems) ? known.problems : found
    // An object that can no longer be parsed keeps its last valid version.
    const resource = read && !sameJson(read, known?.resource) ? read : known?.resource
    if (resource) this.#versionOf?.set(resource, version)
    return { resource, problems: problems.length === 0 ? noProblems : problems, version }
  }
}

function asWarnings(problems: readonly Problem[] = noProblems): readonly Problem[] {
  return problems.map(problem => ({ ...problem, severity: 'warning' as const }))
}
