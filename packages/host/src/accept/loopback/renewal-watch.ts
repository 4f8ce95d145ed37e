import type { Clock } from '@carillon/runtime'

interface RenewalWatchContext {
  readonly clock: Clock
  /** Resolves when the thread that renews the VIPs has run. */
  readonly ping: () => Promise<unknown>
  /** The lifetime of a routed VIP in the kernel. */
  readonly lifetimeSeconds: () => number
  /** How long a router keeps the routes of a silent speaker. */
  readonly retentionMs: () => number
  /** Called when the VIPs are about to expire, and when the thread runs again. */
  readonly changed: (isBlocked: boolean) => void
}

const tickMs = 1000

/** For the withdrawal of the routes, and the routers' convergence. */
const marginTicks = 2

/**
 * Notices a blocked network thread before the VIPs that it renews expire. BGP runs in the main thread, and would keep attracting
 * their traffic. It counts ticks instead of time, so a pause of the main thread or of the whole process withdraws no
 * route that is still in use.
 */
export class RenewalWatch {
  readonly #context: RenewalWatchContext
  #cancel: (() => void) | undefined
  /** The ticks since the unanswered ping. Undefined without one. */
  #missed: number | undefined
  #isBlocked = false

  constructor(context: RenewalWatchContext) {
    this.#context = context
  }

  /** The watch runs only while this host has routed VIPs. */
  setActive(isActive: boolean): void {
    if (isActive) {
      if (!this.#cancel) this.#schedule()
      return
    }
    this.#cancel?.()
    this.#cancel = undefined
  }

  #schedule(): void {
    const { clock, retentionMs } = this.#context
    const dueAt = clock.now() + tickMs
    const routesEndAt = dueAt + retentionMs()
    this.#cancel = clock.after(tickMs, () => {
      // After a pause that has ended the routes, a new session must wait for VIPs that may have expired.
      const skipped = clock.now() > routesEndAt ? Math.floor((clock.now() - dueAt) / tickMs) : 0
      this.#schedule()
      this.#tick(skipped)
    })
  }

  #tick(skipped: number): void {
    const { ping, lifetimeSeconds, changed } = this.#context
    if (this.#missed === undefined) {
      this.#missed = 0
      // A thread that has exited is restarted, and reports the state of each VIP anew.
      const answered = (): void => this.#onAnswer()
      ping().then(answered, answered)
    } else this.#missed++

    // A VIP is renewed after a third of its lifetime.
    const limit = Math.floor((2 * lifetimeSeconds()) / 3) - marginTicks
    if (this.#isBlocked || this.#missed + skipped < limit) return
    this.#isBlocked = true
    changed(true)
  }

  #onAnswer(): void {
    this.#missed = undefined
    if (!this.#isBlocked) return
    this.#isBlocked = false
    this.#context.changed(false)
  }
}
