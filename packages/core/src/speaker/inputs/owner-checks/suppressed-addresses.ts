import type { Clock } from '@carillon/runtime'
import { backOffMs, Debounce, sameSet } from '@carillon/runtime/unstable'

interface Suppression {
  readonly until: number
  readonly ms: number
}

/**
 * Initial and maximum duration of a suppression, which doubles on each recurrence. If the fault persists,
 * each failback costs clients a few seconds of downtime, so failbacks must be rare.
 */
const initialMs = 600_000
const maxMs = 3_600_000

/**
 * The address ranges (`a-b`) for which this node temporarily takes the lowest priority, because its ARP or
 * NDP replies do not reach the network. Only an owner is probed, so the only way to test for recovery is to
 * let the suppression expire.
 */
export class SuppressedAddresses implements Disposable {
  readonly #clock: Clock
  readonly #changed: () => void
  readonly #byRange = new Map<string, Suppression>()
  #ranges: ReadonlySet<string> = new Set()
  readonly #expiry: Debounce

  constructor(clock: Clock, changed: () => void) {
    this.#clock = clock
    this.#changed = changed
    this.#expiry = new Debounce(clock, () => this.#update())
  }

  /** The currently suppressed ranges. A new set after each change. */
  get ranges(): ReadonlySet<string> {
    return this.#ranges
  }

  add(ranges: readonly string[]): void {
    const now = this.#clock.now()
    for (const range of ranges) {
      const before = this.#byRange.get(range)
      if (before && now < before.until) continue
      // The back-off resets once the range has stayed healthy for as long as its last suppression lasted.
      const isRecurrence = before !== undefined && now < before.until + before.ms
      const ms = isRecurrence ? backOffMs({ firstMs: before.ms, maxMs }, 2) : initialMs
      this.#byRange.set(range, { until: now + ms, ms })
    }
    this.#update()
  }

  #update(): void {
    const now = this.#clock.now()
    const active = [...this.#byRange].filter(([, { until }]) => now < until)
    for (const [, { until }] of active) this.#expiry.within(until - now)
    const ranges = new Set(active.map(([range]) => range))
    if (sameSet(ranges, this.#ranges)) return
    this.#ranges = ranges
    this.#changed()
  }

  [Symbol.dispose](): void {
    this.#expiry.cancel()
  }
}
