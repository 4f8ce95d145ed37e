import { type Family, familyOf } from '../../address.ts'
import type { Clock } from '../../clock.ts'
import {
  type InterfaceVip,
  type InterfaceVipKernel,
  interfaceVipSeconds,
  replyFilterMs,
  replyFilterRenewalMs,
} from '../../interface-vips.ts'

const rulesOf = (vips: readonly InterfaceVip[]): string =>
  vips.map(vip => `${vip.address}%${vip.interface}`).join()

/** The VIPs that a simulated kernel has on other interfaces than lo, and the filter of its replies for them. */
export class MemoryInterfaceVips implements InterfaceVipKernel {
  readonly #clock: Clock
  readonly #addresses = new Map<string, { readonly link: string; readonly expiresAt: number }>()
  readonly #filters = new Map<
    Family,
    { readonly vips: readonly InterfaceVip[]; readonly expiresAt: number }
  >()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  async setAddress({ address, interface: link }: InterfaceVip, add: boolean): Promise<void> {
    if (add) this.#addresses.set(address, { link, expiresAt: this.#clock.now() + 1000 * interfaceVipSeconds })
    else this.#addresses.delete(address)
  }

  async setReplyFilter(vips: readonly InterfaceVip[], family: Family): Promise<void> {
    const now = this.#clock.now()
    const filter = this.#filters.get(family)
    const hasSameRules = filter !== undefined && rulesOf(filter.vips) === rulesOf(vips)
    if (hasSameRules && filter.expiresAt - now >= replyFilterRenewalMs) return
    this.#filters.set(family, { vips, expiresAt: now + replyFilterMs })
  }

  has(address: string): boolean {
    return (this.#addresses.get(address)?.expiresAt ?? 0) > this.#clock.now()
  }

  /** The VIPs for which the kernel's ARP and NDP replies leave this interface. */
  answeredOn(link: string): readonly string[] {
    const onLink = [...this.#addresses.keys()].filter(address => this.#addresses.get(address)?.link === link)
    return onLink.filter(address => this.has(address) && !this.#isFiltered(address, link))
  }

  #isFiltered(address: string, link: string): boolean {
    const filter = this.#filters.get(familyOf(address))
    if (!filter || filter.expiresAt <= this.#clock.now()) return false
    return filter.vips.some(vip => vip.address === address && vip.interface === link)
  }
}
