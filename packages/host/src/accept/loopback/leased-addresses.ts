import type { Clock, TermLease } from '@carillon/runtime'
import { countDown, type Loopback, sameList, sleep } from '@carillon/runtime/unstable'
import type { AcceptedAddresses } from './address-reconciler.ts'

const retryMs = 50

/** The limit for the resets of a VIP. A closed fence drops traffic for much longer; see `fencedMs`. */
const borrowMs = 5000
const maxBorrows = 3

/**
 * The VIPs of a delivery that need a lease. Outside a live term, the network thread keeps such a VIP off lo
 * and answers no ARP or NDP for it, whatever a plan, a handover or a BGP route wants; see `Stalls`. That
 * rule ends only with the delivery, so no order of closing can bring the VIP back.
 */
export class LeasedAddresses {
  readonly #clock: Clock
  #addresses: readonly string[] = []
  #accepted: AcceptedAddresses | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  set(addresses: readonly string[]): void {
    if (sameList(addresses, this.#addresses)) return
    this.#addresses = addresses
    this.#accepted?.route({ leased: addresses })
  }

  /** The delivery calls this before it adds any VIP. */
  attach(accepted: AcceptedAddresses): void {
    this.#accepted = accepted
    if (this.#addresses.length > 0) accepted.route({ leased: this.#addresses })
  }

  /** The delivery calls this after it has removed its VIPs. */
  detach(): void {
    this.#accepted = undefined
  }

  /** Call before a term is given up, so that the VIPs are still there for `resetConnections`. Ends with `evict`, or with the lease. */
  keep(addresses: readonly string[], lease: TermLease): void {
    const now = this.#clock.date().getTime()
    const timeoutMs = Math.min(borrowMs, lease.remainingMs())
    void this.#accepted?.borrow(addresses, { timeoutMs, notAfter: now + timeoutMs }).catch(() => {})
  }

  /**
   * Call outside a term, and `evict` afterwards. A reset needs its source address, so the VIPs stay on this
   * host meanwhile, or return to it. Rejects, and adds no VIP, unless the kernel confirms the closed fence.
   */
  async resetConnections(
    addresses: readonly string[],
    loopback: Loopback,
    closeFence: () => Promise<void>,
  ): Promise<void> {
    // A blocked thread can use up the time before the resets begin. Then the VIPs are borrowed again.
    let remainingMs = (): number => 0
    for (let attempt = 0; attempt < maxBorrows && remainingMs() < borrowMs / 2; attempt++) {
      // The deadline is fixed first, so that no pause can make it outlast the fence.
      const until = { timeoutMs: borrowMs, notAfter: this.#clock.date().getTime() + borrowMs }
      remainingMs = countDown(until, this.#clock)
      await closeFence()
      await this.#accepted?.borrow(addresses, until)
    }
    await loopback.resetConnections(addresses)
  }

  /** Call outside a term. Resolves once the VIPs are off this host, so that their fence may be removed. */
  async evict(addresses: readonly string[]): Promise<void> {
    while (this.#accepted) {
      const areRemoved = await this.#accepted.evict(addresses)
      if (areRemoved) return
      await sleep(this.#clock, retryMs)
    }
  }
}
