import type { Advertisement } from '@carillon/model'
import type { AnnouncerChange } from './fast-failover.ts'

/** Addresses per event loop iteration. A batch takes a few milliseconds, during which no request is answered. */
const batchSize = 128

/**
 * Applies large changes in batches, yielding to network I/O in between. Changes to the same address are
 * coalesced: the last wins.
 */
export class ChangeQueue {
  readonly #apply: (change: AnnouncerChange) => void
  readonly #defer: (run: () => void) => void
  /** Pending changes by address. Undefined means that the address is to be withdrawn. */
  readonly #pending = new Map<string, Advertisement | undefined>()
  #isOpen = false
  #scheduled = false
  readonly #settled: (() => void)[] = []

  constructor(apply: (change: AnnouncerChange) => void, defer: (run: () => void) => void) {
    this.#apply = apply
    this.#defer = defer
  }

  add({ set, removed }: AnnouncerChange): void {
    for (const address of removed) this.#pending.set(address, undefined)
    for (const advertisement of set) this.#pending.set(advertisement.address, advertisement)
    if (this.#isOpen && !this.#scheduled) this.#next()
  }

  /** Starts applying changes. Resolves when the queue is empty. */
  open(): Promise<void> {
    this.#isOpen = true
    this.#next()
    return new Promise(resolve => this.whenEmpty(resolve))
  }

  /** Calls `run` now, or after the pending changes. */
  whenEmpty(run: () => void): void {
    if (this.#pending.size > 0) this.#settled.push(run)
    else run()
  }

  #next(): void {
    this.#scheduled = false
    const set: Advertisement[] = []
    const removed: string[] = []
    for (const [address, advertisement] of this.#pending) {
      if (set.length + removed.length === batchSize) break
      if (advertisement) set.push(advertisement)
      else removed.push(address)
      this.#pending.delete(address)
    }
    if (set.length + removed.length > 0) this.#apply({ set, removed })
    if (this.#pending.size === 0) {
      for (const run of this.#settled.splice(0)) run()
      return
    }
    this.#scheduled = true
    this.#defer(() => this.#next())
  }
}
