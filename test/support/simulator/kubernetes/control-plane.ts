import type { Cluster } from './cluster.ts'
import {
  bgpManifests,
  layer2Manifests,
  nodeManifest,
  serviceManifest,
  sliceManifest,
  speakerPodManifest,
} from './manifests.ts'
import type { KubernetesNode } from './node.ts'

/** kube-controller-manager's `--node-monitor-grace-period`. */
const nodeGraceMs = 40_000

/** Kubernetes itself: derives the Nodes, the EndpointSlices and the proxies' rules from the nodes' state. */
export class ControlPlane {
  readonly #cluster: Cluster
  /** The time of each kubelet's last heartbeat. */
  readonly #heartbeats = new Map<KubernetesNode, number>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    const { nodes, router, store } = cluster
    const manifests = [
      ...layer2Manifests,
      ...(router ? bgpManifests(router.address) : []),
      ...nodes.map(speakerPodManifest),
    ]
    for (const manifest of manifests) store.apply(manifest)
    this.reconcile()
  }

  reconcile(): void {
    const { scenario, nodes, site, store } = this.#cluster
    const now = site.clock.now()
    if (nodes.some(node => node.has('apiOutage'))) {
      // The node controller restarts after an outage, and grants each Ready Node a new grace period.
      for (const node of nodes) if (node.isReady) this.#heartbeats.set(node, now)
      return
    }

    const connected = nodes.filter(node => node.isUp && !node.isCutFromApi)
    for (const node of connected) this.#heartbeats.set(node, now)
    for (const node of nodes) this.#updateNode(node, now)
    this.#cluster.removed = nodes.some(node => node.has('removeService')) ? scenario.services[0] : undefined
    for (const service of scenario.services) {
      store.apply(serviceManifest(service, service === this.#cluster.removed))
      const hosts = nodes.filter(node => node.podOf(service) !== 'absent')
      store.apply(sliceManifest(service, hosts))
    }

    const ready = nodes.filter(node => node.isReady)
    for (const node of connected) if (!node.has('deadKubeProxy')) node.proxyTargets = ready
  }

  #updateNode(node: KubernetesNode, now: number): void {
    const { store, trace } = this.#cluster
    const isReady = now - (this.#heartbeats.get(node) ?? now) < nodeGraceMs
    if (isReady !== node.isReady) trace.add(`  kubernetes: ${node.name} is ${isReady ? 'Ready' : 'NotReady'}`)
    node.isReady = isReady
    node.isLabelled = node.has('exclude')
    store.apply(nodeManifest(node))
  }
}
