import type { Clock } from '../clock.ts'
import { TimerQueue } from '../timer-queue.ts'

/** The most timers that `run` handles in one turn of the event loop. */
const maxBatch = 256

/**
 * A clock that a test advances. Timers run in order of time, and then in the order of their creation.
 *
 * @example
 * ```ts
 * import { FakeClock } from 'carillon/testing'
 *
 * const clock = new FakeClock()
 * clock.after(60_000, () => console.log('a minute later, at once'))
 * clock.advance(60_000)
 * ```
 */
export class FakeClock implements Clock {
  #now = 0
  readonly #start: number
  readonly #timers = new TimerQueue()

  /** `start`: the result of `date()` at time 0. */
  constructor(start: Date = new Date('2026-01-01T00:00:00Z')) {
    this.#start = start.getTime()
  }

  /** The milliseconds by which the clock has advanced. */
  now(): number {
    return this.#now
  }

  /** The wall-clock time, which advances with `now()`. */
  date(): Date {
    return new Date(this.#start + this.#now)
  }

  /** Runs `run` once the clock has advanced by `ms` milliseconds. Returns a function that cancels the timer. */
  after(ms: number, run: () => void): () => void {
    return this.#timers.plan(this.#now + Math.max(0, ms), run)
  }

  /** The number of pending timers. */
  get pending(): number {
    return this.#timers.size
  }

  /** Advances by `ms` milliseconds, and runs the timers that expire. */
  advance(ms: number): void {
    const until = this.#now + ms
    for (let timer = this.#timers.take(until); timer; timer = this.#timers.take(until)) {
      this.#now = Math.max(this.#now, timer.at)
      timer.run()
    }
    this.#now = until
  }

  /** As `advance`, but waits for promises after every timer. */
  async advanceAsync(ms: number): Promise<void> {
    const until = this.#now + ms
    await settle()
    for (let timer = this.#timers.take(until); timer; timer = this.#timers.take(until)) {
      this.#now = Math.max(this.#now, timer.at)
      timer.run()
      await settle()
    }
    this.#now = until
  }

  /**
   * As `advanceAsync`, but several times faster: between timers it waits for promises and ticks, and not for a turn of the
   * event loop. Use it for code that does no real I/O.
   */
  run(ms: number): Promise<void> {
    const until = this.#now + ms
    return new Promise((resolve, reject) => {
      let isDone = false
      let queued = 0
      let batch = 1
      // Node runs all promises and ticks between two immediates, also within one turn.
      const enqueue = (): void => {
        batch = Math.min(4 * batch, maxBatch)
        for (; queued < batch; queued++) setImmediate(step)
      }
      const step = (): void => {
        if (isDone) return
        const timer = this.#timers.take(until)
        this.#now = Math.max(this.#now, timer?.at ?? until)
        isDone = timer === undefined
        try {
          timer?.run()
        } catch (error) {
          isDone = true
          reject(error)
        }
        if (isDone) resolve()
        else if (--queued === 0) enqueue()
      }
      enqueue()
    })
  }

  /** Advances the clock without running timers: simulates a stopped process. */
  freeze(ms: number): void {
    this.#now += ms
    this.advance(0)
  }
}

/** Waits for resolved promises, and for the ticks and immediates that streams need. */
export async function settle(): Promise<void> {
  for (let i = 0; i < 3; i++) await new Promise(resolve => setImmediate(resolve))
}
