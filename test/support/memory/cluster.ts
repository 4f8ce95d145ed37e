import { env } from 'node:process'
import { FakeClock, MemoryNetwork, seededRandom, settle } from '@carillon/core/testing'
import { Gossip, type GossipOptions, type MemberInfo } from '@carillon/gossip'
import { silentLogger } from '@carillon/runtime'
import { it } from 'vitest'
import { Freezer } from './freezer.ts'

/** Simulation step in milliseconds. Pending promises settle after each step, so a stream round trip takes at least this long. */
const sliceMs = 5

/** A membership event that a node observed. */
export interface ObservedEvent {
  readonly at: number
  readonly type: 'join' | 'update' | 'suspect' | 'leave' | 'dead' | 'conflict'
  readonly member: string
}

/** A node of the simulated cluster. */
export interface Node {
  readonly name: string
  /** Host name in the simulated network, used for partitions. */
  readonly host: string
  readonly address: string
  readonly gossip: Gossip
  readonly events: ObservedEvent[]
  /** Number of `membership:changed` events. */
  changes: number
  readonly freezer: Freezer
}

export type NodeOptions = Partial<GossipOptions> & { readonly address?: string }

/** A cluster of real gossip members on an in-memory network with a fake clock. */
export class Cluster {
  readonly clock = new FakeClock()
  readonly network: MemoryNetwork
  readonly random: () => number
  readonly nodes = new Map<string, Node>()
  readonly #seed: number
  readonly #options: NodeOptions
  #hosts = 0

  /** @param options defaults for every node */
  constructor(seed: number, options: NodeOptions = {}) {
    this.#seed = seed
    this.#options = options
    this.random = seededRandom(seed)
    this.network = new MemoryNetwork({ clock: this.clock, random: seededRandom(seed + 1) })
    this.network.setDefaultPath({ delayMs: 0.2, jitterMs: 0.3 })
  }

  /** Starts a node. By default it joins through the first node of the cluster. */
  async add(name: string, options: NodeOptions = {}): Promise<Node> {
    const number = ++this.#hosts
    const { address = `10.${number >> 16}.${(number >> 8) & 255}.${number & 255}`, ...own } = {
      ...this.#options,
      ...options,
    }
    const host = `${name}#${number}`
    // The node's sockets use the node's clock.
    const freezer = new Freezer(own.clock ?? this.clock, this.network.host(host, address))
    const first = this.all[0]
    const gossip = await Gossip.create({
      log: silentLogger,
      name,
      network: freezer.network,
      clock: freezer.clock,
      random: seededRandom(this.#seed * 100_003 + number),
      bind: { address, port: 7946 },
      join: first ? [first.address] : [],
      ...own,
    })
    const node: Node = { name, host, address, gossip, events: [], changes: 0, freezer }
    const note = (type: ObservedEvent['type']) => (member: MemberInfo) => {
      node.events.push({ at: this.clock.now(), type, member: member.name })
    }
    gossip
      .on('member:join', note('join'))
      .on('member:update', note('update'))
      .on('member:suspect', note('suspect'))
      .on('member:leave', note('leave'))
      .on('member:dead', note('dead'))
      .on('member:conflict', note('conflict'))
      .on('membership:changed', () => node.changes++)
    this.nodes.set(name, node)
    return node
  }

  /** Starts `count` nodes at once and runs until membership converges. */
  async form(count: number, options: NodeOptions = {}): Promise<readonly Node[]> {
    for (let i = 0; i < count; i++) await this.add(`node-${i}`, options)
    await this.until('membership converges', 180_000, () => this.hasConverged())
    return this.all
  }

  get all(): readonly Node[] {
    return [...this.nodes.values()]
  }

  node(name: string): Node {
    const node = this.nodes.get(name)
    if (!node) throw new TypeError(`there is no node ${name}`)
    return node
  }

  /** Whether each of the nodes considers exactly these nodes alive. */
  hasConverged(among: readonly Node[] = this.all): boolean {
    if (!among.every(({ gossip }) => gossip.alive().size === among.length)) return false
    const names = among.map(({ name }) => name)
    return among.every(({ gossip }) => {
      const alive = gossip.alive()
      return names.every(name => alive.has(name))
    })
  }

  /** @param slice simulation step; a shorter step makes streams faster */
  async run(ms: number, slice: number = sliceMs): Promise<void> {
    for (let left = ms; left > 0; left -= slice) {
      this.clock.advance(Math.min(slice, left))
      await settle()
    }
  }

  /** Runs until `reached` returns true, and returns the elapsed milliseconds. Throws after `limitMs`. */
  async until(condition: string, limitMs: number, reached: () => boolean): Promise<number> {
    const start = this.clock.now()
    while (!reached()) {
      if (this.clock.now() - start >= limitMs)
        throw new Error(`timed out after ${limitMs} ms waiting until ${condition}\n${this.view()}`)
      await this.run(sliceMs)
    }
    return this.clock.now() - start
  }

  /** Partitions the nodes from the rest of the cluster. */
  cut(...nodes: readonly Node[]): void {
    this.network.partition(nodes.map(({ host }) => host))
  }

  heal(): void {
    this.network.heal()
  }

  /** Stops a node without a leave message, and frees its address. */
  async kill(node: Node): Promise<void> {
    this.nodes.delete(node.name)
    this.network.remove(node.host)
    await node.gossip[Symbol.asyncDispose]()
  }

  /** Clears the recorded events of all nodes. */
  clearEvents(): void {
    for (const node of this.all) {
      node.events.length = 0
      node.changes = 0
    }
  }

  /** Returns the observed `dead` events as `observer: member`. */
  deaths(observers: readonly Node[] = this.all): readonly string[] {
    return observers.flatMap(({ name, events }) =>
      events.filter(({ type }) => type === 'dead').map(({ member }) => `${name}: ${member}`),
    )
  }

  /** Returns the time from `since` until the last observer saw the event, or undefined if an observer never did. */
  timeUntilAllSaw(
    type: ObservedEvent['type'],
    member: string,
    since: number,
    observers: readonly Node[],
  ): number | undefined {
    const times = observers.map(
      ({ events }) => events.find(one => one.type === type && one.member === member && one.at >= since)?.at,
    )
    if (times.some(at => at === undefined)) return undefined
    return Math.max(...(times as number[])) - since
  }

  /** Formats each node's alive members, for failure messages. */
  view(): string {
    return this.all
      .slice(0, 10)
      .map(
        ({ name, gossip }) =>
          `${name} sees ${gossip.alive().size}: ${[...gossip.alive()].slice(0, 12).join(' ')}`,
      )
      .join('\n')
  }

  async close(): Promise<void> {
    for (const node of this.all) await node.gossip[Symbol.asyncDispose]()
  }
}

/** Defines a test that runs on a fresh cluster for each seed, or only for CARILLON_SEED if set. A failure names the seed. */
export function clusterTest(
  title: string,
  options: NodeOptions & { readonly seeds?: readonly number[] },
  body: (cluster: Cluster) => Promise<void>,
): void {
  const { seeds = [1], ...node } = options
  const chosen = env.CARILLON_SEED === undefined ? seeds : [Number(env.CARILLON_SEED)]
  it(title, { timeout: 600_000 }, async () => {
    for (const seed of chosen) {
      const cluster = new Cluster(seed, node)
      try {
        await body(cluster)
      } catch (error) {
        if (error instanceof Error) error.message = `CARILLON_SEED=${seed}: ${error.message}`
        throw error
      } finally {
        await cluster.close()
      }
    }
  })
}
