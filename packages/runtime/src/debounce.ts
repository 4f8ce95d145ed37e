import type { Clock } from './clock.ts'

/**
 * Cooldown after an expensive task, as a multiple of its duration. Changes during the cooldown are batched,
 * which limits the task's share of the CPU.
 */
export const cooldownFactor = 4

/** Upper limit of `Debounce.cooldownMs`, so that a failure in a burst still takes effect promptly. */
const maxCooldownMs = 150

/** Combines calls: `run` is called once, within the shortest of the requested delays. */
export class Debounce {
  readonly #clock: Clock
  readonly #run: () => void
  #scheduled: { readonly at: number; readonly cancel: () => void } | undefined
  #ranAt = Number.NEGATIVE_INFINITY
  #tookMs = 0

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

  /** The rest of the cooldown after the last run. 0 after a pause, so only the later calls of a burst wait. */
  get cooldownMs(): number {
    return Math.max(0, Math.min(cooldownFactor * this.#tookMs, maxCooldownMs) - this.idleMs)
  }

  /** Runs as soon as `gapMs` have passed since the last run, which may be at once. */
  throttle(gapMs: number): void {
    if (this.idleMs >= gapMs) this.now()
    else this.within(gapMs - this.idleMs)
  }

  /** Runs at once. */
  now(): void {
    this.cancel()
    const startedAt = this.#clock.now()
    this.#run()
    this.#ranAt = this.#clock.now()
    this.#tookMs = this.#ranAt - startedAt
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
