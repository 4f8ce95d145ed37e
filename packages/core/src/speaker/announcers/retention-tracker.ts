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

/** By this time after a withdrawal, TCP has retransmitted it if it was lost. The VIP would leave the host at `routeConvergenceMs`. */
const acknowledgementMs = 500

/** Whether the peer may have routes that no withdrawal reaches now: those of a session that has ended, or that loses packets. */
export const hasStaleRoutes = ({ state, routeRetentionMs = 0, isRetransmitting }: SessionStatus): boolean =>
  state === 'Established' ? isRetransmitting === true : routeRetentionMs > 0

/** Derives the `RouteRetention` from the sessions. */
export class RetentionTracker implements Disposable {
  readonly #context: RetentionTrackerContext
  readonly #countdown: Debounce
  #retention: RouteRetention | undefined
  /** When the messages of the latest `update` must have been acknowledged. */
  #acknowledgedBy = 0
  #isClosed = false

  constructor(context: RetentionTrackerContext) {
    this.#context = context
    this.#countdown = new Debounce(context.clock, () => this.#read())
  }

  /** Call when the sessions or their routes may have changed. */
  update(): void {
    this.#acknowledgedBy = this.#context.clock.now() + acknowledgementMs
    this.#read()
  }

  #read(): void {
    if (this.#isClosed) return
    const isAwaitingAck = this.#context.clock.now() < this.#acknowledgedBy
    let ms = 0
    let isStale = false
    for (const session of this.#context.sessions()) {
      const { state, routeRetentionMs = 0, isRetransmitting } = session
      ms = Math.max(ms, routeRetentionMs)
      isStale ||= hasStaleRoutes(session)

      // Neither an acknowledgement nor the end of a countdown causes an event.
      if (state === 'Established' && (isAwaitingAck || isRetransmitting))
        this.#countdown.within(acknowledgementMs)
      if (state !== 'Established' && routeRetentionMs > 0)
        this.#countdown.within(Math.min(routeRetentionMs, countdownMs))
    }

    if (this.#retention?.ms === ms && this.#retention.hasStaleRoutes === isStale) return
    this.#retention = { ms, hasStaleRoutes: isStale }
    this.#context.changed(this.#retention)
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#countdown.cancel()
  }
}
