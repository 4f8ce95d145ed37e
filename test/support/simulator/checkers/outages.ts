import type { Clock } from '@carillon/core'

/** Measures the outages of one VIP. Each moment counts by the share of the traffic that is lost. */
export class Outages {
  readonly lengthsMs: number[] = []
  /** The start of the current outage. */
  since: number | undefined
  readonly #clock: Clock
  #lostShare = 0
  #lostMs = 0
  #recordedAt = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** @param lostShare from 0 to 1, until the next call */
  record(lostShare: number): void {
    const now = this.#clock.now()
    this.#lostMs += this.#lostShare * (now - this.#recordedAt)
    this.#lostShare = lostShare
    this.#recordedAt = now

    if (lostShare > 0) this.since ??= now
    else if (this.since !== undefined) {
      this.lengthsMs.push(this.#lostMs)
      this.#lostMs = 0
      this.since = undefined
    }
  }
}
