import { sameJson } from '@carillon/model/unstable'
import { CarillonError } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import type { Client } from '../client/client.ts'
import type { KubeMeta, KubeObject, OwnerReference } from '../client/object.ts'
import type { ResourceType } from '../client/resource-type.ts'
import { Informer } from '../source/informer.ts'
import { reflectorDefaults } from '../source/reflector-state.ts'
import { type Present, PresentObjects } from './present-objects.ts'
import { StatusPatcher } from './status-patcher.ts'
import { type Task, WriteQueue, type WriterOptions } from './write-queue.ts'
import { Writer } from './writer.ts'

type Labels = Readonly<Record<string, string>>

/** An object that exists only to carry a status. */
export interface StatusObject {
  readonly labels: Labels
  /** The desired status, or a function that computes it from the current status, which is undefined at first. */
  readonly status: object | ((present: unknown) => object)
}

/** Options of a writer of status objects. */
export interface StatusObjectsOptions extends WriterOptions {
  readonly client: Client
  readonly namespace: string
  /** Owner of the status objects, usually the Pod. */
  readonly owner?: OwnerReference
  /**
   * Poll interval if the account may not watch the objects, in milliseconds, plus up to 50 % jitter.
   * @default 45000
   */
  readonly resyncMs?: number
}

interface KindOptions {
  readonly type: ResourceType
  readonly name: string
  /** Selects the objects of this writer. */
  readonly labelSelector?: string
  readonly fieldSelector?: string
  /** Whether Carillon created a selected object. Other objects are never deleted. @default all are */
  readonly isOwn?: (name: string, labels: Labels) => boolean
  readonly intervalMs?: number
}

/** The fields of an object that are compared with the desired state. */
interface Content {
  readonly labels: Labels
  readonly owners: readonly OwnerReference[]
  readonly status: unknown
}

/**
 * An object as last read or written. If it matches the desired object, `as` refers to that object, so that
 * thousands are not stored twice.
 */
interface PresentObject extends Present {
  readonly uid: string | undefined
  readonly content: { readonly as: StatusObject } | Content
}

const wantedStatus = ({ status }: StatusObject, present: unknown): object =>
  typeof status === 'function' ? status(present) : status

/** Chosen so that, with 25 % jitter, external changes are repaired within a minute. */
export const defaultResyncMs = 45_000

/**
 * Delay before external changes are repaired, in milliseconds. By then the responses to this writer's own
 * writes, which the watch may overtake, have arrived.
 */
const repairMs = 1000

/** Queue key for listing the objects; no object can have this name. */
const listKey = '*'

type DesiredState =
  | { readonly do: 'list' }
  | { readonly do: 'write'; readonly object: StatusObject }
  | { readonly do: 'delete' }

/** Errors that mean that the object is not in the known state. */
const changedByOthers: ReadonlySet<string> = new Set(['API_EXISTS', 'API_CONFLICT', 'API_NOT_FOUND'])

const listDesire: DesiredState = { do: 'list' }
const deleteDesire: DesiredState = { do: 'delete' }

/**
 * Reconciles a set of status objects. Lists them before the first write, watches them from then on, and
 * writes only differences.
 */
export class StatusObjects extends Writer {
  readonly #options: StatusObjectsOptions
  readonly #owners: readonly OwnerReference[]
  readonly #kind: KindOptions
  readonly #queue: WriteQueue<DesiredState>
  readonly #patcher: StatusPatcher
  readonly #present: PresentObjects<PresentObject>
  #desired = new Map<string, StatusObject>()
  /** Undefined until the existing objects have been listed. */
  #informer: Informer | undefined
  /** At the last list, no object existed and none was desired. */
  #hadNone = false
  /** Objects that may have been changed externally. */
  readonly #touched = new Set<string>()
  #cancelRepair: (() => void) | undefined

