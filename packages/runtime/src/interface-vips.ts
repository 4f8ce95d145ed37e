import type { Family } from './address.ts'

/** A VIP as an address of an interface other than lo. The links of a network do not list it. */
export interface InterfaceVip {
  readonly address: string
  readonly interface: string
  /** For IPv6: the kernel prefers other source addresses (RFC 6724 section 5, rule 3). */
  readonly isDeprecated?: boolean
}

/** The kernel removes the address unless it is added again within this time. */
export const interfaceVipSeconds = 8

/** Outlasts the address, because the kernel looks for expired addresses only about once a second. */
export const replyFilterMs: number = 1000 * interfaceVipSeconds + 2000

/** The kernel state of one speaker's VIPs with `onInterface`. */
export interface InterfaceVipKernel {
  /** Adds, renews or removes the address. Removing a missing one is no error. */
  setAddress(vip: InterfaceVip, add: boolean): Promise<void>
  /** Drops the kernel's own ARP or NDP replies for exactly these VIPs of the family, for `replyFilterMs`. */
  setReplyFilter(vips: readonly InterfaceVip[], family: Family): Promise<void>
}
