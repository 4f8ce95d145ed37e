import { formatMac } from '@carillon/core'
import type { MemoryMachine } from '@carillon/core/testing'
import type { Neighbour } from '@carillon/runtime'
import { type Deployment, deploy, type NodeInputs, type StoredList } from './deployment.ts'
import { ExternalSystem } from './external-system.ts'
import { deployLeasedHost } from './leased/host.ts'
import { deployPrimary } from './leased/primary.ts'
import { sessionAddressOf } from './routing.ts'
import { type Fault, nameOf, type Scenario, segmentOf, segmentsOf } from './scenario.ts'
import type { Client } from './site/client.ts'
import type { SiteNode } from './site/node.ts'
import { Provider } from './site/provider.ts'
import { routePorts } from './site/routed-ports.ts'
import { Router } from './site/router.ts'
import { Site, segments } from './site/site.ts'
import { Trace } from './trace.ts'

export interface ClusterNode extends SiteNode<Deployment>, Omit<NodeInputs, 'machine'> {
  /** The time of the last power failure. */
  crashedAt: number
}

/** Nodes start within this time. */
const startMs = 1500
/** By then, the repeats of the first announcements have ended, so that they cannot hide a missing announcement. */
const formMs = 7500
/** By then, a group that starts together has a leader. */
const electionMs = 2200

const neighboursOf = ({ host }: MemoryMachine): readonly Neighbour[] =>
  host
    .interfaces()
    .flatMap(({ index: link, addresses, mac }) =>
      addresses
        .slice(0, 2)
        .map(({ address }) => ({ link, address, mac: formatMac(mac), state: 'reachable' as const })),
    )

const gatewaysOf = ({ host }: MemoryMachine): readonly { link: string; address: string }[] =>
  host
    .interfaces()
    .flatMap(({ name: link, addresses }) => addresses.slice(0, 2).map(({ address }) => ({ link, address })))

function programOf({ leaseMs, primaries }: Scenario) {
  if (!leaseMs) return deploy
  return primaries ? deployLeasedHost : deployPrimary
}

/** The site of a scenario: its nodes, and the observers around them. */
export class Cluster {
  readonly scenario: Scenario
  readonly site: Site<Deployment>
  readonly trace: Trace
  readonly nodes: readonly ClusterNode[]
  /** Resolves each VIP once, or at the scenario's interval, and follows announcements. */
  readonly client: Client
  /** Finds out which nodes answer, without refreshing the cache of `client`. */
  readonly prober: Client
  readonly router: Router
  readonly provider: Provider | undefined
  readonly external: ExternalSystem
  /** With a lease: the node whose term began last. */
  leader: string | undefined
  /** The number of terms that have begun. */
  terms = 0
  store: StoredList
  readonly #formedAt: number

  constructor(scenario: Scenario, hasLogs: boolean) {
    const { seed, nodes, vips, witness = false, gateway, holdDownMs = 0, leaseMs, promotionMs = 0 } = scenario
    const site = new Site<Deployment>(
      seed,
      environment => programOf(scenario)(this, this.node(environment.name), environment),
      segmentsOf(scenario),
    )
    this.scenario = scenario
    this.site = site
    // The first owners may change while the nodes join, and each change takes the provider's actions and retries.
    const providerMs = 5 * (scenario.provider?.actionMs ?? 0)
    this.#formedAt =
      leaseMs && !scenario.primaries ? electionMs + promotionMs : formMs + holdDownMs + providerMs
    this.trace = new Trace(site.clock, this.#formedAt, hasLogs)
    this.external = new ExternalSystem(this.trace, site.clock)
    this.store = { revision: 5000, nodes: Array.from({ length: nodes }, (_, i) => nameOf(i + 1)) }
    this.nodes = Array.from({ length: nodes }, (_, i) =>
      Object.assign(site.node(nameOf(i + 1)), {
        isWitness: witness && i + 1 === nodes,
        unhealthy: 0,
        unanswered: 0,
        drained: 0,
        edited: 0,
        unlisted: 0,
        stale: 0,
        list: this.store,
        roles: [],
        terms: new Map(),
        nextHop: sessionAddressOf(scenario, site.node(nameOf(i + 1)).machine),
        crashedAt: Number.NEGATIVE_INFINITY,
      }),
    )
    if (scenario.bareWan) for (const { machine } of this.nodes) machine.connect(segments.wan.link, 'wan')
    this.client = site.addClient()
    this.prober = site.addClient([], 'prober')
    this.router = new Router(this.client.machine, site.clock, {
      ...scenario,
      address: sessionAddressOf(scenario, this.client.machine),
      hasBfd: Boolean(scenario.peer?.bfd),
    })
    const machines = this.nodes.map(({ machine }) => machine)
    if (scenario.routedPorts) routePorts(site, this.client.machine, machines)
    this.provider =
      scenario.provider && new Provider(site.clock, scenario.provider, line => this.trace.add(line))
    for (const vip of vips) for (const client of [this.client, this.prober]) client.watch(vip, segmentOf(vip))
    const known = [...this.nodes, ...(gateway ? [this.client] : [])].map(({ machine }) => machine)
    for (const { machine } of this.nodes) {
      machine.host.setNeighbours(known.filter(other => other !== machine).flatMap(neighboursOf))
      if (scenario.defaultRoute) machine.host.setGateways(gatewaysOf(this.client.machine))
    }
  }

  node(name: string): ClusterNode {
    return this.site.node(name) as ClusterNode
  }

  /** The time of the clock at which a fault begins. */
  startOf({ at }: Fault): number {
    return this.#formedAt + at
  }

  onTerm(leader: string): void {
    this.trace.add(`  the term of ${leader} begins`)
    this.leader = leader
    this.terms++
    this.checkFences()
  }

  /** No kernel but the newest leader's may pass the traffic of a leased VIP. */
  checkFences(): void {
    for (const { name, machine } of this.nodes)
      if (name !== this.leader && this.scenario.vips.some(vip => machine.accepts(vip)))
        this.trace.violate('outlivesLease', `${name} accepts the VIP in the term of ${this.leader}`)
  }

  /** Starts the nodes at different times, and runs until the client has resolved the VIPs. */
  async form(): Promise<void> {
    const { site } = this
    const spreadMs = this.scenario.leaseMs ? 100 : startMs
    for (const { name } of this.nodes) site.clock.after(site.random() * spreadMs, () => void site.start(name))
    site.clock.after(this.#formedAt - 100, () => this.client.resolve())
    await site.run(this.#formedAt)
  }
}
