import type { SiteNode } from '../site/node.ts'
import type { FaultKind, Service } from './scenario.ts'

type Condition = FaultKind | 'withoutRoutes'

type PodState = 'running' | 'terminating' | 'absent'

/** The true state of a Kubernetes node and of its data plane, whatever its speaker believes. */
export class KubernetesNode {
  readonly number: number
  readonly name: string
  readonly host: SiteNode
  /** The Ready condition of the Node and of its Pods in the API server. */
  isReady = true
  /** Whether the Node has the label `exclude-from-external-load-balancers` in the API server. */
  isLabelled = false
  /** The nodes whose Pods were ready when the service proxy last wrote its rules. */
  proxyTargets: readonly KubernetesNode[] = []
  /** A condition appears once for each fault that causes it, because faults may overlap. */
  readonly #conditions: Condition[] = []
  /** The Pods that differ from `Service.pods`. */
  readonly #changedPods = new Map<Service, PodState>()

  constructor(number: number, host: SiteNode) {
    this.number = number
    this.name = host.name
    this.host = host
  }

  /** Begins a condition, and returns the function that ends it. */
  begin(condition: Condition): () => void {
    this.#conditions.push(condition)
    return () => void this.#conditions.splice(this.#conditions.indexOf(condition), 1)
  }

  has(condition: Condition): boolean {
    return this.#conditions.includes(condition)
  }

  get isUp(): boolean {
    return !this.has('reboot')
  }

  get isCutFromApi(): boolean {
    return this.has('loseApiServer') || this.has('apiOutage')
  }

  /** Whether the speaker has started, is not stopping, and its main thread runs. */
  get isSpeakerRunning(): boolean {
    return this.host.phase === 'ready' && this.host.process?.mainThread.isRunning === true
  }

  podOf(service: Service): PodState {
    const initial = service.pods.includes(this.number) ? 'running' : 'absent'
    return this.#changedPods.get(service) ?? initial
  }

  setPod(service: Service, state: PodState): void {
    this.#changedPods.set(service, state)
  }

  runs(service: Service): boolean {
    return this.podOf(service) === 'running'
  }

  podIpOf({ id, hostNetwork }: Service): string {
    if (hostNetwork) return this.host.address
    return `10.244.${this.number}.${id}`
  }

  /** The nodes among whose Pods the service proxy chooses. */
  #backendsOf(service: Service): readonly KubernetesNode[] {
    if (!this.isUp || this.has('deadKubeProxy')) return []
    return this.proxyTargets.filter(node => node.runs(service))
  }

  /**
   * The share of the requests for a VIP that this node would deliver. Pods on powered-off nodes do not count,
   * because no choice of an owner avoids them.
   */
  forwardedShare(service: Service): number {
    const backends = this.#backendsOf(service)
      .filter(node => node.isUp)
      .filter(node => service.policy === 'Cluster' || node === this)
    if (backends.length === 0) return 0
    if (service.hostNetwork || !this.has('withoutRoutes')) return 1
    return backends.filter(node => node === this).length / backends.length
  }
}
