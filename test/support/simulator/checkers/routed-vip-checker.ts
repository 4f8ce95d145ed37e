import type { Cluster } from '../cluster.ts'
import type { Deadlines } from './deadlines.ts'
import { Outages } from './outages.ts'
import { rankChecker } from './rank-checker.ts'
import { RouteChecker } from './route-checker.ts'
import type { Situation } from './situation.ts'

/** Checks one routed VIP as a client behind the router experiences it. */
export class RoutedVipChecker {
  readonly address: string
  /** The periods in which a healthy node could have served the client, each moment weighted by the share of next hops that did not. */
  readonly outages: Outages
  readonly #cluster: Cluster
  readonly #routes: readonly RouteChecker[]
  readonly #checkRanks: ReturnType<typeof rankChecker>
  #nextHops: string | undefined

  constructor(cluster: Cluster, deadlines: Deadlines, address: string) {
    this.address = address
    this.#cluster = cluster
    this.outages = new Outages(cluster.site.clock)
    this.#checkRanks = rankChecker(cluster, deadlines, address, node =>
      this.#routes.some(route => route.node === node && route.isConnected),
    )
    this.#routes = cluster.nodes.map(node => new RouteChecker(cluster, deadlines, address, node))
  }

  check(situation: Situation): void {
    for (const route of this.#routes) route.update(situation)
    this.follow(situation)

    const bestRank = Math.max(...this.#routes.flatMap(({ offeredRank }) => offeredRank ?? []))
    for (const route of this.#routes) route.check(situation, bestRank)
    if (this.#cluster.scenario.rankRoutes) this.#checkRanks(situation)
  }

  /** Traces the next hops, and measures the downtime. Call when the router's tables change. */
  follow(situation: Situation): void {
    const selected = this.#routes.filter(({ isSelected }) => isSelected)
    const nextHops = selected.map(({ node }) => node.name).join() || 'no node'
    if (nextHops !== this.#nextHops) this.#cluster.trace.add(`  router: ${this.address} is at ${nextHops}`)
    this.#nextHops = nextHops

    const { reachable } = situation.routed
    const serves = ({ node }: RouteChecker): boolean =>
      (this.#cluster.scenario.noDelivery || node.machine.accepts(this.address)) &&
      reachable.includes(node) &&
      !node.unhealthy
    const hasHealthyNode = situation.running.some(
      node => reachable.includes(node) && !node.isWitness && !node.drained && !node.unhealthy,
    )
    const lostShare = selected.length === 0 ? 1 : 1 - selected.filter(serves).length / selected.length
    this.outages.record(hasHealthyNode ? lostShare : 0)
  }

  /** Call at the end of a run. */
  finish(): void {
    this.outages.record(0)
  }
}
