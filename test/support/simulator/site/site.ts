import { formatMac } from '@carillon/core'
import { FakeClock, type MemoryMachine, MemoryNetwork, seededRandom } from '@carillon/core/testing'
import { Client } from './client.ts'
import { type Instance, type Program, SiteNode } from './node.ts'

/** The interface and the subnets of each segment. Gossip uses `lan`. */
export const segments = {
  lan: { link: 'eth0', ipv4: '10.9', ipv6: 'fd09' },
  wan: { link: 'eth1', ipv4: '10.8', ipv6: 'fd08' },
} as const
export type Segment = keyof typeof segments

/** Nodes and clients on one or two Ethernet segments. Random scenarios and scripted tests both run on it. */
export class Site<Started extends Instance = Instance> {
  readonly clock = new FakeClock()
  readonly random: () => number
  readonly network: MemoryNetwork
  readonly nodes = new Map<string, SiteNode<Started>>()
  readonly #program: Program<Started>
  readonly #segments: readonly Segment[]
  readonly #machines: MemoryMachine[] = []
  /** Boots each crashed machine. */
  readonly #boots = new Map<string, () => void>()

  constructor(seed: number, program: Program<Started>, names: readonly Segment[] = ['lan']) {
    this.random = seededRandom(seed)
    this.#program = program
    this.#segments = names
    this.network = new MemoryNetwork({ clock: this.clock, random: this.random })
    this.network.setDefaultPath({ delayMs: 0.2, jitterMs: 0.1 })
  }

  /** Adds a machine with an IPv4 and an IPv6 address on each segment. */
  addMachine(name: string): MemoryMachine {
    const machine = this.network.machine(name)
    const id = this.#machines.push(machine)
    for (const segment of this.#segments) {
      const { link, ipv4, ipv6 } = segments[segment]
      machine.connect(link, segment, `${ipv4}.0.${id}/16`, `${ipv6}::${id}`)
    }
    return machine
  }

  /** Adds a client that follows these addresses on `lan`. */
  addClient(addresses: readonly string[] = [], name = 'client'): Client {
    const hostOf = (mac: Uint8Array): string => this.#machines[(mac[5] ?? 0) - 1]?.name ?? formatMac(mac)
    const client = new Client(this.addMachine(name), this.clock, hostOf)
    for (const address of addresses) client.watch(address)
    return client
  }

  /** Returns a node, and adds it if it is new. */
  node(name: string): SiteNode<Started> {
    const peers = (): readonly string[] => [...this.nodes.values()].map(({ address }) => address)
    const node = this.nodes.get(name) ?? new SiteNode<Started>(this.addMachine(name), this.clock, peers)
    this.nodes.set(name, node)
    return node
  }

  /** The program that runs on a node. */
  on(name: string): Started {
    const instance = this.nodes.get(name)?.instance
    if (!instance) throw new TypeError(`no program runs on ${name}`)
    return instance
  }

  /** The names of the nodes on which a program runs. */
  get running(): readonly string[] {
    return [...this.nodes.values()].flatMap(({ name, instance }) => (instance ? name : []))
  }

  /** The nodes that report that they hold the address. */
  holders(address: string): readonly string[] {
    return this.running.filter(name => this.on(name).holds(address))
  }

  /** Starts a node. It gets ready while the clock runs. */
  start(name: string, program: Program<Started> = this.#program): Promise<void> {
    this.#boots.get(name)?.()
    return this.node(name).start(program)
  }

  /** Starts nodes together, and runs for `ms`. */
  async form(names: readonly string[], ms = 2000): Promise<this> {
    for (const name of names) this.node(name)
    await this.during(ms, Promise.all(names.map(name => this.start(name))))
    return this
  }

  /** Cuts the power of a node, until `start`. */
  crash(name: string): void {
    const node = this.node(name)
    this.#boots.set(name, node.machine.crash())
    node.kill()
  }

  /** Stops a node gracefully, and runs until it has exited. */
  async stop(name: string): Promise<void> {
    const node = this.node(name)
    await Promise.all([node.stop(), this.until(`${name} has exited`, 30_000, () => !node.process)])
  }

  /** Runs the clock, and calls `check` every `everyMs`. */
  async run(ms: number, check?: () => void, everyMs = 5): Promise<void> {
    if (check) for (let at = everyMs; at <= ms; at += everyMs) this.clock.after(at, check)
    await this.clock.run(ms)
  }

  /** Runs the clock for `ms`, then awaits `done`. */
  async during<T>(ms: number, done: T): Promise<Awaited<T>> {
    return (await Promise.all([done, this.run(ms)]))[0]
  }

  /** Runs until a condition holds, and returns the elapsed milliseconds. */
  async until(condition: string, limitMs: number, holds: () => boolean): Promise<number> {
    const start = this.clock.now()
    for (; !holds(); await this.run(50))
      if (this.clock.now() - start >= limitMs)
        throw new Error(`timed out after ${limitMs} ms waiting until ${condition}`)
    return this.clock.now() - start
  }
}
