import { EventEmitter } from 'eventemitter3'

interface QuorumLease {
  readonly addresses: readonly string[]
  readonly remainingMs: () => number
}

/**
 * The VIPs that the network thread must stop serving without word from the main thread: those of a node whose main thread has
 * been blocked for its stall timeout, and leased VIPs outside a live term.
 */
export class Stalls extends EventEmitter<{ changed: () => void }> {
  /** By the watchdog that detected the stall. */
  readonly #nodes = new Map<object, string>()
  readonly #leases = new Map<object, QuorumLease>()
  /** The leased VIPs, by the delivery that could add them to this host. */
  readonly #leased = new Map<object, readonly string[]>()

  has(node: string, address = ''): boolean {
    if (this.#isOutsideTerm(address)) return true
    return this.#nodes.size > 0 && [...this.#nodes.values()].includes(node)
  }

  /** Reads the clock, because other overdue timers may run before the lease's timer when a paused process resumes. */
  #isOutsideTerm(address: string): boolean {
    let hasTerm = false
    for (const { addresses, remainingMs } of this.#leases.values()) {
      if (!addresses.includes(address)) continue
      if (remainingMs() <= 0) return true
      hasTerm = true
    }
    if (hasTerm) return false

    for (const addresses of this.#leased.values()) if (addresses.includes(address)) return true
    return false
  }

  begin(watchdog: object, node: string): void {
    this.#nodes.set(watchdog, node)
    this.emit('changed')
  }

  /** Suspends these VIPs whenever `setQuorumLease` has no running deadline for them. */
  requireLeases(delivery: object, addresses: readonly string[]): void {
    this.#leased.set(delivery, addresses)
    this.emit('changed')
  }

  setQuorumLease(watchdog: object, lease: QuorumLease): void {
    this.#leases.set(watchdog, lease)
    this.emit('changed')
  }

  end(watchdog: object): void {
    const wasKnown = [this.#nodes, this.#leases, this.#leased].map(entries => entries.delete(watchdog))
    if (wasKnown.includes(true)) this.emit('changed')
  }
}
