import type { Clock } from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'
import type { Peers } from '../peers.ts'

/** How long a peer's health checks must have passed before the peer counts as steady. */
const steadyMs = 60_000
/** How long all peers must have been unhealthy before they count as failing. Gives the owner time to recover. */
const recoveryMs = 10_000

/**
 * Summary of the peers' health checks.
 *
 * - `steady`: at least one peer is healthy and has reported no failure for `steadyMs`, so a failover is
 *   likely to last.
 * - `failing`: no peer has been healthy for `recoveryMs`.
 * - `unsteady`: anything in between.
 */
export type PeerState = 'steady' | 'unsteady' | 'failing'

/** Tracks the peers' health, so that an address leaves an overloaded node only if a peer would serve it better. */
export class PeerHealth implements Disposable {
  readonly #clock: Clock
  readonly #peers: Pick<Peers, 'others' | 'metadataOf'>
  readonly #recovery: Debounce
  /** By peer, when its health checks last recovered. Infinite while a check is failing, as updates can be minutes apart. */
  readonly #recoveredAt = new Map<string, number>()
  /** The last time that any peer was healthy. */
  #healthyAt: number

  /** @param changed called when a timer changes the result of `update` */
  constructor(clock: Clock, peers: Pick<Peers, 'others' | 'metadataOf'>, changed: () => void) {
    this.#clock = clock
    this.#peers = peers
    this.#recovery = new Debounce(clock, changed)
    this.#healthyAt = clock.now()
  }

  /** Call once per plan. */
  update(): PeerState {
    const now = this.#clock.now()
    const members = this.#peers.others()
    const names = new Set(members.map(({ name }) => name))
    for (const name of this.#recoveredAt.keys()) if (!names.has(name)) this.#recoveredAt.delete(name)
    let [isAnyHealthy, isSteady] = [false, false]
    for (const member of members) {
      const metadata = this.#peers.metadataOf(member)
      if (!metadata) continue
      const { unable, last: lowestPriority, lost: deprioritized, unserved: unhealthy } = metadata
      const recoveredAt = unhealthy
        ? Number.POSITIVE_INFINITY
        : Math.min(now, this.#recoveredAt.get(member.name) ?? Number.NEGATIVE_INFINITY)
      this.#recoveredAt.set(member.name, recoveredAt)
      const isHealthy =
        (unable.ipv4 === undefined || unable.ipv6 === undefined) &&
        !lowestPriority &&
        !deprioritized &&
        !unhealthy
      if (!isHealthy) continue
      isAnyHealthy = true
      if (now - recoveredAt >= steadyMs) isSteady = true
    }
    if (isAnyHealthy) this.#healthyAt = now
    const remainingMs = this.#healthyAt + recoveryMs - now
    if (isAnyHealthy || remainingMs <= 0) this.#recovery.cancel()
    else this.#recovery.within(remainingMs)
    return isSteady ? 'steady' : remainingMs <= 0 ? 'failing' : 'unsteady'
  }

  [Symbol.dispose](): void {
    this.#recovery.cancel()
  }
}
