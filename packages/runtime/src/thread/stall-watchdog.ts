import type { Clock } from '../clock.ts'

/** Longest interval between pings, in milliseconds. */
const maxIntervalMs = 1000

interface StallWatchdogOptions {
  readonly clock: Clock
  readonly timeoutMs: number
  /** Resolves once the main thread has handled this request and all earlier events. */
  readonly ping: () => Promise<void>
  /** The main thread has not run for `timeoutMs`. Called again if it stalls again before `resumed`. */
  readonly stalled: () => void
  /** The main thread has handled the events that `stalled` emitted. */
  readonly resumed: () => void
}

/**
 * Detects a stalled main thread by pinging it, one ping at a time.
 *
 * The timeout runs from the time that a ping is due, so a stall shorter than `timeoutMs` is never reported,
 * and a longer stall at most one interval late. If the watchdog is stalled too, because it runs in the main
 * thread or the whole process is paused, it reports the stall afterwards.
 */
export class StallWatchdog {
  readonly #options: StallWatchdogOptions
  #cancel = (): void => {}
  #isStopped = false

  constructor(options: StallWatchdogOptions) {
    this.#options = options
  }

  start(): void {
    const { clock, timeoutMs } = this.#options
    const intervalMs = Math.min(timeoutMs / 4, maxIntervalMs)
    const dueAt = clock.now() + intervalMs
    this.#cancel = clock.after(intervalMs, () => void this.#check(clock.now() - dueAt >= timeoutMs))
  }

  stop(): void {
    this.#isStopped = true
    this.#cancel()
  }

  async #check(wasPaused: boolean): Promise<void> {
    const { stalled, resumed } = this.#options
    if (wasPaused) stalled()
    const isStalled = wasPaused || !(await this.#respondsInTime())
    // The late response is older than the events of `stalled`, so resuming takes another ping.
    if (isStalled) while (!this.#isStopped && !(await this.#respondsInTime()));
    if (this.#isStopped) return
    if (isStalled) resumed()
    this.start()
  }

  /** Pings the main thread, and waits for the response even after the timeout has reported a stall. */
  async #respondsInTime(): Promise<boolean> {
    const { clock, timeoutMs, ping, stalled } = this.#options
    let isInTime = true
    this.#cancel = clock.after(timeoutMs, () => {
      isInTime = false
      stalled()
    })
    await ping()
    this.#cancel()
    return isInTime
  }
}
