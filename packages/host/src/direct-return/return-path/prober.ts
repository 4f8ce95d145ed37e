import { randomInt } from 'node:crypto'
import { type Clock, type Family, type Frames, familyOf, type Link, type Network } from '@carillon/runtime'
import { within } from '@carillon/runtime/unstable'
import { tunnelMacOf } from '@carillon/sockets/unstable'
import { type Mesh, tunnels } from '../tunnels.ts'
import { encodeProbe, etherTypes, type Probe, probeFilter, tokenIn } from './probe-frame.ts'

export interface ProberOptions {
  readonly clock: Clock
  readonly network: Pick<Network, 'frames'>
  readonly links: () => readonly Link[]
  /** Undefined while there are no tunnels. */
  readonly mesh: () => Mesh | undefined
}

/** A device on a link that is expected to respond to a ping. */
export interface Witness {
  readonly address: string
  readonly mac: Uint8Array
}

/** The addresses of a probe that never leaves the tunnel. */
const documentationAddresses = { from: '192.0.2.1', to: '192.0.2.2' } as const

/** Sends ICMP probes whose responses come back through the tunnel. The peers' rules respond, so their speakers need not run. */
export class Prober implements AsyncDisposable {
  readonly #options: ProberOptions
  /** By interface index and family. */
  readonly #sockets = new Map<string, Promise<Frames>>()
  /** Resolves a probe in flight, by its token. */
  readonly #pending = new Map<number, (responded: boolean) => void>()

  constructor(options: ProberOptions) {
    this.#options = options
  }

  /** Whether a packet with the VIP as its source reaches one of the witnesses through this interface. */
  canReply(vip: string, link: Link, witnesses: readonly Witness[], timeoutMs: number): Promise<boolean> {
    const probes = witnesses.map(({ address, mac }) => ({ from: vip, to: address, toMac: mac }))
    return this.#probe('request', link, probes, timeoutMs)
  }

  /** Whether a peer's tunnel and rules work. */
  async reaches(node: string, timeoutMs: number): Promise<boolean> {
    const peer = this.#options.mesh()?.peers.get(node)
    if (!peer) return false
    const probe = { ...documentationAddresses, toMac: tunnelMacOf(peer.address) }
    return await this.#probe('reply', this.#tunnel(), [probe], timeoutMs)
  }

  #tunnel(): Link | undefined {
    return this.#options.links().find(({ name }) => name === tunnels.last.device)
  }

  /** Never rejects: an interface may disappear at any time. */
  async #probe(
    kind: Probe['kind'],
    link: Link | undefined,
    probes: readonly Pick<Probe, 'from' | 'to' | 'toMac'>[],
    timeoutMs: number,
  ): Promise<boolean> {
    const [tunnel, mark, first] = [this.#tunnel(), this.#options.mesh()?.mark, probes[0]]
    if (!link || !tunnel || mark === undefined || !first) return false
    const family = familyOf(first.from)
    const sockets = await Promise.all([link, tunnel].map(one => this.#socket(one, family))).catch(() => [])
    const [sender] = sockets
    if (!sender) return false
    const token = randomInt(2 ** 32)
    for (const probe of probes) sender.send(encodeProbe({ ...probe, kind, fromMac: link.mac, mark, token }))
    const { clock } = this.#options
    const response = new Promise<boolean>(resolve => this.#pending.set(token, resolve))
    // After a stall of this process, the second timer lets it read a response that has already arrived.
    const responded = (await within(clock, timeoutMs, response)) ?? (await within(clock, 1, response))
    this.#pending.delete(token)
    return responded ?? false
  }

  #socket({ index }: Link, family: Family): Promise<Frames> {
    const key = `${index} ${family}`
    const known = this.#sockets.get(key)
    if (known) return known
    const opened = this.#options.network.frames(index, etherTypes[family], probeFilter(family))
    const forget = (): void => void this.#sockets.delete(key)
    this.#sockets.set(key, opened)
    opened.then(frames => {
      frames.closed(forget)
      frames.receive(frame => this.#pending.get(tokenIn(frame, family) ?? -1)?.(true))
    }, forget)
    return opened
  }

  /** Closes the sockets. A later probe opens them again. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const finish of this.#pending.values()) finish(false)
    const sockets = [...this.#sockets.values()]
    this.#sockets.clear()
    await Promise.allSettled(sockets.map(async opened => (await opened)[Symbol.asyncDispose]()))
  }
}
