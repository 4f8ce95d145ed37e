import type { TermStore } from '@carillon/host/unstable'
import type { Clock, TermLease } from '@carillon/runtime'
import { sleep } from '@carillon/runtime/unstable'

const pollMs = 10

/** Lets the TCP connections of a leased VIP continue in a later term of this host, if no other host has had a term in between. */
export class LeasedVipSessions {
  readonly #terms: TermStore
  readonly #clock: Clock
  readonly #resetConnections: (address: string) => Promise<void> | undefined

  constructor(
    terms: TermStore,
    clock: Clock,
    resetConnections: (address: string) => Promise<void> | undefined,
  ) {
    this.#terms = terms
    this.#clock = clock
    this.#resetConnections = resetConnections
  }

  /** Call before the fence opens. Resets the connections of earlier terms, unless the voters vouch for them. */
  async beginTerm(address: string, token: number, lease: TermLease, leaseMs: number): Promise<void> {
    const earlier = this.#terms.get(address)
    const continues = (): boolean => earlier !== undefined && lease.continues?.(earlier) === true
    // The lease begins with the first majority, and the proof may need another voter. Two heartbeats allow for a lost packet.
    const deadline = this.#clock.now() + (earlier === undefined ? 0 : leaseMs / 4)
    while (!continues() && this.#clock.now() < deadline) await sleep(this.#clock, pollMs)
    if (!continues()) await this.reset(address)
    this.#terms.set(address, token)
  }

  /** Another host has a term, so connections that were kept can only occupy the backend. */
  async onOtherTerm(address: string): Promise<void> {
    if (this.#terms.get(address) !== undefined) await this.reset(address)
  }

  /** The fence is resetting the connections. */
  forget(address: string): void {
    if (this.#terms.get(address) !== undefined) this.#terms.set(address, undefined)
  }

  async reset(address: string): Promise<void> {
    this.forget(address)
    // Not every kernel can destroy sockets.
    await this.#resetConnections(address)?.catch(() => {})
  }
}
