import { env } from 'node:process'
import { parseAddress } from '@carillon/core'
import { FakeClock, MemoryNetwork, RecordingLogger, seededRandom } from '@carillon/core/testing'
import { type CreateSpeakerOptions, createSpeaker, type VipSpeaker } from '@carillon/speaker'

export const vips = ['10.0.0.100', 'fd00::100'] as const
const seed = Number(env.CARILLON_SEED ?? 1)

/**
 * Nodes that run `createSpeaker` on one segment, and a client whose neighbour cache never expires, like a router's.
 * The VIPs prefer the nodes in the order of their names.
 */
export class EmbeddedSpeakers implements AsyncDisposable {
  readonly clock = new FakeClock()
  readonly network = new MemoryNetwork({ clock: this.clock, random: seededRandom(seed) })
  readonly speakers = new Map<string, VipSpeaker>()
  /** For each of `vips`, the node that sent the latest gratuitous ARP or unsolicited NA. */
  readonly clientCache: (string | undefined)[] = []
  /** The node of each `acquired` event for a VIP that the node did not hold. */
  readonly acquired: string[] = []
  readonly #names: readonly string[]
  readonly #options: CreateSpeakerOptions
  readonly #random = seededRandom(seed + 1)

  private constructor(names: readonly string[], options: CreateSpeakerOptions) {
    this.#names = names
    this.#options = options
    this.network.setDefaultPath({ delayMs: 0.2, jitterMs: 0.3 })
    for (const [i, name] of names.entries())
      this.network.host(name, this.#addressOf(name)).setLink({
        name: 'eth0',
        mac: Uint8Array.of(2, 0, 0, 0, 0, i),
        addresses: [
          { address: this.#addressOf(name), prefixLength: 24, scope: 'global', usable: true },
          { address: `fd00::${i + 1}`, prefixLength: 64, scope: 'global', usable: true },
          { address: `fe80::${i + 1}`, prefixLength: 64, scope: 'link', usable: true },
        ],
      })
  }

  /** Starts all nodes, and runs until their first announcements have ended. */
  static async form(names: readonly string[], options: CreateSpeakerOptions = {}): Promise<EmbeddedSpeakers> {
    const cluster = new EmbeddedSpeakers(names, options)
    await cluster.#addClient()
    for (const name of names) await cluster.start(name)
    await cluster.run(15_000)
    cluster.acquired.length = 0
    return cluster
  }

  #addressOf(name: string): string {
    return `10.0.0.${this.#names.indexOf(name) + 1}`
  }

  async #addClient(): Promise<void> {
    const client = this.network.host('client', '10.0.0.50')
    const { index } = client.setLink({ name: 'eth0', mac: Uint8Array.of(2, 0, 0, 0, 0, 50) })
    const note = (family: 0 | 1, frame: Uint8Array, offset: number): void => {
      if (parseAddress(vips[family]).every((byte, i) => frame[offset + i] === byte))
        this.clientCache[family] = this.#names[frame[11] ?? 0]
    }
    const [arp, ipv6] = await Promise.all([client.frames(index, 0x0806), client.frames(index, 0x86dd)])
    // The sender of an ARP packet, and the target of a neighbour advertisement.
    arp.receive(frame => note(0, frame, 28))
    ipv6.receive(frame => frame[54] === 136 && note(1, frame, 62))
  }

  async start(name: string): Promise<void> {
    const speaker = await createSpeaker({
      name,
      network: this.network.hostAt(this.#addressOf(name)),
      clock: this.clock,
      random: this.#random,
      log: new RecordingLogger(),
      peers: this.#names.map(peer => this.#addressOf(peer)),
      ...this.#options,
    })
    speaker.on('acquired', ({ again }) => again || this.acquired.push(name))
    speaker.setAddresses(vips.map(address => ({ address, preferredNodes: this.#names })))
    this.speakers.set(name, speaker)
  }

  async stop(name: string): Promise<void> {
    await Promise.all([this.speakers.get(name)?.close(), this.run(2000)])
    this.speakers.delete(name)
  }

  /** The nodes that hold a VIP. */
  get holders(): readonly string[] {
    return this.#names.filter(name => this.speakers.get(name)?.held.length)
  }

  run(ms: number): Promise<void> {
    return this.clock.advanceAsync(ms)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const name of this.speakers.keys()) await this.stop(name)
  }
}
