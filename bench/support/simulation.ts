import { FakeClock, MemoryNetwork, seededRandom, settle } from '@carillon/core/testing'
import { Gossip } from '@carillon/gossip'
import { encodeStream, nodeStates } from '@carillon/gossip/wire'
import { parseAddress, silentLogger } from '@carillon/runtime'
import { SharedCores, type SimulatedProcess } from './shared-cores.ts'

/** What the members have used since their start, as the mean per member. Counts datagrams only, not TCP push/pull. */
export interface SimulatedUsage {
  readonly packets: number
  /** Includes 42 bytes of Ethernet, IPv4 and UDP headers per packet. */
  readonly bytes: number
  /** CPU time according to the model of `SharedCores`. */
  readonly cpuMs: number
}

const headers = 42
/** Step by which the fake clock advances before pending promises are settled. */
const sliceMs = 2

/** Protocol and delegate versions of a member of the `fast` profile. */
const vsn = Uint8Array.of(1, 5, 2, 0, 1, 0)
/** As long as the metadata of a speaker. */
const metadataOf = (version: number): Uint8Array => new Uint8Array(80).fill(version)

const { Dissemination } = (await import(
  new URL('../../../../packages/gossip/dist/swim/dissemination.js', import.meta.url).href
)) as { Dissemination: { prototype: { queueWidelyKnown(): void } } }

/** Stops members from gossiping the tables that they merge. For 1,000 members, that would take longer than all measurements. */
function suppressGossipOfTables(): Disposable {
  const { prototype } = Dissemination
  const { queueWidelyKnown } = prototype
  prototype.queueWidelyKnown = () => {}
  return { [Symbol.dispose]: () => void Object.assign(prototype, { queueWidelyKnown }) }
}

const addressOf = (index: number): string => `10.0.${(index + 1) >> 8}.${(index + 1) & 255}`

/** Gossip members of the `fast` profile on a simulated network, with a model of their CPU time. */
export class Simulation implements AsyncDisposable {
  readonly #clock = new FakeClock()
  readonly #network: MemoryNetwork
  readonly #members: { readonly gossip: Gossip; readonly process: SimulatedProcess }[] = []
  #metadataVersion = 0
  /** The members from this index on are cut off. */
  #connected: number
  readonly #falseFailures = new Set<string>()

  private constructor(size: number) {
    this.#connected = size
    this.#network = new MemoryNetwork({ clock: this.#clock, random: seededRandom(size) })
    this.#network.setDefaultPath({ delayMs: 0.2, jitterMs: 0.3 })
  }

  /** Starts `size` members that share `cores`, and resolves when they know each other and are idle. */
  static async form(size: number, cores: number): Promise<Simulation> {
    const simulation = new Simulation(size)
    await simulation.#start(size, cores)
    return simulation
  }

  async #start(size: number, cores: number): Promise<void> {
    const machine = new SharedCores(this.#clock, cores)
    for (let index = 0; index < size; index++) {
      const [name, address] = [`node-${index}`, addressOf(index)]
      const process = machine.spawn(this.#network.host(name, address))
      const gossip = await Gossip.create({
        log: silentLogger,
        name,
        network: process.network,
        clock: process.clock,
        random: seededRandom(size * 10_007 + index),
        bind: { address, port: 7946 },
        meta: metadataOf(0),
        profile: 'fast',
        settings: { enableCompression: false },
      })
      gossip.on('member:dead', dead => {
        const isHealthy = Math.max(index, Number(dead.name.slice('node-'.length))) < 0.75 * size
        if (isHealthy) this.#falseFailures.add(dead.name)
      })
      this.#members.push({ gossip, process })
    }
    await this.#introduce()
    const isIdle = (): boolean => this.#members.every(({ gossip }) => gossip.stats().queuedBroadcasts === 0)
    for (let waited = 0; !(this.#hasConverged() && isIdle()); waited += 500) {
      if (waited > 300_000) throw new Error(`${size} simulated members did not become idle`)
      await this.run(500)
    }
    this.#falseFailures.clear()
  }

  /** Pushes the complete member table to every member, which takes much less CPU time than real joins. */
  async #introduce(): Promise<void> {
    const nodes = this.#members.map((_, index) => ({
      name: `node-${index}`,
      addr: parseAddress(addressOf(index)),
      port: 7946,
      meta: metadataOf(0),
      incarnation: 1,
      state: nodeStates.alive,
      vsn,
    }))
    const message = { type: 'pushPull', join: true, nodes, userState: new Uint8Array() } as const
    const table = encodeStream('dialer', message, { compress: false })
    const host = this.#network.host('injector', '10.255.0.1')
    const push = async (index: number): Promise<void> => {
      const stream = await host.connect({ address: addressOf(index), port: 7946 })
      stream.resume()
      stream.end(table)
    }
    using _ = suppressGossipOfTables()
    await Promise.all([...nodes.map((_, index) => push(index)), this.run(100)])
  }

  async run(ms: number): Promise<void> {
    for (const until = this.#clock.now() + ms; this.#clock.now() < until;) {
      this.#clock.advance(sliceMs)
      await settle()
    }
  }

  /** Cuts the last quarter of the members off from the rest, as if the uplink of their rack failed. */
  loseRack(): void {
    this.#connected = Math.ceil(0.75 * this.#members.length)
    this.#network.partition(this.#members.map((_, index) => `node-${index}`).slice(this.#connected))
  }

  /** Reconnects the rack. Its members update their metadata, as speakers do when they rejoin. */
  restoreRack(): void {
    this.#network.heal()
    for (const { gossip } of this.#members.slice(this.#connected))
      for (const ms of [0, 300, 600])
        this.#clock.after(ms, () => gossip.publish(metadataOf(++this.#metadataVersion)))
    this.#connected = this.#members.length
  }

  /** Runs until the standby of each lost member, an arbitrary survivor, knows of the failure. Returns the time. */
  async untilStandbysKnow(limitMs: number): Promise<number> {
    const isKnown = (lost: number): boolean =>
      !this.#members[lost - this.#connected]?.gossip.alive().has(`node-${lost}`)
    let ms = 0
    for (let lost = this.#connected; lost < this.#members.length; lost++)
      for (; !isKnown(lost) && ms < limitMs; ms += 10) await this.run(10)
    return ms
  }

  #hasConverged(): boolean {
    return this.#members
      .slice(0, this.#connected)
      .every(({ gossip }) => gossip.alive().size === this.#connected)
  }

  /** Runs until each connected member counts that many alive members. Returns the time, or Infinity after `limitMs`. */
  async converge(limitMs: number): Promise<number> {
    for (let ms = 0; ms <= limitMs; ms += 20) {
      if (this.#hasConverged()) return ms
      await this.run(20)
    }
    return Number.POSITIVE_INFINITY
  }

  /** The members outside the last quarter that one of them has declared dead. */
  get falseFailures(): number {
    return this.#falseFailures.size
  }

  usage(): SimulatedUsage {
    let [packets, bytes, cpuMs] = [0, 0, 0]
    for (const { gossip, process } of this.#members) {
      const { packetsSent, bytesSent } = gossip.stats()
      packets += packetsSent
      bytes += bytesSent + headers * packetsSent
      cpuMs += process.usedMs()
    }
    const { length } = this.#members
    return { packets: packets / length, bytes: bytes / length, cpuMs: cpuMs / length }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { gossip } of this.#members) await gossip[Symbol.asyncDispose]()
  }
}
