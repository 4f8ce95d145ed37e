import type { ManifestFiles, SpeakerStatus } from '@carillon/core'
import { FakeClock, MemoryNetwork, seededRandom } from '@carillon/runtime/testing'
import type { Answer } from '../answers.ts'
import { type FailoverLab, type LabSignal, labAddresses } from '../failover-lab.ts'
import { labManifests, type PinnedService } from '../manifests.ts'
import { SimulatedNode } from './simulated-node.ts'
import { SimulatedClient, serveWeb } from './web-traffic.ts'

/** How long a real speaker process takes to start. A node that returns sooner looks like one on a lossy path. */
const startupMs = 800

/** Real speakers on simulated machines, in simulated time. Needs neither Linux nor privileges. */
export class SimulatedLab implements FailoverLab {
  readonly nodes: readonly string[]
  readonly title: string
  readonly programs = "a speaker, and a server that answers with its node's name"
  readonly #clock = new FakeClock(new Date())
  readonly #network = new MemoryNetwork({ clock: this.#clock, random: seededRandom(1) })
  readonly #client = new SimulatedClient()
  readonly #nodes = new Map<string, SimulatedNode>()
  readonly #watchers = new Set<() => void>()
  readonly #disposed = new AbortController()
  readonly #otherServices: readonly string[]
  readonly #pinned: PinnedService | undefined
  #manifests = ''

  /** @param otherServices names of Services that the client does not use */
  constructor(nodes: readonly string[], otherServices: readonly string[] = [], pinned?: PinnedService) {
    this.#pinned = pinned
    this.#otherServices = otherServices
    this.nodes = nodes
    this.title = `${nodes.length} nodes and a client, on simulated machines: all times are simulated`
  }

  get answers(): readonly Answer[] {
    return this.#client.answers
  }

  /** Throws a `RangeError` for an unknown name. */
  node(name: string): SimulatedNode {
    const node = this.#nodes.get(name)
    if (!node) throw new RangeError(`the lab has no node ${name}`)
    return node
  }

  async build(): Promise<void> {
    this.edit([])
    const files: ManifestFiles = {
      read: async () => [{ path: 'cluster.yaml', text: this.#manifests }],
      watch: async changed => {
        this.#watchers.add(changed)
        return async () => void this.#watchers.delete(changed)
      },
    }
    const peers = this.nodes.map((_, i) => `10.77.0.1${i + 1}`)
    for (const [i, name] of this.nodes.entries()) {
      const machine = this.#network.machine(name)
      await serveWeb(machine, machine.connect('eth0', 'lan', `10.77.0.1${i + 1}`, `fd77::1${i + 1}`))
      this.#nodes.set(name, new SimulatedNode(machine, files, peers))
      await this.node(name).start()
    }
    const client = this.#network.machine('client')
    const link = client.connect('eth0', 'lan', '10.77.0.1', 'fd77::1')
    await this.#client.start(client, link, this.#clock, labAddresses[0])
  }

  now(): number {
    return this.#clock.now()
  }

  async pause(ms: number): Promise<void> {
    this.#disposed.signal.throwIfAborted()
    await this.#clock.run(ms)
  }

  edit(without: readonly string[]): void {
    this.#manifests = labManifests({
      nodes: this.nodes,
      addresses: labAddresses,
      otherServices: this.#otherServices,
      pinned: this.#pinned,
      without,
    })
    for (const changed of this.#watchers) changed()
  }

  cut(node: string, isCut: boolean): void {
    this.node(node).cut(isCut)
  }

  signal(node: string, signal: LabSignal): void {
    this.node(node).signal(signal)
  }

  async start(node: string): Promise<void> {
    await this.pause(startupMs)
    await this.node(node).start()
  }

  async status(node: string): Promise<SpeakerStatus | undefined> {
    return this.node(node).status()
  }

  async neighbour(): Promise<string> {
    const mac = Array.from(this.#client.cached ?? [], byte => byte.toString(16).padStart(2, '0')).join(':')
    return mac && `${labAddresses[0]} lladdr ${mac}`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#disposed.abort()
  }
}
