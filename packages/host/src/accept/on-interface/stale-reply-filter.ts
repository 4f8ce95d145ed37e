import type { Clock, Family } from '@carillon/runtime'
import { interfaceVipGoneMs } from '@carillon/runtime/unstable'
import type { StaleFilterKernel } from '@carillon/sockets/unstable'

interface StaleReplyFilterOptions {
  readonly clock: Clock
  /** See `withHostLock`. */
  readonly withLock: (action: () => Promise<void>) => Promise<void>
  readonly kernel: StaleFilterKernel
  /** Removes the filter of a family, unless this process needs it. */
  readonly removeUnused: (family: Family) => Promise<void>
}

const pollMs = 1000
/** An address that outlasts this many polls is being renewed, so this process uses the filter, and removes it later. */
const maxPolls = interfaceVipGoneMs / pollMs + 2

/**
 * Removes the reply filter that a killed process with this gossip port has left. The filter stays while an address of that process
 * is on an interface, because the kernel would answer for a VIP that has failed over. The addresses are left to expire: this
 * process may become their owner again, and removing an address ends its masqueraded connections.
 *
 * Failures are ignored. This process may lack CAP_NET_ADMIN, and the filter expires anyway.
 */
export class StaleReplyFilter implements AsyncDisposable {
  readonly #options: StaleReplyFilterOptions
  /** The families whose filter may still be that of the killed process. */
  #families: readonly Family[] = []
  #polls = 0
  #pass: Promise<void>
  #cancel: (() => void) | undefined

  constructor(options: StaleReplyFilterOptions) {
    this.#options = options
    this.#pass = this.#start()
  }

  async #start(): Promise<void> {
    this.#families = await this.#options.kernel.filteredFamilies().catch(() => [])
    await this.#poll()
  }

  async #poll(): Promise<void> {
    const { clock, withLock } = this.#options
    if (this.#families.length === 0) return
    await withLock(() => this.#removeExpired()).catch(() => {
      // Typically, a running speaker holds the lock, and so owns the filter.
      this.#families = []
    })
    if (this.#families.length === 0 || ++this.#polls > maxPolls) return
    this.#cancel = clock.after(pollMs, () => {
      this.#pass = this.#poll()
    })
  }

  async #removeExpired(): Promise<void> {
    const { kernel, removeUnused } = this.#options
    const inUse = await kernel.addressFamilies()
    for (const family of this.#families) if (!inUse.includes(family)) await removeUnused(family)
    this.#families = this.#families.filter(family => inUse.includes(family))
  }

  /** Removes the addresses that have yet to expire, and then their filter. */
  async [Symbol.asyncDispose](): Promise<void> {
    const { withLock, kernel } = this.#options
    this.#cancel?.()
    await this.#pass
    // The pass may have scheduled the next poll.
    this.#cancel?.()
    if (this.#families.length > 0) await withLock(() => kernel.removeAll()).catch(() => {})
  }
}
