import type { TermStore } from '@carillon/host/unstable'
import type { Clock, TermLease } from '@carillon/runtime'
import { sleep } from '@carillon/runtime/unstable'

const pollMs = 10

/** How long sessions wait for another term of this host. */
const maxWaitMs = 60_000

/**
 * Decides whether the TCP connections of a leased VIP may continue in a later term of this host.
 *
 * - `open`: they are served, or wait for the next term. A new process may have inherited some, and so begins here.
 * - `ended`: they must be reset before the fence opens again, and should be as soon as possible.
 * - `none`: they have been reset.
 */
export class LeasedVipSessions {
  readonly #address: string
  readonly #terms: TermStore
  readonly #clock: Clock
  #state: 'open' | 'ended' | 'none' = 'open'
  #waitedMs = 0

  constructor(address: string, terms: TermStore, clock: Clock) {
    this.#address = address
    this.#terms = terms
    this.#clock = clock
  }

  get needReset(): boolean {
    return this.#state === 'ended'
  }

  end(): void {
    if (this.#state === 'open') this.#state = 'ended'
  }

  /** Counts time without a term. The caller counts only while it runs, so that a pause ends no session. */
  wait(ms: number): void {
    this.#waitedMs += ms
    if (this.#waitedMs > maxWaitMs) this.end()
  }

  /** Ends the sessions of earlier terms, unless the voters confirm that no other host has had a term since. */
  async verify(lease: TermLease, leaseMs: number): Promise<void> {
    const earlier = this.#state === 'open' ? this.#terms.get(this.#address) : undefined
    const continues = (): boolean => earlier !== undefined && lease.continues?.(earlier) === true
    // The lease begins with the first majority, and the proof may need another voter. Two heartbeats allow
    // for a lost packet.
    const deadline = this.#clock.now() + (earlier === undefined ? 0 : leaseMs / 4)
    while (!continues() && this.#clock.now() < deadline) await sleep(this.#clock, pollMs)
    // Also after a reset, which may have failed.
    if (!continues()) this.#state = 'ended'
  }

  onReset(): void {
    this.#state = 'none'
    if (this.#terms.get(this.#address) !== undefined) this.#terms.set(this.#address, undefined)
  }

  onTerm(token: number): void {
    this.#state = 'open'
    this.#waitedMs = 0
    this.#terms.set(this.#address, token)
  }
}
