import type { SessionStatus } from '@carillon/model'
import type { Clock } from '@carillon/runtime'
import { Debounce, type RouteRetention } from '@carillon/runtime/unstable'

interface RetentionTrackerContext {
  readonly clock: Clock
  readonly sessions: () => readonly SessionStatus[]
  readonly changed: (retention: RouteRetention) => void
}

/** The retention of a lost session counts down, so the lifetime of the VIPs follows at this interval. */
const countdownMs = 5000

/** Derives the `RouteRetention` from the sessions. */
export class RetentionTracker implements Disposable {
  readonly #context: RetentionTrackerContext
  readonly #countdown: Debounce
  #retention: RouteRetention | undefined
  #isClosed = false

  constructor(context: RetentionTrackerContext) {
    this.#context = context
    this.#countdown = new Debounce(context.clock, () => this.update())
  }

  /** Call when the sessions may have changed. */
  update(): void {
    if (this.#isClosed) return
    let ms = 0
    let staleMs = 0
    for (const { state, routeRetentionMs = 0 } of this.#context.sessions()) {
      ms = Math.max(ms, routeRetentionMs)
      if (state !== 'Established') staleMs = Math.max(staleMs, routeRetentionMs)
    }
    const hasStaleRoutes = staleMs > 0
    if (hasStaleRoutes) this.#countdown.within(Math.min(staleMs, countdownMs))

    if (this.#retention?.ms === ms && this.#retention.hasStaleRoutes === hasStaleRoutes) return
    this.#retention = { ms, hasStaleRoutes }
    this.#context.changed(this.#retention)
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#countdown.cancel()
  }
}
