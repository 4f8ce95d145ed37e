import type { Cluster } from './cluster.ts'
import type { KubernetesNode } from './node.ts'
import type { Service } from './scenario.ts'

/** The longest back-off of the watches, plus the minute for which a speaker then waits for kube-proxy. */
const maxCatchUpMs = 90_000

/** Decides which nodes the speakers must recognize as able to serve a VIP. */
export class Fitness {
  readonly #cluster: Cluster
  /** The latest loss of the API server on each node, including the time to catch up. */
  readonly #outages = new Map<KubernetesNode, { readonly from: number; readonly until: number }>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  /** Call before each sample. */
  update(): void {
    const now = this.#cluster.site.clock.now()
    for (const node of this.#cluster.nodes.filter(each => each.isCutFromApi)) {
      const before = this.#outages.get(node)
      const from = before && before.until >= now ? before.from : now
      // Both waits grow with the outage.
      this.#outages.set(node, { from, until: now + Math.min(2000 + 2 * (now - from), maxCatchUpMs) })
    }
  }

  /** Whether the user has asked that this node announce nothing. */
  isExcluded(node: KubernetesNode): boolean {
    return node.isLabelled && !this.#cluster.scenario.ignoreExcludeLb
  }

  /** Whether a node forwards every request, and its speaker has no reason to doubt that. */
  isFit(node: KubernetesNode, service: Service): boolean {
    if (!node.isSpeakerRunning || this.isExcluded(node) || node.has('withoutRoutes')) return false
    if (service === this.#cluster.removed) return false
    return this.hasCaughtUp(node) && node.forwardedShare(service) === 1
  }

  /** Whether a node's speaker runs with current data, and has no cause for a sign. */
  isFlawless(node: KubernetesNode): boolean {
    if (node.has('deadKubeProxy') || node.has('moveHealthPort') || node.has('withoutRoutes')) return false
    return node.isSpeakerRunning && !this.isExcluded(node) && this.hasCaughtUp(node)
  }

  hasCaughtUp(node: KubernetesNode): boolean {
    const caughtUpAt = this.#outages.get(node)?.until ?? 0
    return caughtUpAt < this.#cluster.site.clock.now()
  }
}
