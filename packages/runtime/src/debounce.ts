import type { Clock } from './clock.ts'

/**
 * Cooldown after an expensive task, as a multiple of its duration. Changes during the cooldown are batched,
 * which limits the task's share of the CPU.
 */
export const cooldownFactor = 4

/** Combines calls: `run` is called once, within the shortest of the requested delays. */
export class Debounce {
  readonly #clock: Clock
  readonly #run: () => void
  #scheduled: { readonly at: number; readonly cancel: () => void } | undefined
  #ranAt = Number.NEGATIVE_INFINITY

  constructor(clock: Clock, run: () => void) {
    this.#clock = clock
    this.#run = run
  }

  /** Runs within `ms`. */
  within(ms: number): void {
    const at = this.#clock.now() + ms
    if (this.#scheduled && this.#scheduled.at <= at) return
    this.#scheduled?.cancel()
    this.#scheduled = { at, cancel: this.#clock.after(ms, () => this.now()) }
  }

  /** The time since the last run ended. */
  get idleMs(): number {
    return this.#clock.now() - this.#ranAt
  }

  /** Runs as soon as `gapMs` have passed since the last run, which may be at once. */
  throttle(gapMs: number): void {
    if (this.idleMs >= gapMs) this.now()
    else this.within(gapMs - this.idleMs)
  }

  /** Runs at once. */
  now(): void {
    this.cancel()
    this.#run()
    this.#ranAt = this.#clock.now()
  }

  /** Cancels the pending run. */
  cancel(): void {
    this.#scheduled?.cancel()
    this.#scheduled = undefined
  }
}

/** Returns a function that queues `run` as a microtask, unless it is already queued. */
export function coalesce(run: () => void): () => void {
  let isQueued = false
  return () => {
    if (isQueued) return
    isQueued = true
    queueMicrotask(() => {
      isQueued = false
      run()
    })
  }
}
