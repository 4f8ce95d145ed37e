import type { Clock, Network } from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'

/** In the order of their priority. `request` covers probes and address resolution. */
const kinds = ['reply', 'announcement', 'request', 'repeat'] as const
export type FrameKind = (typeof kinds)[number]

/** Longer than a second, because frames can arrive closer together than they were sent. */
const windowMs = 1050
/** The rest is kept for replies: a host that probes for a VIP takes a late reply for a failed owner. */
const unsolicitedShare = 0.75
/** The most frames of a repeat. Every other kind has one. */
const repeatFrames = 3
/** A policer may allow only a short burst, so further unsolicited frames are evenly spaced. */
const burstFrames = 4
/** The smallest budget with room for a repeat and for replies. */
export const minFrameBudget = 5

const budgets = new WeakMap<Network, Map<number, FrameBudget>>()

/**
 * Limits the ARP and NDP frames of one interface in any second. It queues actions and not frames, so that an action can check whether
 * it is still valid when its turn comes.
 */
export class FrameBudget {
  readonly #clock: Clock
  readonly #timer: Debounce
  readonly #queues = new Map(kinds.map(kind => [kind, new Map<unknown, () => void>()]))
  /** The limit that each user has asked for. The lowest applies. */
  readonly #limits = new Map<object, number>()
  /** The send times of the latest frames, oldest first. */
  readonly #all: number[] = []
  readonly #unsolicited: number[] = []
  /** When the next unsolicited frame would be due at an even pace. */
  #pacedAt = Number.NEGATIVE_INFINITY
  #running: FrameKind | undefined

  /** Returns the budget that all announcers of a thread share for an interface. */
  static join(network: Network, link: number, clock: Clock, user: object, limit: number): FrameBudget {
    const byLink = budgets.get(network) ?? new Map<number, FrameBudget>()
    const budget = byLink.get(link) ?? new FrameBudget(clock)
    for (const [index, other] of byLink) if (other.#isUnused) byLink.delete(index)
    budgets.set(network, byLink.set(link, budget))
    budget.#limits.set(user, limit)
    return budget
  }

  private constructor(clock: Clock) {
    this.#clock = clock
    this.#timer = new Debounce(clock, () => this.#drain())
  }

  /** The actions of the user still run, and must send nothing. */
  leave(user: object): void {
    if (this.#limits.delete(user)) this.#drain()
  }

  /** Whether a reply may be sent at once. */
  get mayReply(): boolean {
    return this.#dueAt('reply') <= this.#clock.now()
  }

  /** Runs an action when there is room. It replaces a waiting action of the same kind and key. */
  run(kind: FrameKind, key: unknown, action: () => void): void {
    const queue = this.#queues.get(kind)
    // A client repeats its request after a second.
    if (kind === 'reply' && (queue?.size ?? 0) >= this.#limit) return
    queue?.set(key, action)
    this.#drain()
  }

  /** Records a frame. */
  count(): void {
    const now = this.#clock.now()
    const isReply = (this.#running ?? 'reply') === 'reply'
    for (const times of isReply ? [this.#all] : [this.#all, this.#unsolicited])
      if (times.push(now) > this.#limit) times.shift()
    if (!isReply) this.#pacedAt = Math.max(this.#pacedAt, now) + windowMs / this.#limit
  }

  get #limit(): number {
    return Math.min(...this.#limits.values())
  }

  get #isUnused(): boolean {
    return this.#limits.size === 0 && this.#clock.now() - (this.#all.at(-1) ?? 0) > windowMs
  }

  #dueAt(kind: FrameKind): number {
    if (this.#limits.size === 0) return 0
    const [limit, frames] = [this.#limit, kind === 'repeat' ? repeatFrames : 1]
    const roomAt = (times: readonly number[], max: number): number =>
      (times.at(frames - 1 - max) ?? Number.NEGATIVE_INFINITY) + windowMs
    if (kind === 'reply') return roomAt(this.#all, limit)
    return Math.max(
      roomAt(this.#all, limit),
      roomAt(this.#unsolicited, Math.floor(limit * unsolicitedShare)),
      this.#pacedAt - ((burstFrames - frames) * windowMs) / limit,
    )
  }

  #drain(): void {
    if (this.#running) return
    this.#timer.cancel()
    for (;;) {
      const [kind, queue] = [...this.#queues].find(([, { size }]) => size > 0) ?? []
      if (!kind || !queue) return
      const waitMs = this.#dueAt(kind) - this.#clock.now()
      if (waitMs > 0) {
        this.#timer.within(Math.ceil(waitMs))
        return
      }
      const [[key, action] = []] = queue
      queue.delete(key)
      this.#running = kind
      try {
        action?.()
      } finally {
        this.#running = undefined
      }
    }
  }
}
