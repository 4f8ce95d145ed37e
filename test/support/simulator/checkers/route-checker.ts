import type { Cluster, ClusterNode } from '../cluster.ts'
import { expiryMarginMs, hasSingleOwner, reconnectMs, restartTimeMs, retentionMs } from '../routing.ts'
import { convergenceMs, defaultHoldTimeMs } from '../site/router.ts'
import type { Deadlines } from './deadlines.ts'
import { mayChangeRank } from './rank-causes.ts'
import { type Rank, RouteRank, ranks } from './route-rank.ts'
import type { Situation } from './situation.ts'

/** Checks the route to one VIP through one node. The simulator's README lists the invariants. */
export class RouteChecker {
  readonly node: ClusterNode
  readonly #cluster: Cluster
  readonly #deadlines: Deadlines
  readonly #address: string
  readonly #rank: RouteRank
  readonly #lasting: ReturnType<Deadlines['for']>
  /** Since when the node has had no main thread that runs, or has been drained. */
  #idleSince: number | undefined
  /** No fault has given the router a reason to drop this route so far. */
  #isUndisturbed = true
  /** Some node has had a reason to improve its rank. */
  #mayBeOutranked = false

  constructor(cluster: Cluster, deadlines: Deadlines, address: string, node: ClusterNode) {
    this.node = node
    this.#cluster = cluster
    this.#deadlines = deadlines
    this.#address = address
    this.#rank = new RouteRank(cluster, node)
    this.#lasting = deadlines.for(
      `${address} through ${node.name}`,
      () => this.#describe(),
      (invariant, message) => this.#violate(invariant, message),
    )
  }

  #violate(invariant: string, message: string): void {
    this.#deadlines.routes.violate(invariant, message, this.#address, [this.node])
  }

  get #isAnycast(): boolean {
    return !hasSingleOwner(this.#cluster.scenario, this.#address)
  }

  get #hasRoute(): boolean {
    return this.#cluster.router.routes(this.#address, this.node.nextHop)
  }

  /** See `RouteRank.isConnected`. */
  get isConnected(): boolean {
    return this.#rank.isConnected
  }

  get isSelected(): boolean {
    return this.#cluster.router.nextHops(this.#address).some(({ peer }) => peer === this.node.nextHop)
  }

  /** The rank of the node's route. Undefined without a route, or while the router cannot know the rank yet. */
  get offeredRank(): Rank | undefined {
    return this.#hasRoute ? this.#rank.known : undefined
  }

  #describe(): string {
    if (this.isSelected) return 'the route is selected'
    return this.#hasRoute ? 'the route is not selected' : 'the router has no route'
  }

  /** Call for all nodes before `check`. */
  update(situation: Situation): void {
    const { node } = this
    this.#rank.update(situation)
    const isIdle = !node.process?.mainThread.isRunning || this.#rank.known === ranks.draining
    this.#idleSince = isIdle ? (this.#idleSince ?? this.#cluster.site.clock.now()) : undefined
    this.#mayBeOutranked ||= mayChangeRank(this.#cluster, situation, this.#address)
    if (this.#isDisturbed(situation)) this.#isUndisturbed = false
  }

  get #idleMs(): number {
    const now = this.#cluster.site.clock.now()
    return now - (this.#idleSince ?? now)
  }

  #isDisturbed(situation: Situation): boolean {
    const { node } = this
    if (node.isWitness || this.#rank.actual !== ranks.healthy || !situation.reachesRouter(node)) return true
    if (node.process && !(node.process.mainThread.isRunning && node.process.networkThread.isRunning))
      return true
    if (node.phase === 'ready') return false
    // The router drops the routes when BFD fails, also during a graceful restart.
    if (this.#cluster.scenario.peer?.bfd) return true
    // Graceful restart covers a planned restart and a killed process alike.
    return !this.#cluster.scenario.gracefulRestart || this.#idleMs >= restartTimeMs
  }

  /** @param bestRank the highest `offeredRank` of all nodes */
  check(situation: Situation, bestRank: number): void {
    const { node } = this
    this.#checkPresence(situation)

    const isOutranked = (this.#rank.known ?? bestRank) < bestRank
    const invariant = this.#rank.known === ranks.draining ? 'drainingNextHop' : 'unhealthyNextHop'
    this.#lasting(invariant, this.isSelected && isOutranked, convergenceMs, 'outranked')

    // The UPDATEs of a new rank arrive one by one, and a restarting speaker sends none.
    const isInterrupted = !this.isSelected && !(this.#mayBeOutranked && this.#hasRoute)
    if (this.#isAnycast && this.#isUndisturbed && isInterrupted)
      this.#violate('interruptedRoute', `${this.#address} through ${node.name}: ${this.#describe()}`)

    const keepsTooLong = this.#idleMs > retentionMs(this.#cluster.scenario) + expiryMarginMs
    if (keepsTooLong && node.machine.accepts(this.#address))
      this.#violate('outlivesRoute', `${node.name} accepts ${this.#address} long after its route has ended`)
  }

  /** A healthy node must be selected, and a node that cannot serve must lose its route. */
  #checkPresence(situation: Situation): void {
    const { scenario } = this.#cluster
    const { node } = this
    const { reachable, eligible } = situation.routed
    const isActive =
      situation.running.includes(node) &&
      reachable.includes(node) &&
      !this.#cluster.router.isShutDown(node.nextHop)
    const canServe = isActive && !node.isWitness && !node.drained
    // With `failOverAfterMs`, a lost session costs the node its priority for longer than a run lasts.
    const mayBeDemoted = scenario.failOverAfterMs !== undefined && !this.#isUndisturbed
    const missesRank = this.#mayBeOutranked && this.#hasRoute && !situation.isConnected
    this.#lasting(
      'missingRoute',
      this.#isAnycast &&
        !this.isSelected &&
        canServe &&
        !node.unhealthy &&
        !situation.isNoisy &&
        !missesRank &&
        !mayBeDemoted,
      reconnectMs,
    )

    const hasHealthyPeer = situation.isConnected && eligible.some(peer => !peer.unhealthy)
    // BGP runs in the main thread, so it outlives a blocked network thread.
    const isUseless =
      (!canServe && !situation.has('blockNetworkThread')) ||
      (node.unhealthy > 0 && (hasHealthyPeer || scenario.strictChecks))
    // Only the router's timers end the route of a speaker that cannot withdraw it.
    const withdrawalMs = isActive && this.#rank.isConnected ? defaultHoldTimeMs : retentionMs(scenario)
    this.#lasting('staleRoute', this.#hasRoute && isUseless, withdrawalMs + this.#deadlines.boundMs)
  }
}
