import type { Clock } from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'

/** The sessions of all nodes return within this time of each other after a router's restart. */
const yieldMs = 10_000

interface Coverage {
  /** See `Routing.routers`. */
  readonly own: readonly number[]
  readonly peers: readonly (readonly number[])[]
  /** This node has sessions, and all are established. */
  readonly isComplete: boolean
  /** This node holds a VIP with a single owner. */
  readonly isOwner: boolean
}

/** Decides whether this node leaves the VIPs with a single owner to a peer that has all its routers, and more. */
export class RouterCoverage implements Disposable {
  lacksRouters = false
  readonly #clock: Clock
  readonly #timer: Debounce
  /** Since when the sessions have contradicted `lacksRouters`. */
  #since: number | undefined

  constructor(clock: Clock, changed: () => void) {
    this.#clock = clock
    this.#timer = new Debounce(clock, changed)
  }

  update({ own, peers, isComplete, isOwner }: Coverage): void {
    const isOutdone = peers.some(other => other.length > own.length && own.every(id => other.includes(id)))
    // While no node has a session, a move would help no client.
    const hasSessions = own.length > 0 || isOutdone
    if (isOutdone === this.lacksRouters || !hasSessions) {
      this.#since = undefined
      return
    }

    // A standby loses no VIP by yielding, and a node with all its sessions has nothing to wait for.
    const isImmediate = isOutdone ? !isOwner : isComplete
    this.#since ??= this.#clock.now()
    const leftMs = isImmediate ? 0 : this.#since + yieldMs - this.#clock.now()
    if (leftMs > 0) {
      this.#timer.within(leftMs)
      return
    }
    this.lacksRouters = isOutdone
    this.#since = undefined
  }

  [Symbol.dispose](): void {
    this.#timer.cancel()
  }
}
