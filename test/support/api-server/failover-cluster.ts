import { Gossip, HostMonitor } from '@carillon/gossip'
import { Client, type HttpRequest, KubernetesSource, PodFailover } from '@carillon/kubernetes'
import { silentLogger } from '@carillon/runtime'
import { FakeClock, MemoryNetwork, seededRandom } from '@carillon/runtime/testing'
import { KubeApiServer } from '@carillon/test-apiserver'
import type { Json } from './json.ts'
import { serve } from './serve.ts'
import { SimulatedTransport } from './simulated-transport.ts'
import { until } from './until.ts'

const port = 7946
const namespace = 'metallb-system'
const addressOf = (node: string): string => `10.0.0.${node.slice(1)}`
const podKind = { apiVersion: 'v1', kind: 'Pod', namespace: 'default' }
const sliceKind = { apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice', namespace: 'default' }

/** A controller process with its connection to the API server. */
export interface SimulatedController extends AsyncDisposable {
  readonly node: string
  readonly transport: SimulatedTransport
}

/** A Pod that a controller has marked unready. */
export interface ObservedMark {
  /** The controller's node. */
  readonly by: string
  /** The Pod's node. */
  readonly on: string
}

/** Speakers, host monitors and Pod failover in simulated time, with the in-process API server. */
export class FailoverCluster implements AsyncDisposable {
  readonly clock = new FakeClock()
  readonly network: MemoryNetwork
  readonly nodes: readonly string[]
  readonly server: KubeApiServer
  readonly controllers = new Set<SimulatedController>()
  readonly marks: ObservedMark[] = []
  /** The Services that had no ready Pod at some time. */
  readonly outages = new Set<string>()
  readonly #random: () => number
  readonly #hosts = new Map<string, ReturnType<MemoryNetwork['host']>>()
  readonly #speakers: AsyncDisposable[] = []
  readonly #services = new Map<string, readonly string[]>()
  #hasChangedPods = false

  private constructor(server: KubeApiServer, size: number, seed: number) {
    this.server = server
    this.#random = seededRandom(seed)
    this.network = new MemoryNetwork({ clock: this.clock, random: this.#random })
    this.network.setDefaultPath({ delayMs: 0.5 })
    this.nodes = Array.from({ length: size }, (_, i) => `n${i + 1}`)
  }

  /** Starts the nodes n1, n2 and so on, with a speaker each. */
  static async begin(size: number, seed = 1): Promise<FailoverCluster> {
    const server = await KubeApiServer.start({ controllers: false })
    await server.store.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } })
    const cluster = new FailoverCluster(server, size, seed)
    for (const node of cluster.nodes) await cluster.#startSpeaker(node)
    return cluster
  }

  /** Adds a ready Pod `<service>-<node>` on each of the nodes. */
  async addService(name: string, nodes: readonly string[]): Promise<void> {
    this.#services.set(name, nodes)
    await serve(this.server, name, nodes)
  }

  /** @param monitored the nodes that the controller knows */
  async startController(node: string, monitored = this.nodes): Promise<SimulatedController> {
    const transport = new SimulatedTransport(this.server.url, this.clock)
    transport.onResponse = (request, status) => this.#observe(node, request, status)
    const client = new Client({ transport, clock: this.clock })
    const common = { client, clock: this.clock, random: this.#random }
    const source = new KubernetesSource({ ...common, namespace, kinds: ['services'] })
    const network = this.#hosts.get(node) as ReturnType<MemoryNetwork['host']>
    const hosts = await HostMonitor.open({
      clock: this.clock,
      random: this.#random,
      network,
      isConnected: () => source.answers(),
    })
    hosts.follow(monitored.map(name => ({ name, at: { address: addressOf(name), port } })))
    const failover = new PodFailover({ ...common, source, hosts, scope: 'all' })
    failover.start()
    const controller: SimulatedController = {
      node,
      transport,
      [Symbol.asyncDispose]: async () => {
        this.controllers.delete(controller)
        transport.isCut = true
        for (const part of [failover, hosts, source]) await part[Symbol.asyncDispose]()
      },
    }
    this.controllers.add(controller)
    return controller
  }

  /** Disconnects a node, and stops its controllers. */
  async fail(node: string): Promise<void> {
    this.network.partition([node])
    for (const controller of this.controllers)
      if (controller.node === node) await controller[Symbol.asyncDispose]()
  }

  /** Advances the clock. Meanwhile, the EndpointSlices follow the Pods every 500 ms. */
  async run(ms: number): Promise<void> {
    const end = this.clock.now() + ms
    while (this.clock.now() < end) {
      const next = Math.min(end, this.clock.now() + 500)
      await until(() => this.clock.now() >= next, this.clock, 10)
      if (this.#hasChangedPods) await this.#syncSlices()
    }
  }

  /** Names of the Pods that are not ready, sorted. */
  async unreadyPods(): Promise<readonly string[]> {
    const pods = await this.server.store.list<Json>(podKind)
    const isUnready = ({ type, status }: Json): boolean => type === 'Ready' && status === 'False'
    return pods.filter(pod => pod.status.conditions.some(isUnready)).map(pod => pod.metadata.name)
  }

  /** Marks all Pods ready, as the kubelets do every ten seconds. */
  async syncKubelets(): Promise<void> {
    const conditions = ['Ready', 'ContainersReady'].map(type => ({ type, status: 'True' }))
    for (const name of await this.unreadyPods())
      await this.server.store.patch({ ...podKind, name }, { status: { conditions } }, 'status')
    this.#hasChangedPods = true
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const part of [...this.controllers, ...this.#speakers]) await part[Symbol.asyncDispose]()
    await this.server.stop()
  }

  async #startSpeaker(name: string): Promise<void> {
    const address = addressOf(name)
    const network = this.network.host(name, address)
    this.#hosts.set(name, network)
    const options = { name, network, bind: { address, port }, clock: this.clock, random: this.#random }
    this.#speakers.push(await Gossip.create({ log: silentLogger, ...options, join: [addressOf('n1')] }))
  }

  async #observe(by: string, { method, path, body }: HttpRequest, status: number): Promise<void> {
    if (method !== 'PATCH' || status !== 200) return
    this.#hasChangedPods = true
    const [, on] = /\/pods\/.+-(n\d+)\/status/.exec(path) ?? []
    if (on === undefined || !body?.includes('"False"')) return
    this.marks.push({ by, on })
    const unready = await this.unreadyPods()
    for (const [service, nodes] of this.#services)
      if (nodes.every(node => unready.includes(`${service}-${node}`))) this.outages.add(service)
  }

  async #syncSlices(): Promise<void> {
    this.#hasChangedPods = false
    const unready = await this.unreadyPods()
    for (const { metadata, endpoints } of await this.server.store.list<Json>(sliceKind)) {
      const ready = !unready.includes(metadata.name)
      if (endpoints[0].conditions.ready === ready) continue
      const change = { endpoints: [{ ...endpoints[0], conditions: { ready, serving: ready } }] }
      await this.server.store.patch({ ...sliceKind, name: metadata.name }, change)
    }
  }
}
