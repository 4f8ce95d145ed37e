import type { Clock } from '@carillon/runtime'

/** The timeouts that a slot can be armed with: 10 ms to 10 s, four in each doubling. A rule cannot take a timeout from a packet. */
export const slotTimeoutsMs: readonly number[] = Array.from({ length: 41 }, (_, i) =>
  Math.floor(10 * 2 ** (i / 4)),
)

export type Slot = 0 | 1

/** Each command takes effect before it returns, and throws if the kernel has not applied it. */
export interface SlotCommands {
  /** Withdraws the slot's confirmation, and starts its timeout. `step` is an index of `slotTimeoutsMs`. */
  arm(slot: Slot, step: number): void
  confirm(slot: Slot): void
  revoke(slot: Slot): void
}

/** The time between reading the clock and arming a slot, unless the process is paused. */
const slackMs = 1
const maxAttempts = 3

/**
 * Follows a lease with two timers in the kernel. Traffic passes while a slot is armed and confirmed.
 *
 * A pause before `arm` would move the slot's end beyond the lease. So the clock is read again afterwards, and only a slot that ends
 * in time is confirmed. A late `confirm` is harmless, because the timeout is running by then. Meanwhile the other slot carries the traffic.
 */
export class Slots {
  readonly #commands: SlotCommands
  readonly #clock: Pick<Clock, 'now'>
  /** The latest time at which each slot may stop passing traffic. */
  readonly #ends: [number, number] = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY]
  #spare: Slot = 0

  constructor(commands: SlotCommands, clock: Pick<Clock, 'now'>) {
    this.#commands = commands
    this.#clock = clock
  }

  /** Passes traffic for most of the remaining time, and never beyond it. Returns that time, or undefined if the fence is closed. */
  follow(remainingMs: () => number): number | undefined {
    const timeoutMs = this.#armSpare(remainingMs)
    // A lease can also become shorter.
    const leftMs = remainingMs()
    const end = this.#clock.now() + leftMs
    for (const slot of [0, 1] as const) {
      const isNew = timeoutMs !== undefined && slot !== this.#spare
      if (isNew || (leftMs > 0 && this.#ends[slot] <= end)) continue
      this.#commands.revoke(slot)
      this.#ends[slot] = Number.NEGATIVE_INFINITY
    }
    return timeoutMs
  }

  #armSpare(remainingMs: () => number): number | undefined {
    const slot = this.#spare
    for (let attempt = 0; attempt < maxAttempts; attempt++) {
      const availableMs = remainingMs() - slackMs
      const step = slotTimeoutsMs.findLastIndex(ms => ms <= availableMs)
      const timeoutMs = slotTimeoutsMs[step]
      if (timeoutMs === undefined) return undefined
      this.#commands.arm(slot, step)
      this.#ends[slot] = this.#clock.now() + timeoutMs
      if (remainingMs() < timeoutMs) continue
      this.#commands.confirm(slot)
      this.#spare = slot === 0 ? 1 : 0
      return timeoutMs
    }
    return undefined
  }
}
