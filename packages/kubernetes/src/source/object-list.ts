import { sameJson } from '@carillon/model/unstable'
import { compareText } from '@carillon/runtime/unstable'
import { isKubeObject, type KubeObject, type WatchEvent } from '../client/object.ts'
import type { Store } from './informer.ts'

/** Reduces an object to the fields that are needed; undefined drops the object (client-go: TransformFunc). */
export type ObjectTransform = (object: KubeObject) => KubeObject | undefined

/** `namespace/name`, or the name of a cluster-scoped object. */
const keyOf = ({ metadata: { namespace = '', name = '' } }: KubeObject): string =>
  namespace === '' ? name : `${namespace}/${name}`

const byKey = (a: readonly [string, unknown], b: readonly [string, unknown]): number =>
  compareText(a[0], b[0])

/** The objects of one kind as the API server has them, or as a transform leaves them. Unchanged objects keep their identity. */
export class ObjectList implements Store {
  readonly #transform: ObjectTransform
  #objects = new Map<string, KubeObject>()
  #staged = new Map<string, KubeObject>()
  #items: readonly KubeObject[] | undefined

  constructor(transform: ObjectTransform = object => object) {
    this.#transform = transform
  }

  get size(): number {
    return this.#objects.size
  }

  /** Sorted by namespace and name; the same array while nothing has changed. */
  items(): readonly KubeObject[] {
    this.#items ??= [...this.#objects].sort(byKey).map(([, object]) => object)
    return this.#items
  }

  begin(): void {
    this.#staged = new Map()
  }

  stage(objects: readonly unknown[]): void {
    for (const object of objects) {
      const kept = isKubeObject(object) ? this.#transform(object) : undefined
      if (kept) this.#staged.set(keyOf(object as KubeObject), kept)
    }
  }

  commit(): number {
    let changed = 0
    for (const key of this.#objects.keys()) if (!this.#staged.has(key) && this.#remove(key)) changed++
    for (const [key, object] of this.#staged) if (this.#put(key, object)) changed++
    this.#staged = new Map()
    return changed
  }

  apply(events: readonly WatchEvent[]): number {
    let changed = 0
    for (const { type, object } of events) {
      if (type === 'BOOKMARK' || !isKubeObject(object)) continue
      const key = keyOf(object)
      const kept = type === 'DELETED' ? undefined : this.#transform(object)
      if (kept ? this.#put(key, kept) : this.#remove(key)) changed++
    }
    return changed
  }

  #put(key: string, object: KubeObject): boolean {
    const known = this.#objects.get(key)
    // Equal versions are not enough: a restored etcd reuses them.
    if (known !== undefined && sameJson(known, object)) return false
    this.#objects.set(key, object)
    this.#items = undefined
    return true
  }

  #remove(key: string): boolean {
    if (!this.#objects.delete(key)) return false
    this.#items = undefined
    return true
  }
}
