import { compareAddresses, parseAddress } from '@carillon/runtime'

/** A peer that is only starting gives up its stored address sooner than this. */
const confirmMs = 5000
/** Peers that disagree repeat their lease claims every ten seconds; an older claim is unrelated. */
const expireMs = 90_000
/** A server that has not responded for this long loses the tie-break. */
const serverTimeoutMs = 30_000

/**
 * Breaks the tie when two servers have leased different addresses to hosts that share a name. The lower address wins,
 * unless its server is down. Each host reaches the same result without a protocol of its own.
 */
export class Divergence {
  #leaseClaim: { readonly address: string; readonly since: number } | undefined

  /**
   * Records that a peer holds `theirs`, and returns whether this host should switch to that address.
   *
   * @param unansweredMs how long this host has been trying to renew `ours`
   */
  shouldYield(ours: string, theirs: string, now: number, unansweredMs: number): boolean {
    if (this.#leaseClaim?.address !== theirs || now - this.#leaseClaim.since > expireMs)
      this.#leaseClaim = { address: theirs, since: now }
    if (now - this.#leaseClaim.since < confirmMs) return false
    this.#leaseClaim = undefined
    return unansweredMs >= serverTimeoutMs || compareAddresses(parseAddress(theirs), parseAddress(ours)) < 0
  }
}
