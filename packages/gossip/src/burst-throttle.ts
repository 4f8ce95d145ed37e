import type { Clock } from '@carillon/runtime'
import { backOffMs } from '@carillon/runtime/unstable'

const firstGapMs = 20
/** The longest gap grows with the cluster, as the cost of a run does. */
const maxGapPerMemberMs = 2
const maxGapMs = 160
/** Time without a run that ends a burst. */
const quietMs = 400

interface BurstThrottleOptions {
  readonly clock: Clock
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
  #ranAt = Number.NEGATIVE_INFINITY
  #cancel: (() => void) | undefined

  constructor(options: BurstThrottleOptions) {
    this.#options = options
  }

  /** Runs now, or when the current gap ends. */
  request(): void {
    if (this.#cancel) return
    const sinceMs = this.#options.clock.now() - this.#ranAt
    if (sinceMs >= quietMs) this.#runs = 0
    const leftMs = this.#gapMs - sinceMs
    if (leftMs <= 0) this.#runNow()
    else this.#cancel = this.#options.clock.after(leftMs, () => this.#runNow())
  }

  cancel(): void {
    this.#cancel?.()
    this.#cancel = undefined
  }

  get #gapMs(): number {
    const { freeRuns, members } = this.#options
    if (this.#runs < freeRuns) return 0
    return backOffMs(
      { firstMs: firstGapMs, maxMs: Math.min(maxGapPerMemberMs * members(), maxGapMs) },
      this.#runs - freeRuns + 1,
    )
  }

  #runNow(): void {
    this.#cancel = undefined
    this.#runs++
    this.#ranAt = this.#options.clock.now()
    this.#options.run()
  }
}
