import { type Clock, type Family, familyOf, type Logger } from '@carillon/runtime'
import type { InterfaceVip, InterfaceVipKernel } from '@carillon/runtime/unstable'

/** A transaction normally takes milliseconds, but can wait for that of another program. */
const slowMs = 1000

/**
 * Keeps the kernel from answering ARP and NDP for the VIPs on their interfaces, so that the replies end with the speaker. If nftables
 * refuses or is slow, the VIPs still work, so that is only a warning.
 */
export class ReplyFilter {
  readonly #kernel: InterfaceVipKernel
  readonly #clock: Clock
  readonly #log: Logger
  /** The families that may have a table. */
  readonly #families = new Set<Family>()
  #vips: readonly InterfaceVip[] = []
  #updates: Promise<void> = Promise.resolve()
  #isQueued = false
  #failure: string | undefined

  constructor(kernel: InterfaceVipKernel, clock: Clock, log: Logger) {
    this.#kernel = kernel
    this.#clock = clock
    this.#log = log
  }

  /** Why the filter does not cover all VIPs. */
  get failure(): string | undefined {
    return this.#failure
  }

  /** Replaces the VIPs, and repairs or renews the filter if necessary. Never rejects. */
  set(vips: readonly InterfaceVip[]): Promise<void> {
    this.#vips = vips
    if (!this.#isQueued) this.#updates = this.#updates.then(() => this.#update())
    this.#isQueued = true
    return this.#updates
  }

  /** Removes the table that another process has left, unless a VIP of this family needs it. Never rejects. */
  removeUnused(family: Family): Promise<void> {
    this.#families.add(family)
    return this.set(this.#vips)
  }

  async #update(): Promise<void> {
    this.#isQueued = false
    const vips = this.#vips
    for (const { address } of vips) this.#families.add(familyOf(address))

    const cancel = this.#clock.after(slowMs, () => this.#report('nftables is slow'))
    let failure: string | undefined
    for (const family of this.#families) {
      const own = vips.filter(({ address }) => familyOf(address) === family)
      if (own.length === 0) this.#families.delete(family)
      await this.#kernel.setReplyFilter(own, family).catch(({ message }: Error) => {
        // A filter that cannot be removed expires.
        if (own.length > 0) failure = message
      })
    }
    cancel()
    this.#report(failure)
  }

  #report(failure: string | undefined): void {
    if (failure !== undefined && failure !== this.#failure)
      this.#log.warn(
        { cause: failure },
        'cannot filter replies for the VIPs with onInterface: the kernel answers ARP and NDP too, which delays a failover after a hang or a crash',
      )
    this.#failure = failure
  }
}