  constructor(options: StatusObjectsOptions, kind: KindOptions) {
    const queue = new WriteQueue<DesiredState>({
      ...options,
      name: kind.name,
      concurrency: 4,
      ...(kind.intervalMs === undefined ? {} : { intervalMs: kind.intervalMs }),
      write: task => this.#perform(task),
    })
    super(queue)
    this.#queue = queue
    this.#options = options
    this.#owners = options.owner ? [options.owner] : []
    this.#kind = kind
    this.#patcher = new StatusPatcher(options.client, kind.type)
    this.#present = new PresentObjects(
      object => this.#presentOf(object),
      names => this.#repairSoon(names),
    )
  }

  /** Makes the objects match these, by name. An unchanged `StatusObject` is not compared again. */
  reconcile(desired: ReadonlyMap<string, StatusObject>): void {
    const changes = new Map<string, StatusObject | undefined>()
    for (const [name, object] of desired) if (this.#desired.get(name) !== object) changes.set(name, object)
    for (const name of this.#desired.keys()) if (!desired.has(name)) changes.set(name, undefined)
    this.change(changes)
  }

  /** Updates these objects only; undefined deletes an object. */
  change(changes: ReadonlyMap<string, StatusObject | undefined>): void {
    for (const [name, object] of changes) {
      if (object) this.#desired.set(name, object)
      else this.#desired.delete(name)
    }
    if (this.#informer) for (const name of changes.keys()) this.#compare(name)
    else if (changes.size > 0 || !this.#hadNone) this.#queue.add(listKey, listDesire)
  }

  /** Resumes writing. Lists the objects first, because another process may have written in the meantime. */
  override resume(): void {
    this.#stopInformer()
    this.#queue.add(listKey, listDesire)
    super.resume()
  }

  override hold(): void {
    this.#stopInformer()
    super.hold()
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    this.#stopInformer()
    await super[Symbol.asyncDispose]()
  }

  #compare(name: string): void {
    const desired = this.#desired.get(name)
    const present = this.#present.get(name)
    if (!desired) {
      const { isOwn = () => true } = this.#kind
      if (present && isOwn(name, this.#contentOf(present).labels)) this.#queue.add(name, deleteDesire)
      else this.#queue.drop(name)
    } else if (present && this.#matches(desired, present)) this.#queue.drop(name)
    else this.#queue.add(name, { do: 'write', object: desired })
  }

  #matches(desired: StatusObject, present: PresentObject): boolean {
    const content = this.#contentOf(present)
    return (
      this.#metadataMatches(desired, content) &&
      sameJson(content.status, wantedStatus(desired, content.status))
    )
  }

  #metadataMatches({ labels }: StatusObject, present: Content): boolean {
    const { owner } = this.#options
    return (
      Object.entries(labels).every(([key, value]) => present.labels[key] === value) &&
      (owner === undefined || present.owners.some(({ uid }) => uid === owner.uid))
    )
  }

  #contentOf({ content }: PresentObject): Content {
    if (!('as' in content)) return content
    const { labels, status } = content.as
    return { labels, owners: this.#owners, status }
  }

  async #perform({ key, desired, signal }: Task<DesiredState>): Promise<boolean> {
    if (desired.do === 'list') {
      await this.#startInformer(signal)
      return false
    }
    const written =
      desired.do === 'delete'
        ? await this.#delete(key, signal)
        : await this.#write(key, desired.object, signal)
    // The wanted state may have changed during the write.
    this.#compare(key)
    return written
  }

  /** Resolves once the existing objects have been listed, and watches them from then on. */
  async #startInformer(signal: AbortSignal): Promise<void> {
    const { client, clock, random, namespace, resyncMs = defaultResyncMs } = this.#options
    const { type, labelSelector, fieldSelector } = this.#kind
    let cancel = (): void => {}
    const listed = new Promise<Informer>((resolve, reject) => {
      const informer = new Informer({
        kind: { type },
        client,
        clock,
        selection: { namespace, ...definedFields({ labelSelector, fieldSelector }) },
        store: this.#present,
        config: { ...reflectorDefaults, pollMs: resyncMs, random },
        listener: {
          changed: () => {},
          recovered: () => {},
          synced: () => resolve(informer),
          failing: error => {
            // Before the first list is complete, the queue decides when to try again.
            if (!informer.synced) informer.stop()
            reject(error)
          },
        },
      })
      cancel = () => {
        informer.stop()
        reject(new CarillonError('API_CANCELLED', 'the list was cancelled'))
      }
      signal.addEventListener('abort', cancel)
      informer.start()
    })
    try {
      this.#informer = await listed
    } finally {
      // The signal lasts as long as this object, and there may be many attempts.
      signal.removeEventListener('abort', cancel)
    }
    for (const name of new Set([...this.#desired.keys(), ...this.#present.names()])) this.#compare(name)
    // No watch is needed without objects, as on a node without BGP sessions.
    this.#hadNone = this.#desired.size + this.#present.size === 0
    if (this.#hadNone) this.#stopInformer()
  }

  #stopInformer(): void {
    this.#informer?.stop()
    this.#informer = undefined
    this.#cancelRepair?.()
    this.#cancelRepair = undefined
    this.#touched.clear()
  }

  #repairSoon(names: Iterable<string>): void {
    if (!this.#informer) return
    for (const name of names) this.#touched.add(name)
    this.#cancelRepair ??= this.#options.clock.after(repairMs, () => {
      this.#cancelRepair = undefined
      for (const name of this.#touched) this.#compare(name)
      this.#touched.clear()
    })
  }

  async #delete(name: string, signal: AbortSignal): Promise<boolean> {
    const { client, namespace } = this.#options
    const uid = this.#present.get(name)?.uid
    try {
      await client.delete(
        this.#kind.type,
        { namespace, name },
        { signal, ...(uid === undefined ? {} : { uid }) },
      )
    } catch (error) {
      // Forget the object only if it was deleted or replaced externally. After a connection error it may
      // still exist.
      if (error instanceof CarillonError && changedByOthers.has(error.code)) this.#present.delete(name)
      throw error
    }
    this.#present.delete(name)
    return true
  }

  async #write(name: string, desired: StatusObject, signal: AbortSignal): Promise<boolean> {
    const { client, namespace } = this.#options
    const { type } = this.#kind
    let present = this.#present.get(name)
    let written = false
    let refused: CarillonError | undefined
    const keep = (object: KubeObject): PresentObject => {
      written = true
      return this.#present.put(object)
    }
    try {
      if (!present)
        present = keep(await client.create(type, { metadata: this.#metadata(name, desired) }, { signal }))
      else if (!this.#metadataMatches(desired, this.#contentOf(present))) {
        const { labels, ownerReferences } = this.#metadata(name, desired)
        const metadata = { ...(labels ? { labels } : {}), ...(ownerReferences ? { ownerReferences } : {}) }
        try {
          present = keep(await client.patch(type, { namespace, name }, { metadata }, { signal }))
        } catch (error) {
          // An account that may not change the owners may still write the status.
          if (!(error instanceof CarillonError) || error.code !== 'API_FORBIDDEN') throw error
          refused = error
        }
      }
      const { status: before } = this.#contentOf(present)
      const status = wantedStatus(desired, before)
      if (!sameJson(before, status)) {
        keep(
          await this.#patcher.patch(
            { namespace, name },
            { metadata: { resourceVersion: present.version }, status: replacing(before, status) },
            { signal },
          ),
        )
      }
    } catch (error) {
      // The object was created, changed or deleted externally: read it again before the next attempt.
      if (!(error instanceof CarillonError) || !changedByOthers.has(error.code)) throw error
      await this.#reread(name, signal)
      throw new CarillonError('API_CONFLICT', error.message, error.details, { cause: error })
    }
    if (refused) throw refused
    return written
  }

  #metadata(name: string, { labels }: StatusObject): KubeMeta {
    const { namespace } = this.#options
    return { name, namespace, labels, ...(this.#owners.length > 0 && { ownerReferences: this.#owners }) }
  }

  #presentOf({ metadata, status }: KubeObject): PresentObject {
    const { name = '', uid, resourceVersion = '', labels = {}, ownerReferences: owners = [] } = metadata
    const as = this.#desired.get(name)
    const isAsWanted =
      as !== undefined &&
      typeof as.status === 'object' &&
      sameJson(status, as.status) &&
      sameJson(labels, as.labels) &&
      sameJson(owners, this.#owners)
    return { uid, version: resourceVersion, content: isAsWanted ? { as } : { labels, owners, status } }
  }

  async #reread(name: string, signal: AbortSignal): Promise<void> {
    const { client, namespace } = this.#options
    this.#present.delete(name)
    try {
      this.#present.put(await client.get(this.#kind.type, { namespace, name }, { signal }))
    } catch (error) {
      if (!(error instanceof CarillonError) || error.code !== 'API_NOT_FOUND') throw error
    }
  }
}

/** A merge patch that replaces the whole status. */
function replacing(before: unknown, after: object): object {
  const gone = Object.keys(before ?? {}).filter(key => !(key in after))
  return { ...Object.fromEntries(gone.map(key => [key, null])), ...after }
}
