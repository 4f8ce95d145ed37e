import type { Client } from '../client/client.ts'
import { isKubeObject } from '../client/object.ts'
import type { ResourceType } from '../client/resource-type.ts'
import { patchBetween } from './merge-patch.ts'
import { defaultResyncMs } from './status-objects.ts'
import { StatusPatcher } from './status-patcher.ts'
import { type Task, WriteQueue, type WriterOptions } from './write-queue.ts'
import { Writer } from './writer.ts'

/** Options of a `StatusWriter`. */
export interface StatusWriterOptions extends WriterOptions {
  readonly client: Client
  readonly type: ResourceType
  /** Namespace of the objects, if their kind is namespaced. */
  readonly namespace?: string
  /** For logs and metrics. */
  readonly name: string
  /**
   * Minimum interval between writes to one object, in milliseconds, so that thousands of changes cost only a
   * few writes.
   * @default 1000
   */
  readonly intervalMs?: number
}

/** The status that an object should have. */
export interface WantedStatus {
  readonly name: string
  readonly uid?: string | undefined
  readonly status: object
}

type DesiredState = { readonly status: object } | 'list'

/** Queue key for listing the objects; none can have this name. */
const listKey = '*'

interface Known {
  readonly uid: string | undefined
  readonly status: unknown
}

/**
 * Publishes the status of objects that users or other programs create. Writes only differences, and lists the
 * objects again about once a minute to repair external edits.
 */
export class StatusWriter extends Writer {
  readonly #options: StatusWriterOptions
  readonly #queue: WriteQueue<DesiredState>
  readonly #patcher: StatusPatcher
  readonly #known = new Map<string, Known>()
  #wanted: readonly WantedStatus[] = []
  #listed = false
  #cancelResync: (() => void) | undefined

  constructor(options: StatusWriterOptions) {
    const queue = new WriteQueue<DesiredState>({
      ...options,
      concurrency: 4,
      intervalMs: options.intervalMs ?? 1000,
      write: task => this.#write(task),
    })
    super(queue)
    this.#queue = queue
    this.#options = options
    this.#patcher = new StatusPatcher(options.client, options.type)
  }

  /** Publishes these statuses. Other objects are left unchanged. */
  publish(wanted: readonly WantedStatus[]): void {
    this.#wanted = wanted
    if (this.#listed) this.#compare()
    else this.#queue.add(listKey, 'list')
  }

  /** Resumes writing. Lists the objects first, because another process may have written in the meantime. */
  override resume(): void {
    this.#listed = false
    this.#queue.add(listKey, 'list')
    super.resume()
  }

  override hold(): void {
    this.#cancelResync?.()
    super.hold()
    this.#wanted = []
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    this.#cancelResync?.()
    await super[Symbol.asyncDispose]()
  }

  #compare(): void {
    const names = new Set<string>()
    for (const { name, uid, status } of this.#wanted) {
      names.add(name)
      if (patchBetween(this.#present(name, uid), status) === undefined) this.#queue.drop(name)
      else this.#queue.add(name, { status })
    }
    for (const name of this.#known.keys()) if (!names.has(name)) this.#queue.drop(name)
  }

  /** An object that was recreated under its name has no status yet. */
  #present(name: string, uid: string | undefined): unknown {
    const known = this.#known.get(name)
    return known?.uid === uid ? known?.status : undefined
  }

  async #write({ key, desired, signal }: Task<DesiredState>): Promise<boolean> {
    const { client, type, namespace, clock, random } = this.#options
    const where = namespace === undefined ? {} : { namespace }
    if (desired === 'list') {
      const { items } = await client.listAll(type, { ...where, limit: 500, signal })
      this.#known.clear()
      for (const { metadata, status } of items.filter(isKubeObject))
        if (metadata.name !== undefined) this.#known.set(metadata.name, { uid: metadata.uid, status })
      this.#listed = true
      this.#compare()
      this.#cancelResync?.()
      this.#cancelResync = clock.after(defaultResyncMs * (1 + random() / 4), () =>
        this.#queue.add(listKey, 'list'),
      )
      return false
    }
    const { uid } = this.#wanted.find(({ name }) => name === key) ?? {}
    const status = patchBetween(this.#present(key, uid), desired.status)
    if (status === undefined) return false
    const { metadata } = await this.#patcher.patch(
      { ...where, name: key },
      { metadata: {}, status },
      { signal },
    )
    this.#known.set(key, { uid: metadata.uid, status: desired.status })
    // Another status may have been published during the write.
    this.#compare()
    return true
  }
}
