import type { Clock } from '@carillon/runtime'
import { type Loopback, sameList, sleep } from '@carillon/runtime/unstable'
import type { AcceptedAddresses } from './address-reconciler.ts'

const retryMs = 50

/** The limit for the resets of a VIP. A closed fence drops traffic for much longer; see `fencedMs`. */
const borrowMs = 5000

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

  /**
   * Call outside a term, and `evict` afterwards. A reset needs its source address, so the VIPs stay on this
   * host meanwhile, or return to it. Rejects, and adds no VIP, unless the kernel confirms the closed fence.
   */
  async resetConnections(
    addresses: readonly string[],
    loopback: Loopback,
    closeFence: () => Promise<void>,
  ): Promise<void> {
    // The deadline is fixed first, so that no pause can make it outlast the fence.
    const until = { timeoutMs: borrowMs, notAfter: this.#clock.date().getTime() + borrowMs }
    await closeFence()
    await this.#accepted?.borrow(addresses, until)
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
