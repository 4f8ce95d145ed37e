import type { Cluster } from '../cluster.ts'
import type { Deadlines } from './deadlines.ts'
import { RouteChecker } from './route-checker.ts'
import type { Situation } from './situation.ts'

/** Checks one routed VIP as a client behind the router experiences it. */
export class RoutedVipChecker {
  readonly address: string
  /** The periods in which a healthy node could have served the client, but some next hop did not, or there was none. */
  readonly outagesMs: number[] = []
  readonly #cluster: Cluster
  readonly #routes: readonly RouteChecker[]
  #nextHops: string | undefined
  #lostAt: number | undefined

  constructor(cluster: Cluster, deadlines: Deadlines, address: string) {
    this.address = address
    this.#cluster = cluster
    this.#routes = cluster.nodes.map(node => new RouteChecker(cluster, deadlines, address, node))
  }

  check(situation: Situation): void {
    for (const route of this.#routes) route.update(situation)
    this.follow(situation)

    const bestRank = Math.max(...this.#routes.flatMap(({ offeredRank }) => offeredRank ?? []))
    for (const route of this.#routes) route.check(situation, bestRank)
  }

  /** Traces the next hops, and measures the downtime. Call when the router's tables change. */
  follow(situation: Situation): void {
    const selected = this.#routes.filter(({ isSelected }) => isSelected)
    const nextHops = selected.map(({ node }) => node.name).join() || 'no node'
    if (nextHops !== this.#nextHops) this.#cluster.trace.add(`  router: ${this.address} is at ${nextHops}`)
    this.#nextHops = nextHops

    const { reachable } = situation.from('lan')
    const serves = ({ node }: RouteChecker): boolean =>
      (this.#cluster.scenario.noDelivery || node.machine.accepts(this.address)) &&
      reachable.includes(node) &&
      !node.unhealthy
    const hasHealthyNode = situation.running.some(
      node => reachable.includes(node) && !node.isWitness && !node.drained && !node.unhealthy,
    )
    this.#measure(hasHealthyNode && (selected.length === 0 || !selected.every(serves)))
  }

  #measure(isLost: boolean): void {
    const now = this.#cluster.site.clock.now()
    if (!isLost && this.#lostAt !== undefined) this.outagesMs.push(now - this.#lostAt)
    this.#lostAt = isLost ? (this.#lostAt ?? now) : undefined
  }

  /** Call at the end of a run. */
  finish(): void {
    this.#measure(false)
  }
}
