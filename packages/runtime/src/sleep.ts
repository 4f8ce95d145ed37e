import type { Clock } from './clock.ts'

/** A wait that can end early. */
export interface Sleep<T = void> extends Promise<T | undefined> {
  /** Cancels the timer, and resolves the wait with `value`. */
  readonly wake: (value: T) => void
}

/** Resolves with undefined after `ms`, unless `wake` is called first. */
export function sleep<T = void>(clock: Clock, ms: number): Sleep<T> {
  let resolve: (value: T | undefined) => void
  const promise = new Promise<T | undefined>(settle => {
    resolve = settle
  })
  const cancel = clock.after(ms, () => resolve(undefined))
  const wake = (value: T): void => {
    cancel()
    resolve(value)
  }
  return Object.assign(promise, { wake })
}

/** Settles as `work` does, or resolves with undefined after `ms`. Leaves no timer behind. */
export function within<T>(clock: Clock, ms: number, work: Promise<T>): Promise<T | undefined> {
  const timeout = sleep<undefined>(clock, ms)
  return Promise.race([work, timeout]).finally(() => timeout.wake(undefined))
}
