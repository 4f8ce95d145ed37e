import type { Clock } from '@carillon/runtime'
import { backOffMs, type Sleep, sleep } from '@carillon/runtime/unstable'
import { unavailable } from './errors.ts'

/** Pauses after consecutive rate-limited responses, unless `Retry-After` asks for more. */
const backOff = { firstMs: 1000, maxMs: 60_000 }

/** The longest `Retry-After` that is honoured. */
const maxPauseMs = 3_600_000

/** A request fails instead of waiting longer than this, so that the Service's event can show the reason. */
const maxWaitMs = 10_000

/** How long requests stay sequential after a pause. */
const sequentialMs = 60_000

/** Honours a server's rate limit: pauses all requests, and then sends them one at a time for a while. */
export class Throttle implements Disposable {
  readonly #clock: Clock
  #pausedUntil = Number.NEGATIVE_INFINITY
  #reason = ''
  #consecutivePauses = 0
  #queue: Promise<unknown> = Promise.resolve()
  #wait: Sleep | undefined
  #isClosed = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Runs a request as soon as the limit allows. Rejects with `IPAM_UNAVAILABLE` during a long pause. */
  run<T>(request: () => Promise<T>): Promise<T> {
    if (this.#clock.now() >= this.#pausedUntil + sequentialMs) return request()
    const result = this.#queue.then(() => this.#waitForPause()).then(request)
    this.#queue = result.catch(() => {})
    return result
  }

  /** Starts or extends a pause. `retryAfter`: the header, in seconds or as a date (RFC 9110, section 10.2.3). */
  pause(reason: string, retryAfter = ''): void {
    const now = this.#clock.now()
    // Responses to concurrent requests count as one.
    if (now >= this.#pausedUntil) this.#consecutivePauses++
    const requestedMs = /^\d+$/.test(retryAfter)
      ? Number(retryAfter) * 1000
      : Date.parse(retryAfter) - this.#clock.date().getTime() || 0
    const ms = Math.max(backOffMs(backOff, this.#consecutivePauses), Math.min(requestedMs, maxPauseMs))
    this.#pausedUntil = Math.max(this.#pausedUntil, now + ms)
    this.#reason = reason
  }

  /** Notes a response that was not rate-limited. */
  accepted(): void {
    if (this.#clock.now() >= this.#pausedUntil) this.#consecutivePauses = 0
  }

  /** Fails the requests that are waiting. */
  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#wait?.wake()
  }

  async #waitForPause(): Promise<void> {
    for (;;) {
      const retryAfterMs = this.#pausedUntil - this.#clock.now()
      if (this.#isClosed || retryAfterMs > maxWaitMs) throw unavailable(this.#reason, { retryAfterMs })
      if (retryAfterMs <= 0) return
      this.#wait = sleep(this.#clock, retryAfterMs)
      await this.#wait
    }
  }
}
