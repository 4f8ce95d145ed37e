import type { Cluster, ClusterNode } from '../cluster.ts'
import { routedVipsOf } from '../routing.ts'
import { extraVip } from '../scenario.ts'
import type { RouteCase } from './exceptions/route-case.ts'
import { routeCases } from './exceptions.ts'
import type { Situation } from './situation.ts'

/** One case for one route. */
interface RouteExcuse {
  readonly case: RouteCase
  readonly address: string
  readonly node: ClusterNode
  appliedAt: number
}

/** Decides which violations of the routed client the exceptions explain. Each covers one VIP through one node. */
export class RouteExcuses {
  readonly #cluster: Cluster
  readonly #excuses: readonly RouteExcuse[]
  #situation: Situation | undefined

  constructor(cluster: Cluster) {
    const { scenario, nodes } = cluster
    const addresses = scenario.bgp ? [...routedVipsOf(scenario), extraVip] : []
    this.#cluster = cluster
    this.#excuses = addresses.flatMap(address =>
      nodes.flatMap(node =>
        routeCases.map(each => ({ case: each, address, node, appliedAt: Number.NEGATIVE_INFINITY })),
      ),
    )
  }

  /** Call before each check. */
  observe(situation: Situation): void {
    this.#situation = situation
    const now = this.#cluster.site.clock.now()
    for (const excuse of this.#excuses) if (this.#applies(excuse)) excuse.appliedAt = now
  }

  #applies({ case: each, address, node }: RouteExcuse): boolean {
    const situation = this.#situation
    return situation !== undefined && each.applies({ cluster: this.#cluster, situation, address, node })
  }

  #isActive(excuse: RouteExcuse): boolean {
    const { recoveryMs = 0 } = excuse.case
    const isRecovering = this.#cluster.site.clock.now() < excuse.appliedAt + recoveryMs
    return isRecovering || this.#applies(excuse)
  }

  /** Reports a violation, or a documented exception if the route through each of `nodes` has one. */
  violate(invariant: string, message: string, address: string, nodes: readonly ClusterNode[]): void {
    const { trace } = this.#cluster
    const active = this.#excuses.filter(
      excuse =>
        excuse.address === address && excuse.case.during.includes(invariant) && this.#isActive(excuse),
    )
    const excuses = nodes.map(node => active.find(excuse => excuse.node === node))
    const [first] = excuses
    if (first && !excuses.includes(undefined)) trace.except(first.case.name, `${invariant}: ${message}`)
    else trace.violate(invariant, message)
  }

  /** The exceptions that would excuse some violation now, for any route. */
  get excusing(): readonly string[] {
    return this.#excuses.filter(excuse => this.#isActive(excuse)).map(excuse => excuse.case.name)
  }
}
