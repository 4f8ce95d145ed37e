import type { Cluster, ClusterNode } from '../cluster.ts'
import type { Fault } from '../scenario.ts'
import type { Provider } from '../site/provider.ts'
import type { Deadlines } from './deadlines.ts'
import { Outages } from './outages.ts'
import type { Situation } from './situation.ts'

/** The longest back-off of a claim, or its next repeat. */
const retryMs = 60_000

const plannedKinds: readonly Fault['kind'][] = ['stop', 'drain', 'edit']

/** Checks one VIP as a client behind the provider experiences it. */
export class FloatingIpChecker {
  /** The periods in which an eligible node could have served the client, but none did. */
  readonly outages: Outages
  readonly #cluster: Cluster
  readonly #provider: Provider
  readonly #deadlines: Deadlines
  readonly #address: string
  readonly #lasting: ReturnType<Deadlines['for']>
  readonly #startedAt: number
  /** The node that served the client at the previous check. */
  #server: ClusterNode | undefined
  /** True while the run has only planned work, and always an eligible successor. */
  #isPlanned = true

  constructor(cluster: Cluster, provider: Provider, deadlines: Deadlines, address: string) {
    this.#cluster = cluster
    this.outages = new Outages(cluster.site.clock)
    this.#provider = provider
    this.#deadlines = deadlines
    this.#address = address
    this.#startedAt = cluster.site.clock.now()
    this.#lasting = deadlines.for(address, () => `the provider has ${provider.routes.get(address)}`)
  }

  check(situation: Situation): void {
    const { nodes, trace } = this.#cluster
    const address = this.#address
    const { reachable, eligible } = situation.from('lan')
    const target = nodes.find(({ name }) => name === this.#provider.routes.get(address))
    const server =
      target && reachable.includes(target) && target.machine.accepts(address) ? target : undefined
    const isLost = !server && eligible.length > 0
    this.outages.record(Number(isLost))
    // An isolated node still reaches the provider, and claims the IP unless it is silent.
    this.#lasting(
      'unowned',
      isLost && situation.isConnected && !situation.has('providerError'),
      this.#deadlines.boundMs + retryMs,
    )

    // After a refused claim, the old owner has to release the IP, because some providers need that first.
    const wasRefused = (this.#provider.refusedAt.get(address) ?? 0) > this.#startedAt
    const hasFailure = situation.faults.some(({ kind }) => !plannedKinds.includes(kind))
    if (wasRefused || hasFailure || eligible.length === 0) this.#isPlanned = false
    if (this.#isPlanned && isLost && this.#server)
      trace.violate(
        'abandoned',
        `${this.#server.name} has given up ${address} before another node has taken it`,
      )
    this.#server = server
  }

  /** Call at the end of a run. */
  finish(): void {
    this.outages.record(0)
  }
}
