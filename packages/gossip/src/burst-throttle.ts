import type { Clock } from '@carillon/runtime'
import { backOffMs, Debounce } from '@carillon/runtime/unstable'

const firstGapMs = 20
/** The longest gap grows with the cluster, as the cost of a run does. */
const maxGapPerMemberMs = 2
const maxGapMs = 160
/** A failover waits for the news of a failure, at each hop. */
const maxFailureGapMs = 40
/** Time without a run that ends a burst. */
const quietMs = 400

interface BurstThrottleOptions {
  readonly clock: Clock
  /** Returns the factor by which an overload stretches the timers of `clock`. Requests then come later too, and must still share runs. */
  readonly slowdown?: (() => number) | undefined
  /** The number of runs at the start of a burst that are not delayed. */
  readonly freeRuns: number
  /** Returns the size of the cluster. */
  readonly members: () => number
  readonly run: () => void
}

/**
 * Batches the reactions to correlated changes, such as the failure of a rack. The first runs of a burst are
 * immediate. Then the gap between runs doubles, so the number of runs does not grow with the number of changes.
 */
export class BurstThrottle {
  readonly #options: BurstThrottleOptions
  #runs = 0
  readonly #timer: Debounce

  constructor(options: BurstThrottleOptions) {
    this.#options = options
    this.#timer = new Debounce(options.clock, () => {
      this.#runs++
      options.run()
    })
  }

  /** Runs now, or when the current gap ends. */
  request(isFailure = false): void {
    const sinceMs = this.#timer.idleMs / (this.#options.slowdown?.() ?? 1)
    if (sinceMs >= quietMs) this.#runs = 0
    const leftMs = (isFailure ? Math.min(this.#gapMs, maxFailureGapMs) : this.#gapMs) - sinceMs
    if (leftMs <= 0) this.#timer.now()
    else this.#timer.within(leftMs)
  }

  cancel(): void {
    this.#timer.cancel()
  }

  get #gapMs(): number {
    const { freeRuns, members } = this.#options
    if (this.#runs < freeRuns) return 0
    return backOffMs(
      { firstMs: firstGapMs, maxMs: Math.min(maxGapPerMemberMs * members(), maxGapMs) },
      this.#runs - freeRuns + 1,
    )
  }
}
