import { hashOf, isRecord } from '@carillon/runtime/unstable'
import { type InformerLike, revisionOf } from './informer-follower.ts'
import { encodeInformers, type InformerRevision } from './list-revision.ts'

/** A program may call `setAddresses` this many revisions late. */
const maxRevisions = 1000

/** All subscriptions of this process, and the subscription whose `onList` is running. */
const subscriptions = new Set<InformerRevisions>()
let delivering: InformerRevisions | undefined

/**
 * Records the revision of each informer of one `followInformer` subscription.
 *
 * Programs pass only the highest resource version on to `setAddresses`, and may parse or log it, so it has to be a plain decimal
 * string. The speaker looks the other revisions up by that value, with `informersOf`.
 */
export class InformerRevisions implements Disposable {
  readonly #informers: readonly InformerLike<unknown>[]
  readonly #latest = new Map<InformerLike<unknown>, InformerRevision>()
  /** The encoded revisions by their highest version, oldest first. */
  readonly #delivered = new Map<string, string>()

  constructor(informers: readonly InformerLike<unknown>[]) {
    this.#informers = informers
    subscriptions.add(this)
  }

  /** Calls `onList` with the objects of all informers, and their highest resource version. */
  deliver(
    onList: (lists: readonly unknown[], list: { readonly revision: string | undefined }) => void,
  ): unknown {
    // The revision must belong to the objects, so both are read now, also from the informers whose own call is pending.
    const lists = this.#informers.map(informer => this.#read(informer))
    const revision = this.#record()

    delivering = this
    try {
      return onList(lists, { revision })
    } finally {
      delivering = undefined
    }
  }

  /** The encoded revisions of the last list that had this revision. */
  find(revision: string): string | undefined {
    return this.#delivered.get(revision)
  }

  #read(informer: InformerLike<unknown>): readonly unknown[] {
    const objects = informer.list()
    const revision = revisionOf(informer)
    // After its watch has expired, an informer has no version until it has listed again. Its objects keep their last version.
    if (revision === undefined) return objects

    const version = BigInt(revision)
    if (version !== this.#latest.get(informer)?.version)
      this.#latest.set(informer, { version, hash: hashOfObjects(objects, revision) })
    return objects
  }

  /** Returns undefined if any version is unknown, because the highest would not grow with each change. */
  #record(): string | undefined {
    const informers = this.#informers.flatMap(informer => this.#latest.get(informer) ?? [])
    if (informers.length < this.#informers.length) return undefined

    const highest = informers.reduce((a, b) => (b.version > a.version ? b : a))
    const revision = String(highest.version)
    if (informers.length > 1) this.#delivered.set(revision, encodeInformers(informers))

    const [oldest] = this.#delivered.keys()
    if (oldest !== undefined && this.#delivered.size > maxRevisions) this.#delivered.delete(oldest)
    return revision
  }

  [Symbol.dispose](): void {
    subscriptions.delete(this)
  }
}

/** Returns `NodeMetadata.informers` for a revision that `followInformer` has passed in this process, or else undefined. */
export function informersOf(revision: string | undefined): string | undefined {
  if (revision === undefined) return undefined
  const current = delivering?.find(revision)
  if (current !== undefined) return current

  // The program has deferred its call, so the revision may come from any subscription. An ambiguous one counts as a plain number.
  const found = new Set([...subscriptions].flatMap(subscription => subscription.find(revision) ?? []))
  if (found.size > 1) return undefined
  return [...found][0]
}

/** A sum, because the order of the objects differs between nodes. */
function hashOfObjects(objects: readonly unknown[], revision: string): number {
  let sum = 0
  for (const object of objects) sum = (sum + hashOf(versionOf(object) ?? revision)) >>> 0
  return sum
}

/** A text that changes with the object: its resource version, or else its content. */
function versionOf(object: unknown): string | undefined {
  const version = isRecord(object) && isRecord(object.metadata) && object.metadata.resourceVersion
  if (typeof version === 'string') return version

  try {
    return JSON.stringify(object)
  } catch {
    // A custom informer may hold any value, such as a circular one.
    return undefined
  }
}
