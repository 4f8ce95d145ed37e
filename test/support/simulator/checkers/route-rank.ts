import type { Cluster, ClusterNode } from '../cluster.ts'
import type { Situation } from './situation.ts'

/** How a router must rank the route through a node. Higher is better. */
export const ranks = { draining: 0, unhealthy: 1, healthy: 2 } as const
export type Rank = (typeof ranks)[keyof typeof ranks]

/** The time for a speaker to act on a change, and for its UPDATE to arrive. */
const reactionMs = 300
/** A check runs every second, and changes its state after two results. */
const detectionMs = 2000
/** A speaker polls the drain mark at this interval. */
const drainPollMs = 1000
/** By default, a speaker withdraws its routes this long after it has marked them for graceful shutdown. */
const drainTimeMs = 1500

/**
 * Follows the true state of one node, and determines when the router must know it.
 *
 * After a change, the rank is unknown until the speaker has had the time to announce it, in one piece. A rank that is known stays so,
 * whatever happens to the process or the network: a partition or a restart is no reason to announce a dead backend again.
 */
export class RouteRank {
  /** The true state. */
  actual: Rank = ranks.healthy
  #isKnown = true
  #ableSince: number | undefined
  #impairedAt = Number.NEGATIVE_INFINITY
  #failures = 0
  #wasUnhealthy = false
  #isStopped = false
  readonly #cluster: Cluster
  readonly #node: ClusterNode

  constructor(cluster: Cluster, node: ClusterNode) {
    this.#cluster = cluster
    this.#node = node
  }

  /** The rank that the router must have learned. */
  get known(): Rank | undefined {
    return this.#isKnown ? this.actual : undefined
  }

  /** Whether an UPDATE would reach the router at once. After an outage, it waits for TCP's next retransmission. */
  get isConnected(): boolean {
    const receivedAt = this.#cluster.router.receivedAt(this.#node.nextHop)
    return receivedAt !== undefined && receivedAt > this.#impairedAt
  }

  update(situation: Situation): void {
    const now = this.#cluster.site.clock.now()
    if (!situation.reachesRouter(this.#node)) this.#impairedAt = now

    const actual = this.#observe()
    if (actual !== this.actual) {
      this.actual = actual
      this.#isKnown = false
      this.#ableSince = undefined
    }

    this.#ableSince = this.#canAnnounce(situation) ? (this.#ableSince ?? now) : undefined
    if (now - (this.#ableSince ?? now) >= this.#noticeMs + reactionMs) this.#isKnown = true
  }

  #observe(): Rank {
    const { phase, isRestarting, drained, unhealthy } = this.#node
    const { noDelivery, gracefulRestart } = this.#cluster.scenario
    // Without a delivery, every stop keeps the routes for a graceful restart.
    const keepsRoutes = gracefulRestart && (isRestarting || noDelivery)
    // A speaker that has stopped stays drained until its next start.
    if (phase !== 'down') this.#isStopped = phase === 'closing' && !keepsRoutes
    if (unhealthy > 0 && !this.#wasUnhealthy) this.#failures++
    this.#wasUnhealthy = unhealthy > 0

    if (drained > 0 || this.#isStopped) return ranks.draining
    return unhealthy > 0 ? ranks.unhealthy : ranks.healthy
  }

  #canAnnounce(situation: Situation): boolean {
    const node = this.#node
    const runs = situation.alive.includes(node) && node.process?.mainThread.isRunning === true
    // A speaker that is stopping announces nothing but its drain.
    const isActive = node.phase === 'ready' || this.#isStopped
    return runs && isActive && this.isConnected
  }

  /** The time that the speaker needs to notice its state, and to announce it in a way that the router understands. */
  get #noticeMs(): number {
    const { ignoresGracefulShutdown, ibgp, bgpDrainTimeMs = drainTimeMs } = this.#cluster.scenario
    const withdrawalMs = ignoresGracefulShutdown && !ibgp ? bgpDrainTimeMs : 0
    if (this.#isStopped) return withdrawalMs
    if (this.actual === ranks.draining) return drainPollMs + withdrawalMs
    if (this.actual === ranks.unhealthy) return detectionMs
    // Flap damping doubles the time to recover with each further failure.
    return detectionMs * 2 ** Math.max(0, this.#failures - 1)
  }
}
