import { isDeepStrictEqual } from 'node:util'
import type { Advertisement, PeerRoute, SessionStatus, Shutdown } from '@carillon/model'
import type { Clock, Logger } from '@carillon/runtime'
import { routeConvergenceMs, speakerSettings } from '@carillon/runtime/unstable'
import type { Delivery } from '../delivery.ts'
import { hasStaleRoutes } from './retention-tracker.ts'

interface RouteDrainContext {
  readonly clock: Clock
  readonly log: Logger
  readonly drainTimeMs: number | undefined
  readonly delivery: Pick<Delivery, 'hold' | 'setRetention' | 'keepRouted'> | undefined
  readonly sessions: () => readonly SessionStatus[]
  /** Whether a handover still needs a route. A plan follows its end. */
  readonly awaitsSuccessor: (route: Advertisement) => boolean
  /** Called when the result of `routes` has changed for another reason than its arguments. */
  readonly changed: () => void
}

type Phase = 'announcing' | 'draining' | 'converging' | 'drained'

const noPeers: ReadonlySet<string> = new Set()

/** Whether the peer has routes from this node, or is about to receive or drop some. */
export const hasRoutes = ({ state, routes }: SessionStatus): boolean =>
  state === 'Established' && routes.announced + routes.pending > 0

/**
 * Moves traffic off this node before its BGP routes disappear (RFC 8326). A drain begins when the node is excluded from load
 * balancing or the speaker stops, and is cancelled if the exclusion ends.
 *
 * - `announcing`: the planned routes are announced unchanged.
 * - `draining`: for the drain time, and until a handover has ended, the routes are marked for graceful shutdown, so that routers
 *   prefer other paths.
 * - `converging`: the routes are withdrawn, and routers may not have processed that yet. Skipped without a `Delivery`, because
 *   the host then accepts traffic regardless of the speaker.
 * - `drained`: no traffic is expected. Follows `announcing` directly if no peer has routes to lose.
 *
 * Invariants: the host accepts the traffic throughout `draining` and `converging`. A peer keeps routes beyond `drained` only for a
 * graceful restart, and only if the host keeps accepting their traffic without this process.
 */
export class RouteDrain implements Disposable {
  readonly #context: RouteDrainContext
  #phase: Phase = 'announcing'
  /** The routes of the last plan in which this node was not excluded. */
  #routes: readonly Advertisement[] = []
  /** The last result of `routes` during a drain. */
  #drainRoutes: readonly Advertisement[] = []
  /** The peers that keep the routes for a graceful restart. */
  #retaining = noPeers
  /** The drain time has passed, but a handover has not ended. */
  #isOverdue = false
  #hold: Disposable | undefined
  #cancel: (() => void) | undefined
  #stopped: Promise<void> | undefined
  #onDrained: (() => void) | undefined

  constructor(context: RouteDrainContext) {
    this.#context = context
  }

  /** The routes to announce now. Call it before the `Delivery` gets the same plan. */
  routes(planned: readonly Advertisement[], isExcluded: boolean): readonly Advertisement[] {
    if (this.#isOverdue) this.#withdraw()
    if (isExcluded) {
      this.#retaining = noPeers
      if (this.#phase === 'announcing') this.#begin()
      if (this.#phase !== 'draining') return planned
    } else {
      this.#routes = planned
      if (!this.#stopped) this.#enter('announcing')
      if (this.#phase === 'announcing') return planned
    }
    const routes = this.#routes.flatMap(route => {
      const stays = this.#isOverdue ? this.#context.awaitsSuccessor(route) : this.#phase === 'draining'
      const peers = (route.options.peers as readonly PeerRoute[]).flatMap(peer => this.#drained(peer, stays))
      return peers.length === 0 ? [] : { ...route, options: { ...route.options, peers } }
    })
    // New route objects count as changed announcements, for which a single owner schedules another plan.
    if (!isDeepStrictEqual(routes, this.#drainRoutes)) this.#drainRoutes = routes
    return this.#drainRoutes
  }

  #drained(route: PeerRoute, stays: boolean): readonly PeerRoute[] {
    if (this.#retaining.has(route.peer)) return [route]
    return stays ? [{ ...route, gracefulShutdown: true }] : []
  }

  /** Drains for a shutdown, or completes a drain that is under way. Resolves when no more traffic is expected. */
  stop({ hostStops = false, restarts = false }: Shutdown): Promise<void> {
    if (this.#stopped) return this.#stopped
    const { delivery, sessions, changed } = this.#context
    this.#stopped = new Promise(resolve => {
      this.#onDrained = resolve
    })
    if (this.#phase === 'announcing') {
      // After any other stop, the servers behind the VIPs may stop too, and nothing would withdraw the routes.
      const keepsAccepting = !delivery || (restarts && delivery.keepRouted !== undefined)
      const restartable = sessions().filter(
        session => session.negotiated?.gracefulRestart || (restarts && hasStaleRoutes(session)),
      )
      if (!hostStops && keepsAccepting) this.#retaining = new Set(restartable.map(({ peer }) => peer))
      // A session that comes up during the stop must get no routes.
      const mayConnect = sessions().some(
        ({ peer, state }) => state !== 'Established' && !this.#retaining.has(peer),
      )
      const isDraining = this.#begin()
      if (isDraining || mayConnect) changed()
    } else if (this.#phase === 'drained') this.#onDrained?.()
    return this.#stopped
  }

  /** Whether some peer keeps the routes for a graceful restart. */
  get isRetained(): boolean {
    return this.#retaining.size > 0
  }

  /** Returns whether any peer has routes to drain. */
  #begin(): boolean {
    const { log, delivery, sessions, drainTimeMs = speakerSettings.bgpDrainTimeMs.default } = this.#context
    const peers = sessions()
      .filter(session => hasRoutes(session) && !this.#retaining.has(session.peer))
      .map(({ peer }) => peer)
    if (peers.length === 0) {
      this.#enter('drained')
      return false
    }
    log.info({ peers, drainTimeMs }, 'draining the BGP routes before withdrawing them')
    this.#hold = delivery?.hold()
    this.#enter('draining')
    if (drainTimeMs === 0) this.#withdraw()
    else {
      this.#cancel = this.#context.clock.after(drainTimeMs, () => {
        this.#withdraw()
        this.#context.changed()
      })
    }
    return true
  }

  #withdraw(): void {
    const { clock, delivery, awaitsSuccessor } = this.#context
    this.#isOverdue = this.#routes.some(awaitsSuccessor)
    if (this.#isOverdue) return

    this.#enter(delivery ? 'converging' : 'drained')
    if (!delivery) return

    this.#cancel = clock.after(routeConvergenceMs, () => this.#enter('drained'))
    // Such a delivery waits for the routers after every withdrawal.
    if (delivery.setRetention) this.#releaseHold()
  }

  #releaseHold(): void {
    const hold = this.#hold
    this.#hold = undefined
    // Deferred: the announcers have yet to get the plan that withdraws or restores the routes.
    if (hold) queueMicrotask(() => hold[Symbol.dispose]())
  }

  #enter(phase: Phase): void {
    this.#phase = phase
    this.#isOverdue = false
    this.#cancel?.()
    this.#cancel = undefined
    if (phase === 'draining' || phase === 'converging') return
    this.#releaseHold()
    if (phase === 'drained') this.#onDrained?.()
  }

  [Symbol.dispose](): void {
    this.#enter('drained')
  }
}
