import type { Clock } from './clock.ts'

/** At most one timer per key. */
export class Timers<Key = string> {
  readonly #clock: Clock
  readonly #cancels = new Map<Key, () => void>()
  /** The keys whose timer has neither expired nor been cancelled. */
  readonly pending: ReadonlyMap<Key, unknown> = this.#cancels

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Replaces the timer of `key`. */
  set(key: Key, ms: number, run: () => void): void {
    this.cancel(key)
    const cancel = this.#clock.after(ms, () => {
      this.#cancels.delete(key)
      run()
    })
    this.#cancels.set(key, cancel)
  }

  cancel(key: Key): void {
    this.#cancels.get(key)?.()
    this.#cancels.delete(key)
  }

  cancelAll(): void {
    for (const key of this.#cancels.keys()) this.cancel(key)
  }
}
