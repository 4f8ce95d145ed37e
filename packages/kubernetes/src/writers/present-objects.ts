import { sameJson } from '@carillon/model/unstable'
import { isKubeObject, type KubeObject, type WatchEvent } from '../client/object.ts'
import type { Store } from '../source/informer.ts'
import { asNewAs } from './resource-version.ts'

/** The cached state of an existing object. */
export interface Present {
  readonly version: string
}

/** A cache of the objects that a writer manages, by name. The writer's own writes are applied immediately, ahead of the watch. */
export class PresentObjects<Kept extends Present> implements Store {
  readonly #reduce: (object: KubeObject) => Kept
  readonly #changed: (names: Iterable<string>) => void
  #objects = new Map<string, Kept>()
  #staged = new Map<string, Kept>()
  /** During a list, the names of the objects that were written meanwhile. */
  #written: Set<string> | undefined

  /** @param changed called with the names of objects whose change did not come from this writer */
  constructor(reduce: (object: KubeObject) => Kept, changed: (names: Iterable<string>) => void) {
    this.#reduce = reduce
    this.#changed = changed
  }

  get size(): number {
    return this.#objects.size
  }

  names(): Iterable<string> {
    return this.#objects.keys()
  }

  get(name: string): Kept | undefined {
    return this.#objects.get(name)
  }

  put(object: KubeObject): Kept {
    const kept = this.#reduce(object)
    const name = nameOf(object)
    this.#objects.set(name, kept)
    this.#written?.add(name)
    return kept
  }

  delete(name: string): void {
    this.#objects.delete(name)
  }

  begin(): void {
    this.#staged = new Map()
    this.#written = new Set()
  }

  stage(objects: readonly unknown[]): void {
    for (const object of objects)
      if (isKubeObject(object)) this.#staged.set(nameOf(object), this.#reduce(object))
  }

  commit(resourceVersion: string): number {
    const [before, listed] = [this.#objects, this.#staged]
    // Only objects written during the list can be newer than the list. Other versions are not compared,
    // because a cluster that was restored from a backup reuses older versions.
    for (const name of this.#written ?? []) {
      const present = before.get(name)
      if (present && !asNewAs(listed.get(name)?.version ?? resourceVersion, present.version))
        listed.set(name, present)
    }
    this.#objects = listed
    this.#staged = new Map()
    this.#written = undefined
    const changed = [...new Set([...before.keys(), ...listed.keys()])].filter(
      name => !sameJson(before.get(name), listed.get(name)),
    )
    this.#changed(changed)
    return changed.length
  }

  apply(events: readonly WatchEvent[]): number {
    const changed: string[] = []
    for (const { type, object } of events) {
      if (type === 'BOOKMARK' || !isKubeObject(object)) continue
      const name = nameOf(object)
      const known = this.#objects.get(name)
      if (known && asNewAs(known.version, object.metadata.resourceVersion ?? '')) continue
      if (type === 'DELETED') this.#objects.delete(name)
      else this.put(object)
      changed.push(name)
    }
    if (changed.length > 0) this.#changed(changed)
    return changed.length
  }
}

const nameOf = ({ metadata: { name = '' } }: KubeObject): string => name
