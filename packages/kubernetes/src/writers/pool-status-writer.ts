import type { IPAddressPool, PoolUsage } from '@carillon/model'
import type { Client } from '../client/client.ts'
import { resourceTypes } from '../client/resource-type.ts'
import { StatusWriter } from './status-writer.ts'
import type { WriterOptions } from './write-queue.ts'
import { Writer } from './writer.ts'

/** Options of a `PoolStatusWriter`. */
export interface PoolStatusOptions extends WriterOptions {
  readonly client: Client
  readonly namespace: string
  /**
   * Minimum interval between writes to one pool, in milliseconds, so that thousands of allocations cost only
   * a few writes.
   * @default 1000
   */
  readonly intervalMs?: number
}

/** Publishes the usage of pools; see `StatusWriter`. */
export class PoolStatusWriter extends Writer {
  readonly #writer: StatusWriter
  #pools: readonly IPAddressPool[] = []
  #usage: readonly PoolUsage[] = []

  constructor(options: PoolStatusOptions) {
    const writer = new StatusWriter({ ...options, type: resourceTypes.ipAddressPools, name: 'pool-status' })
    super(writer)
    this.#writer = writer
  }

  /** Publishes the usage of the pools of a snapshot. */
  reconcile(pools: readonly IPAddressPool[], usage: readonly PoolUsage[]): void {
    if (pools === this.#pools && usage === this.#usage) return
    this.#pools = pools
    this.#usage = usage
    const figures = new Map(usage.map(({ name, ...status }) => [name, status]))
    this.#writer.publish(
      pools.flatMap(({ metadata: { name, uid } }) => {
        const status = figures.get(name)
        return status ? [{ name, uid, status }] : []
      }),
    )
  }

  override hold(): void {
    super.hold()
    this.#pools = []
    this.#usage = []
  }
}
