const firstMs = 1000
const maxMs = 64_000
/** A refusal after this long without one counts as the first. */
const resetMs = 4 * maxMs

/** Exponential back-off after repeated NAKs. The first NAK causes no delay. */
export class RefusalBackoff {
  #delayMs = 0
  #refusedAt = Number.NEGATIVE_INFINITY

  /** The end of the delay, in milliseconds of the clock. */
  get endsAt(): number {
    return this.#refusedAt + this.#delayMs
  }

  onRefused(now: number): void {
    const isRepeated = now - this.#refusedAt < resetMs
    this.#delayMs = isRepeated ? Math.min(Math.max(firstMs, 2 * this.#delayMs), maxMs) : 0
    this.#refusedAt = now
  }

  reset(): void {
    this.#refusedAt = Number.NEGATIVE_INFINITY
  }
}
