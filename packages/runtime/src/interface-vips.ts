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

/** The address is gone this long after its last renewal: the kernel removes expired ones about once a second. */
export const interfaceVipGoneMs: number = 1000 * interfaceVipSeconds + 2000

/**
 * The lifetime of a reply filter. It is long because each write is an nftables transaction, which is audited,
 * and makes a running `nft` read the whole ruleset again.
 */
export const replyFilterMs = 120_000

/**
 * A reply filter with less time left is written again. It thus outlasts an address that is renewed in the same
 * pass, even if the write waits some seconds for another program's transaction.
 */
export const replyFilterRenewalMs: number = interfaceVipGoneMs + 5000

/** The kernel state of one speaker's VIPs with `onInterface`. */
export interface InterfaceVipKernel {
  /** Adds, renews or removes the address. Removing a missing one is no error. */
  setAddress(vip: InterfaceVip, add: boolean): Promise<void>
  /**
   * Drops the kernel's own ARP or NDP replies for exactly these VIPs of the family. A filter that already does
   * so for at least `replyFilterRenewalMs` keeps its expiry. Any other is written to last `replyFilterMs`.
   */
  setReplyFilter(vips: readonly InterfaceVip[], family: Family): Promise<void>
}
