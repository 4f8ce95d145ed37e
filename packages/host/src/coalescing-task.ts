import type { CarillonError, Clock, Logger } from '@carillon/runtime'
import { cooldownFactor, Debounce, type Sleep, sleep } from '@carillon/runtime/unstable'
import { toHostError } from './host-error.ts'

export interface CoalescingTaskOptions {
  readonly clock: Clock
  readonly work: () => Promise<void>
  readonly log: Logger
  /** Log message for a failed run. */
  readonly failureMessage: string
  /** Called after each run. */
  readonly done?: () => void
  readonly retryMs: number
  /** @default no limit */
  readonly maxCooldownMs?: number
}

/**
 * Runs a task on demand, one run at a time. Requests during a run coalesce into one further run, and a failed
 * run is retried. Each run is followed by a cooldown proportional to its duration.
 */
export class CoalescingTask implements Disposable {
  readonly #options: CoalescingTaskOptions
  #current: Promise<void> = Promise.resolve()
  #next: Promise<void> | undefined
  #cooldownEndsAt = 0
  #error: CarillonError | undefined
  #failures = 0
  #closed = false
  readonly #retry: Debounce
  #cooldown: Sleep | undefined

  constructor(options: CoalescingTaskOptions) {
    this.#options = options
    this.#retry = new Debounce(options.clock, () => void this.update())
  }

  /** The error of the last run, if it failed. */
  get error(): CarillonError | undefined {
    return this.#error
  }

  /** The error of the last run, if the run before it failed too. A single failure is usually a race with a firewall reload. */
  get lastingError(): CarillonError | undefined {
    return this.#failures > 1 ? this.#error : undefined
  }

  /** Whether a further run has been requested. */
  get isPending(): boolean {
    return this.#next !== undefined
  }

  /** Requests a run. Resolves once a run that started after this call has succeeded or failed. */
  update(): Promise<void> {
    this.#next ??= this.#closed ? Promise.resolve() : this.#begin()
    return this.#next
  }

  /** Ends the cooldown after the last run, so that urgent work starts at once. */
  skipCooldown(): void {
    this.#cooldownEndsAt = 0
    this.#cooldown?.wake()
  }

  async #begin(): Promise<void> {
    await this.#current
    const { clock } = this.#options
    const ms = this.#cooldownEndsAt - clock.now()
    if (ms > 0 && !this.#closed) this.#cooldown = sleep(clock, ms)
    await this.#cooldown
    this.#next = undefined
    if (this.#closed) return
    this.#current = this.#run()
    await this.#current
  }

  async #run(): Promise<void> {
    const { clock, work, done, retryMs, log, failureMessage, maxCooldownMs = Infinity } = this.#options
    this.#retry.cancel()
    const from = clock.now()
    try {
      await work()
      this.#error = undefined
      this.#failures = 0
    } catch (error) {
      const failure = toHostError(error)
      if (failure.message !== this.#error?.message) log.error({ err: failure }, failureMessage)
      this.#error = failure
      this.#failures++
      if (!this.#closed) this.#retry.within(retryMs)
    }
    done?.()
    this.#cooldownEndsAt = clock.now() + Math.min(maxCooldownMs, cooldownFactor * (clock.now() - from))
  }

  /** Resolves when the current run has finished. */
  async idle(): Promise<void> {
    await this.#current
  }

  [Symbol.dispose](): void {
    this.#closed = true
    this.#retry.cancel()
    this.#cooldown?.wake()
  }
}
