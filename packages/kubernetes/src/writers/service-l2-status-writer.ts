import { sameList } from '@carillon/runtime/unstable'
import type { Client } from '../client/client.ts'
import { isKubeObject } from '../client/object.ts'
import { resourceTypes } from '../client/resource-type.ts'
import { labelValue } from './labels.ts'
import { ServiceStatusObject, serviceKeyOf, statusObjectName } from './service-status-object.ts'
import { type StatusObject, StatusObjects, type StatusObjectsOptions } from './status-objects.ts'
import { type Task, WriteQueue, type WriterStatus } from './write-queue.ts'

/** How this node announces a Service on the local segment. */
export interface ServiceL2Announcement {
  readonly interfaces: 'all' | readonly string[]
  /** Failed nodes that announced the Service before. Their stale status objects are deleted. */
  readonly after?: readonly string[]
}

/** Options of the writers of status objects for each node. */
export interface ServiceStatusObjectsOptions extends StatusObjectsOptions {
  /** Name of this node. */
  readonly node: string
}

const sameNames = (a: 'all' | readonly string[], b: 'all' | readonly string[]): boolean =>
  a === b || (a !== 'all' && b !== 'all' && sameList(a, b))

type Published = ServiceStatusObject<'all' | readonly string[]>

const describe = (interfaces: Published['detail']): object =>
  interfaces === 'all' ? {} : { interfaces: interfaces.map(name => ({ name })) }

/**
 * Publishes a ServiceL2Status for each Service that this node announces in layer 2 mode. After a failover,
 * the new owner deletes the object of the failed node.
 */
export class ServiceL2StatusWriter implements AsyncDisposable {
  readonly #node: string
  readonly #client: Client
  readonly #namespace: string
  readonly #objects: StatusObjects
  readonly #sweeps: WriteQueue<ReadonlySet<string>>
  readonly #published = new Map<string, Published>()

  constructor(options: ServiceStatusObjectsOptions) {
    this.#node = options.node
    this.#client = options.client
    this.#namespace = options.namespace
    this.#objects = new StatusObjects(options, {
      type: resourceTypes.serviceL2Statuses,
      name: 'service-l2-status',
      labelSelector: `metallb.io/node=${labelValue(options.node)}`,
      isOwn: (name, labels) => name === statusObjectName('l2', options.node, serviceKeyOf(labels)),
    })
    this.#sweeps = new WriteQueue({
      ...options,
      name: 'service-l2-status-sweep',
      concurrency: 1,
      intervalMs: 1000,
      write: task => this.#sweep(task),
    })
  }

  /** Makes the objects of this node match these, by `namespace/name` of the Service. */
  reconcile(announced: ReadonlyMap<string, ServiceL2Announcement>): void {
    const gone = [...this.#published.keys()].filter(key => !announced.has(key))
    this.change(new Map([...announced, ...gone.map(key => [key, undefined] as const)]))
  }

  /** Updates these Services only; undefined for a Service that is no longer announced. */
  change(announced: ReadonlyMap<string, ServiceL2Announcement | undefined>): void {
    const objects = new Map<string, StatusObject | undefined>()
    const stale = new Map<string, Set<string>>()
    for (const [key, wanted] of announced) {
      const before = this.#published.get(key)
      if (!wanted) {
        if (before) objects.set(before.name, undefined)
        this.#published.delete(key)
        continue
      }
      const { interfaces, after = [] } = wanted
      if (!before || !sameNames(before.detail, interfaces)) {
        const published = new ServiceStatusObject('l2', this.#node, key, interfaces, describe)
        this.#published.set(key, published)
        objects.set(published.name, published)
      }
      for (const node of after) stale.set(node, (stale.get(node) ?? new Set()).add(key))
    }
    this.#objects.change(objects)
    for (const [node, keys] of stale) {
      if (node === this.#node) continue
      const queued = this.#sweeps.desired(node)
      this.#sweeps.add(node, queued ? new Set([...queued, ...keys]) : keys)
    }
  }

  status(): WriterStatus {
    const own = this.#objects.status()
    return { ...own, pending: own.pending + this.#sweeps.status().pending }
  }

  /** Resolves when nothing is left to be written. */
  async idle(): Promise<void> {
    await Promise.all([this.#objects.idle(), this.#sweeps.idle()])
  }

  /** Stops writing. Same as `await using`. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#objects[Symbol.asyncDispose](), this.#sweeps[Symbol.asyncDispose]()])
  }

  /** Deletes the objects that Carillon created on another node for these Services, if this node still announces them. */
  async #sweep({ key: node, desired: keys, signal }: Task<ReadonlySet<string>>): Promise<boolean> {
    const namespace = this.#namespace
    const type = resourceTypes.serviceL2Statuses
    const labelSelector = `metallb.io/node=${labelValue(node)}`
    const { items } = await this.#client.listAll(type, { namespace, labelSelector, limit: 500, signal })
    let written = false
    for (const { metadata } of items.filter(isKubeObject)) {
      const { name, uid, labels = {} } = metadata
      const key = serviceKeyOf(labels)
      if (name !== statusObjectName('l2', node, key) || !keys.has(key) || !this.#published.has(key)) continue
      try {
        await this.#client.delete(
          type,
          { namespace, name },
          { signal, ...(uid === undefined ? {} : { uid }) },
        )
        written = true
      } catch (error) {
        if ((error as { code?: unknown }).code !== 'API_NOT_FOUND') throw error
      }
    }
    return written
  }
}
