import type { Clock } from '@carillon/runtime'
import type { Check } from './check.ts'
import { messageOf } from './probe-result.ts'

/** A failure within this time of the previous failure counts as a flap. */
const flapWindowMs = 60_000
/** Fraction by which `#peakLatencyMs` decays with each successful probe. */
const latencyDecay = 0.1
/** The adaptive timeout is this multiple of the recent peak latency. */
const timeoutFactor = 3
/** A slow target that passed within this many periods is busy rather than broken. Doubles with each flap. */
const busyPeriods = 8
/** Maximum number of times that `busyPeriods` is doubled. */
const maxBusyFlaps = 2
/** Maximum number of times that the success threshold is doubled. */
const maxFlaps = 4

/**
 * Runs a health check periodically, one probe at a time, and debounces the results.
 *
 * The first result applies immediately. After that, the state changes only after `failureThreshold`
 * consecutive failures or `#successesToRecover` consecutive successes. A probe that fails after blocking for
 * several periods counts once per period.
 */
export class CheckLoop implements Disposable {
  readonly check: Check
  readonly #clock: Clock
  readonly #changed: () => void
  #failure: string | undefined
  #isBusy = false
  #passedAt = Number.NEGATIVE_INFINITY
  /** Consecutive results that contradict the current state. */
  #consecutiveResults = 0
  #failedAt = Number.NEGATIVE_INFINITY
  #flapCount = 0
  /** Decaying maximum of the latency of successful probes. */
  #peakLatencyMs = 0
  #cancel: (() => void) | undefined
  /** Counts the calls of `start`. The probes of an earlier run have no effect. */
  #run = 0
  #closed = false

  constructor(check: Check, clock: Clock, changed: () => void) {
    this.check = check
    this.#clock = clock
    this.#changed = changed
  }

  /** The reason why the check is failing, or undefined if it is passing. */
  get failure(): string | undefined {
    return this.#failure
  }

  /**
   * Whether the check fails only because the target is slow: the last probe was not a prompt failure, and a
   * recent probe passed.
   */
  get isBusy(): boolean {
    return this.#isBusy
  }

  /** Resolves after the first probe, whose result applies immediately. A further call starts over. */
  async start(): Promise<void> {
    const run = ++this.#run
    this.#cancel?.()
    const failure = await this.#probe()
    if (run !== this.#run) return

    this.#failure = failure
    this.#isBusy = false
    this.#consecutiveResults = 0
  }

  async #probe(): Promise<string | undefined> {
    const { ask, periodSeconds } = this.check
    const run = this.#run
    const from = this.#clock.now()
    const failure = messageOf(await ask(this.#timeoutMs))
    if (run !== this.#run) return failure
    if (failure === undefined) {
      this.#passedAt = this.#clock.now()
      this.#peakLatencyMs = Math.max(this.#passedAt - from, (1 - latencyDecay) * this.#peakLatencyMs)
    }
    const waitMs = Math.max(0, from + 1000 * periodSeconds - this.#clock.now())
    if (!this.#closed) this.#cancel = this.#clock.after(waitMs, () => void this.#repeat())
    return failure
  }

  /**
   * Grows with recent latency. A loaded host responds late, and a failover to another loaded host would only
   * break connections.
   */
  get #timeoutMs(): number {
    const { timeoutSeconds, slowTimeoutSeconds = timeoutSeconds } = this.check
    const slowMs = Math.min(timeoutFactor * this.#peakLatencyMs, 1000 * slowTimeoutSeconds)
    return Math.round(Math.max(1000 * timeoutSeconds, slowMs))
  }

  async #repeat(): Promise<void> {
    const run = this.#run
    const from = this.#clock.now()
    const failure = await this.#probe()
    if (this.#closed || run !== this.#run) return
    const before = { failure: this.#failure, isBusy: this.#isBusy }
    // A probe that blocked for several periods counts as that many failures.
    const periods = Math.floor((this.#clock.now() - from) / (1000 * this.check.periodSeconds))
    this.#recordResult(failure, Math.max(1, periods))
    const isPromptFailure = failure !== undefined && periods === 0
    const mayBeBusy = !isPromptFailure && !this.check.isExact
    this.#isBusy = this.#failure !== undefined && mayBeBusy && this.#hasPassedRecently()
    if (this.#failure !== before.failure || this.#isBusy !== before.isBusy) this.#changed()
  }

  #recordResult(failure: string | undefined, periods: number): void {
    const { failureThreshold } = this.check
    const contradictsState = (failure === undefined) !== (this.#failure === undefined)
    this.#consecutiveResults = contradictsState
      ? this.#consecutiveResults + (failure === undefined ? 1 : periods)
      : 0
    if (
      contradictsState &&
      this.#consecutiveResults < (failure === undefined ? this.#successesToRecover : failureThreshold)
    )
      return
    this.#consecutiveResults = 0
    if (failure !== undefined && this.#failure === undefined) this.#recordFailure()
    this.#failure = failure
  }

  #hasPassedRecently(): boolean {
    const periods = busyPeriods * 2 ** Math.min(this.#flapCount, maxBusyFlaps)
    return this.#clock.now() - this.#passedAt < 1000 * this.check.periodSeconds * periods
  }

  /** Consecutive successes needed to recover. Doubles with each flap, because every failover breaks client connections. */
  get #successesToRecover(): number {
    return this.check.successThreshold * 2 ** this.#flapCount
  }

  #recordFailure(): void {
    if (this.check.isExact) return
    const now = this.#clock.now()
    this.#flapCount = now - this.#failedAt < flapWindowMs ? Math.min(this.#flapCount + 1, maxFlaps) : 0
    this.#failedAt = now
  }

  [Symbol.dispose](): void {
    this.#closed = true
    this.#cancel?.()
  }
}
