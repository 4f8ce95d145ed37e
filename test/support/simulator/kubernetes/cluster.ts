import type { Instance, Program } from '../site/node.ts'
import { Router } from '../site/router.ts'
import { Site } from '../site/site.ts'
import { Trace } from '../trace.ts'
import { ApiStore } from './api-store.ts'
import { KubernetesNode } from './node.ts'
import { type KubernetesScenario, nodeName, type Service } from './scenario.ts'

const formationMs = 4000

/** The machines and the API objects of a scenario. */
export class Cluster {
  readonly scenario: KubernetesScenario
  readonly site: Site
  readonly store = new ApiStore()
  readonly nodes: readonly KubernetesNode[]
  readonly router: Router | undefined
  readonly trace: Trace
  readonly formedAt: number
  /** The Service that has lost its VIP in the API server. */
  removed: Service | undefined

  constructor(scenario: KubernetesScenario, speaker: Program<Instance>, hasLogs: boolean) {
    const site = new Site(scenario.seed, speaker)
    this.scenario = scenario
    this.site = site
    this.nodes = Array.from(
      { length: scenario.nodes },
      (_, i) => new KubernetesNode(i + 1, site.node(nodeName(i + 1))),
    )
    if (scenario.services.some(({ bgp }) => bgp))
      this.router = new Router(site.addMachine('router'), site.clock)
    this.formedAt = formationMs + (scenario.holdDownMs ?? 0)
    this.trace = new Trace(site.clock, this.formedAt, hasLogs)
  }

  node(name: string): KubernetesNode {
    const node = this.nodes.find(each => each.name === name)
    if (!node) throw new TypeError(`the scenario has no node ${name}`)
    return node
  }
}
