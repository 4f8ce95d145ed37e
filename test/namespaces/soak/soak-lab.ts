import { fileURLToPath } from 'node:url'
import { Lab, setUp } from '../../support/lab/lab.ts'
import { ArpProber } from './arp-prober.ts'
import { type DesiredState, initialState, router } from './desired-state.ts'
import { SoakNode } from './soak-node.ts'
import { SoakProcess } from './soak-process.ts'
import { SoakRouter } from './soak-router.ts'
import type { SoakSource } from './soak-source.ts'

const holdConnections = fileURLToPath(new URL('./support/hold-connections.py', import.meta.url))
const names = ['node-a', 'node-b', 'node-c', 'node-d', 'node-e']
const client = '10.77.0.1'

type OpenSource = (lab: SoakLab, client: string, folder: string) => Promise<SoakSource>

/** Five nodes, a router and a client on one bridge. */
export class SoakLab extends Lab {
  readonly nodes = new Map<string, SoakNode>()
  /** The current desired state. */
  wanted: DesiredState = initialState(names)
  /** The nodes (and the router) that are currently down, with the reason. */
  readonly down = new Map<string, string>()
  #source: SoakSource | undefined
  #router: SoakRouter | undefined
  #prober: ArpProber | undefined

  static readonly names: readonly string[] = names

  /** @param open creates the configuration source, given the lab, the client's IP and a scratch directory */
  static async build(open: OpenSource): Promise<SoakLab> {
    return setUp(new SoakLab('soak'), lab => lab.#build(open))
  }

  async #build(open: OpenSource): Promise<void> {
    const { net } = this
    await this.addHost('client', [`${client}/16`])
    await this.addHost('router', [`${router.address}/24`])
    for (const [i, name] of names.entries()) {
      const address = `10.77.0.1${i + 1}`
      await this.addHost(name, [`${address}/24`])
      const process = this.use(await SoakProcess.on(net, name, name, this.folder))
      this.nodes.set(name, new SoakNode(net, process, { address, mac: await this.mac(name) }))
    }
    this.#source = this.use(await open(this, client, this.folder))
    await this.#source.apply(this.wanted)
    this.#router = new SoakRouter(net, 'router', this.folder, [...this.nodes.values()])
    await this.#router.start()
    this.#prober = new ArpProber(net, 'client', client)
    for (const node of this.nodes.values()) this.start(node)
  }

  node(name: string): SoakNode {
    const node = this.nodes.get(name)
    if (!node) throw new Error(`the lab has no ${name}`)
    return node
  }

  get source(): SoakSource {
    if (!this.#source) throw new Error('the lab is not built')
    return this.#source
  }

  get router(): SoakRouter {
    if (!this.#router) throw new Error('the lab is not built')
    return this.#router
  }

  /** All speakers and controllers. */
  get programs(): readonly SoakProcess[] {
    return [...[...this.nodes.values()].map(({ process }) => process), ...(this.#source?.processes ?? [])]
  }

  /** The nodes that are expected to be healthy. */
  get healthy(): readonly SoakNode[] {
    return [...this.nodes.values()].filter(({ name }) => !this.down.has(name))
  }

  start(node: SoakNode): void {
    node.process.start([...this.source.speakerArgs(node.name), '--garp-count', '2'])
  }

  /** Changes the desired state. */
  async want(wanted: DesiredState): Promise<void> {
    this.wanted = wanted
    await this.source.apply(wanted)
  }

  /** Opens many connections to a node's gossip port and holds them open. */
  holdConnections(node: SoakNode, seconds: number): void {
    const words = [holdConnections, node.address, '7946', '300', String(seconds)]
    this.net.spawn('client', 'python3', words, { stdio: 'ignore' })
  }

  /** Returns the MAC addresses that reply to the client's ARP request for each IP. */
  probe(addresses: readonly string[]): Promise<ReadonlyMap<string, readonly string[]>> {
    if (!this.#prober) throw new Error('the lab is not built')
    return this.#prober.probe(addresses)
  }
}
