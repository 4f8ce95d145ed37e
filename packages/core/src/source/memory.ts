import {
  emptySnapshot,
  type ParsedResource,
  parseResource,
  type Resource,
  type Snapshot,
} from '@carillon/model'
import { attachedFacts, isResource, keyOf, sameFacts, sameJson } from '@carillon/model/unstable'
import { EventEmitter } from 'eventemitter3'
import { snapshotOf, unread } from './parsed-objects.ts'
import type { Source, SourceEvents } from './source.ts'
import { unpack } from './unpack.ts'

/**
 * A source that holds objects in memory, for embedding and for tests. It accepts plain Kubernetes objects, the typed
 * objects of `@kubernetes/client-node`, whole lists such as a `ServiceList`, and parsed resources. Invalid objects are
 * reported in the snapshot's `problems`.
 */
export class MemorySource implements Source {
  readonly events: EventEmitter<SourceEvents> = new EventEmitter()
  /** Objects that are known to be in the internal form. */
  readonly #resources = new WeakSet<object>()
  /** The resources that the last update parsed, by identity. */
  #parsed = new Map<string, Resource>()
  #snapshot = emptySnapshot

  constructor(objects: readonly object[] | { readonly items: readonly object[] } = []) {
    this.#update(objects)
  }

  async start(): Promise<Snapshot> {
    return this.#snapshot
  }

  current(): Snapshot {
    return this.#snapshot
  }

  /** Replaces all objects; unchanged objects keep their identity, and with it cached results. */
  set(objects: readonly object[] | { readonly items: readonly object[] }): void {
    this.#update(objects)
    this.events.emit('snapshot:changed', this.#snapshot)
  }

  #update(objects: object): void {
    const before = this.#parsed
    this.#parsed = new Map()
    const unpacked = (Array.isArray(objects) ? objects : [objects]).flatMap(object => unpack(object))
    this.#snapshot = snapshotOf(
      unpacked.map(([object]) => this.#parse(object, before)),
      this.#snapshot,
    )
  }

  #parse(object: unknown, before: ReadonlyMap<string, Resource>): ParsedResource {
    if (this.#resources.has(object as object) || isResource(object)) {
      this.#resources.add(object as Resource)
      return { resource: object as Resource, problems: [] }
    }
    // Compared by value, because the caller may have modified the object since the last update.
    const parsed = parseResource(object) ?? unread(object)
    if (!parsed.resource) return parsed
    const key = keyOf(parsed.resource)
    const previous = before.get(key)
    const isSame =
      previous &&
      sameJson(previous, parsed.resource) &&
      sameFacts(attachedFacts(previous), attachedFacts(parsed.resource))
    const resource = isSame ? previous : parsed.resource
    this.#parsed.set(key, resource)
    return { ...parsed, resource }
  }

  /** Closes the source, as `await using` does. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.events.removeAllListeners()
  }
}
