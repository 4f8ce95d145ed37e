import { EventEmitter } from 'eventemitter3'

interface QuorumLease {
  readonly addresses: readonly string[]
  readonly remainingMs: () => number
}

/**
 * The VIPs that the network thread must stop serving without word from the main thread: those of a node whose main thread has
 * been blocked for its stall timeout, and those whose quorum lease has ended.
 */
export class Stalls extends EventEmitter<{ changed: () => void }> {
  /** By the watchdog that detected the stall. */
  readonly #nodes = new Map<object, string>()
  readonly #leases = new Map<object, QuorumLease>()

  /** Reads the clock, because other overdue timers may run before the lease's timer when a paused process resumes. */
  has(node: string, address = ''): boolean {
    for (const { addresses, remainingMs } of this.#leases.values())
      if (addresses.includes(address) && remainingMs() <= 0) return true
    return this.#nodes.size > 0 && [...this.#nodes.values()].includes(node)
  }

  begin(watchdog: object, node: string): void {
    this.#nodes.set(watchdog, node)
    this.emit('changed')
  }

  setQuorumLease(watchdog: object, lease: QuorumLease): void {
    this.#leases.set(watchdog, lease)
    this.emit('changed')
  }

  end(watchdog: object): void {
    if (this.#nodes.delete(watchdog) || this.#leases.delete(watchdog)) this.emit('changed')
  }
}
