import type { Allocation, Assignment } from '@carillon/model'
import type { Clock } from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'
import type { Client } from '../client/client.ts'
import type { ResourceType } from '../client/resource-type.ts'
import { StatusWriter, type WantedStatus } from '../writers/status-writer.ts'
import type { WriterOptions } from '../writers/write-queue.ts'
import { Writer } from '../writers/writer.ts'

/** Another project's objects whose status lists the IPs assigned to Services. */
export interface PublishedStatus {
  /** A cluster-scoped kind. */
  readonly type: ResourceType
  /** The status of each object. `services` are the assignments by `namespace/name`. */
  statuses(services: ReadonlyMap<string, Assignment>): readonly WantedStatus[]
}

/** Allocations are batched for this long, in milliseconds. */
const batchMs = 200
/** Minimum interval between updates, in milliseconds: each may cover thousands of IPs. */
const intervalMs = 1000

/** Keeps the status of objects of another project up to date. */
export class StatusPublisher extends Writer {
  readonly #published: PublishedStatus
  readonly #writer: StatusWriter
  readonly #batch: Debounce
  readonly #clock: Clock
  #last = Number.NEGATIVE_INFINITY
  #allocation: Allocation | undefined

  constructor(published: PublishedStatus, options: WriterOptions & { readonly client: Client }) {
    const { type } = published
    const writer = new StatusWriter({ ...options, type, name: `${type.kind.toLowerCase()}-status` })
    super(writer)
    this.#published = published
    this.#writer = writer
    this.#clock = options.clock
    this.#batch = new Debounce(options.clock, () => this.#publish())
  }

  reconcile(allocation: Allocation): void {
    this.#allocation = allocation
    this.#batch.within(Math.max(batchMs, this.#last + intervalMs - this.#clock.now()))
  }

  override hold(): void {
    this.#batch.cancel()
    super.hold()
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    this.#batch.cancel()
    await super[Symbol.asyncDispose]()
  }

  #publish(): void {
    this.#last = this.#clock.now()
    if (this.#allocation) this.#writer.publish(this.#published.statuses(this.#allocation.services))
  }
}
