import type { Clock } from '@carillon/runtime'
import { type RouteRetention, routeConvergenceMs } from '@carillon/runtime/unstable'

/** A change of what routers may know about this host. */
export interface RouteUpdate {
  /** The VIPs that this host begins and ceases to advertise by BGP. */
  readonly added?: readonly string[]
  readonly removed?: readonly string[]
  /** All VIPs that have a quorum lease. They end with their lease, whatever the routers do. */
  readonly leased?: readonly string[]
  readonly retention?: RouteRetention
}

interface RoutedVipsContext {
  readonly clock: Clock
  /** How long the main thread has been blocked when `setStalled` reports that. Absent: the retention counts from that report. */
  readonly stallTimeoutMs?: number | undefined
  /** Called with the VIPs for which a result may have changed. */
  readonly changed: (addresses: readonly string[]) => void
}

/** Covers the time between two renewals, the routers' convergence, and the kernel's rounding. */
const marginSeconds = 5

/** The lifetime that a routed VIP needs in the kernel. */
export const routedLifetimeSeconds = (retention: RouteRetention | undefined): number =>
  Math.ceil((retention?.ms ?? 0) / 1000) + marginSeconds

/** BFD notices a stall up to this much later than the network thread, because it has a watchdog of its own. */
const watchdogSkewMs = 1000

/**
 * The VIPs to which a router may have a route through this host. The host accepts them for that long, whatever the speaker wants.
 *
 * - An advertised VIP is routed. Its lifetime in the kernel covers the retention, in case this process stops running.
 * - A withdrawn VIP, or one from the previous process, stays routed while a router may have stale routes, which no withdrawal
 *   reaches, and then until the routers have converged.
 * - In a stall, the routes end by the routers' timers, and the VIPs lapse after them.
 */
export class RoutedVips {
  readonly #context: RoutedVipsContext
  readonly #advertised = new Set<string>()
  /** The withdrawn VIPs whose convergence has not begun. */
  readonly #stale = new Set<string>()
  /** The latest batch of each converging VIP. The timer of an earlier batch must not end it. */
  readonly #converging = new Map<string, readonly string[]>()
  #leased: ReadonlySet<string> = new Set()
  #retention: RouteRetention | undefined
  #cancelLapse: (() => void) | undefined
  #hasLapsed = false

  constructor(context: RoutedVipsContext) {
    this.#context = context
  }

  has(address: string): boolean {
    if (this.#leased.has(address)) return false
    return this.#advertised.has(address) || this.#stale.has(address) || this.#converging.has(address)
  }

  /** Whether the host must accept a VIP now. */
  isRetained(address: string): boolean {
    return !this.#hasLapsed && this.has(address)
  }

  /** True until the speaker has reported on its sessions. */
  get awaitsRetention(): boolean {
    return this.#retention === undefined
  }

  get lifetimeSeconds(): number {
    return routedLifetimeSeconds(this.#retention)
  }

  /** Adds the routed VIPs of the previous process. */
  inherit(addresses: readonly string[]): void {
    for (const address of addresses) this.#stale.add(address)
  }

  update({ added = [], removed = [], leased, retention = this.#retention }: RouteUpdate): void {
    const { awaitsRetention, lifetimeSeconds } = this
    const changed = [...added]
    for (const address of removed) {
      this.#advertised.delete(address)
      this.#stale.add(address)
    }
    for (const address of added) {
      this.#advertised.add(address)
      this.#stale.delete(address)
    }
    if (leased) {
      changed.push(...this.#leased, ...leased)
      this.#leased = new Set(leased)
    }

    this.#retention = retention
    if (retention?.hasStaleRoutes) this.#interruptConvergence()
    else if (retention) this.#converge()
    const hasNewLifetime =
      awaitsRetention !== this.awaitsRetention || lifetimeSeconds !== this.lifetimeSeconds
    this.#context.changed(hasNewLifetime ? [...changed, ...this.#all()] : changed)
  }

  /** A router may not have received the withdrawal. */
  #interruptConvergence(): void {
    for (const address of this.#converging.keys())
      if (!this.#advertised.has(address)) this.#stale.add(address)
    this.#converging.clear()
  }

  #converge(): void {
    if (this.#stale.size === 0) return
    const batch = [...this.#stale]
    this.#stale.clear()
    for (const address of batch) this.#converging.set(address, batch)

    this.#context.clock.after(routeConvergenceMs, () => {
      const due = batch.filter(address => this.#converging.get(address) === batch)
      for (const address of due) this.#converging.delete(address)
      this.#context.changed(due)
    })
  }

  /** Call when the main thread has been blocked for its stall timeout, and when it runs again. */
  setStalled(isStalled: boolean): void {
    if (isStalled === (this.#cancelLapse !== undefined)) return
    this.#cancelLapse?.()
    this.#cancelLapse = isStalled
      ? this.#context.clock.after(this.#lapseMs, () => this.#setLapsed(true))
      : undefined
    if (!isStalled) this.#setLapsed(false)
  }

  get #lapseMs(): number {
    const { stallTimeoutMs = 0 } = this.#context
    const retentionMs = this.#retention?.ms ?? 0
    if (retentionMs === 0) return 0
    // The hold timer has run since the stall began.
    return Math.max(0, retentionMs - stallTimeoutMs) + watchdogSkewMs + routeConvergenceMs
  }

  #setLapsed(hasLapsed: boolean): void {
    this.#hasLapsed = hasLapsed
    this.#context.changed(this.#all())
  }

  #all(): readonly string[] {
    return [...this.#advertised, ...this.#stale, ...this.#converging.keys()]
  }

  stop(): void {
    this.#cancelLapse?.()
  }
}
