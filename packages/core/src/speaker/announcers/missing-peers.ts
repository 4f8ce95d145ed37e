import type { Clock, Membership } from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'
import { missingPeerMs } from '../timeouts.ts'

interface MissingPeersContext {
  readonly clock: Clock
  readonly membership: Membership | undefined
  /** A peer may have claimed any VIP of this node after this time, and cannot report that. */
  readonly mayHaveClaimed: (lostAt: number) => void
}

/** What this node knows about its own connection. */
export interface Connectivity {
  readonly isIsolated: boolean
  /** Whether its gateways or clients reply. Undefined if it knows none. */
  readonly doUplinksReply: boolean | undefined
}

/**
 * Finds the peers that may have taken over during an outage of this node, and then failed.
 *
 * An outage lasts while an uplink is silent, or while this node is isolated and has no uplink to test. Peers that return afterwards
 * report their own external claims. If the uplinks reply throughout, there is no outage, so the failure of a standby repeats no hook.
 */
export class MissingPeers implements Disposable {
  readonly #context: MissingPeersContext
  readonly #timer: Debounce
  #alive: ReadonlySet<string> | undefined
  /** When each peer that is not alive was lost. */
  readonly #lostAt = new Map<string, number>()
  /** When each peer has returned, since the outage began. */
  readonly #returnedAt = new Map<string, number>()
  /** The start of the outage whose peers have not been checked yet. */
  #outageAt: number | undefined
  /** The end of that outage. */
  #recoveredAt: number | undefined
  #wasUplinkSilent = false

  constructor(context: MissingPeersContext) {
    this.#context = context
    this.#timer = new Debounce(context.clock, () => this.#check())
  }

  /** Call after each plan. */
  update({ isIsolated, doUplinksReply }: Connectivity): void {
    const now = this.#context.clock.now()
    const isConnected = doUplinksReply ?? !isIsolated
    this.#followMembers(now, isConnected && !isIsolated)
    if (!isConnected) {
      this.#outageAt ??= now
      this.#recoveredAt = undefined
      this.#wasUplinkSilent ||= doUplinksReply === false
      this.#timer.cancel()
    } else if (isIsolated && !this.#wasUplinkSilent) {
      // The first client of a quiet segment is no sign that a link has recovered.
      this.#outageAt = undefined
      this.#returnedAt.clear()
    } else if (this.#outageAt !== undefined) {
      this.#recoveredAt ??= now
      this.#timer.within(missingPeerMs)
    }
  }

  #followMembers(now: number, isConnected: boolean): void {
    const alive = this.#context.membership?.alive()
    if (alive === this.#alive) return
    for (const name of this.#alive ?? []) {
      // A peer that fails after the outage can have taken over only until it returned.
      const returnedAt = isConnected ? this.#returnedAt.get(name) : undefined
      this.#lostAt.set(name, returnedAt ?? now)
    }
    for (const name of alive ?? []) {
      this.#lostAt.delete(name)
      if (this.#outageAt !== undefined && !this.#alive?.has(name)) this.#returnedAt.set(name, now)
    }
    this.#alive = alive
  }

  #check(): void {
    const { membership, mayHaveClaimed } = this.#context
    // Gossip notices an outage before the uplink check does.
    const since = (this.#outageAt ?? Number.POSITIVE_INFINITY) - missingPeerMs
    for (const { name, liveness } of membership?.members() ?? [])
      if (liveness === 'left') this.#lostAt.delete(name)
    const lostAt = Math.max(...this.#lostAt.values())
    this.#lostAt.clear()
    this.#returnedAt.clear()
    this.#outageAt = undefined
    this.#wasUplinkSilent = false
    // The outage cannot have hidden the takeover of a VIP that this node has claimed since.
    if (lostAt >= since) mayHaveClaimed(Math.min(lostAt, this.#recoveredAt ?? lostAt))
  }

  [Symbol.dispose](): void {
    this.#timer.cancel()
  }
}
