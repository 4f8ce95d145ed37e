import { formatAddress, parseAddress } from '../../address.ts'
import type { Clock } from '../../clock.ts'
import { MemoryMachine } from '../machine/machine.ts'
import { MemoryHost } from './host.ts'
import type { MemoryLink } from './link.ts'
import type { Headers, Packet } from './packet.ts'

/** The properties of the path between two hosts, in one direction. */
export interface Path {
  /** The share of datagrams and frames that are lost, 0..1. */
  readonly loss: number
  /** Milliseconds. */
  readonly delayMs: number
  /** Random addition to the delay, so that packets may be reordered. */
  readonly jitterMs: number
  /** The path is down: datagrams and frames are lost, streams stall, and new connections time out. */
  readonly cut: boolean
}

/** A machine gives up a TCP segment when its retransmission timeout exceeds this. */
const maxRetryMs = 120_000

interface Impairment extends Partial<Path> {
  readonly affects: (packet: Packet) => boolean
}

const clear: Path = { loss: 0, delayMs: 0, jitterMs: 0, cut: false }

/**
 * A whole network in one process, for tests: hosts with interfaces on segments, datagrams, streams, raw
 * frames with kernel-like filters, ICMPv6 and link events; with loss, delay, jitter and cuts by direction.
 *
 * @example
 * ```ts
 * import { FakeClock, MemoryNetwork, seededRandom } from 'carillon/testing'
 *
 * const clock = new FakeClock()
 * const network = new MemoryNetwork({ clock, random: seededRandom(1) })
 * const [a, b] = [network.host('a', '10.0.0.1'), network.host('b', '10.0.0.2')]
 * const far = await b.datagrams({ address: '10.0.0.2', port: 7 })
 * far.receive((from, bytes) => console.log(from.address, bytes.length))
 * const near = await a.datagrams({ address: '10.0.0.1', port: 7 })
 * near.send(far.local, new Uint8Array(3))
 * clock.advance(1)
 * ```
 */
export class MemoryNetwork {
  readonly clock: Clock
  readonly #random: () => number
  readonly #hosts = new Map<string, MemoryHost>()
  readonly #byAddress = new Map<string, MemoryHost>()
  readonly #paths = new Map<string, Path>()
  readonly #impairments = new Set<Impairment>()
  readonly #machines = new Set<string>()
  #default: Path = clear

  constructor(options: { readonly clock: Clock; readonly random: () => number }) {
    this.clock = options.clock
    this.#random = options.random
  }

  /** Adds a host with these IP addresses. Names are unique. */
  host(name: string, ...addresses: readonly string[]): MemoryHost {
    if (this.#hosts.has(name)) throw new TypeError(`there is a host ${name} already`)
    const host = new MemoryHost(
      this,
      name,
      addresses.map(text => formatAddress(parseAddress(text))),
    )
    this.#hosts.set(name, host)
    for (const address of host.addresses) this.#byAddress.set(address, host)
    return host
  }

  /**
   * Adds a machine: a host with a kernel, whose processes can be paused and killed. It has the interface `eth0` on the segment `lan`.
   *
   * @param addresses such as `10.0.0.1/16`. The default prefix length is 24, or 64 for IPv6.
   */
  machine(name: string, ...addresses: readonly string[]): MemoryMachine {
    const host = this.host(name)
    this.#machines.add(name)
    const machine = new MemoryMachine(this, host, this.#machines.size, this.#random)
    machine.connect('eth0', 'lan', ...addresses)
    return machine
  }

  /** Whether `machine` created this host. */
  isMachine(name: string): boolean {
    return this.#machines.has(name)
  }

  /**
   * Drops or delays the selected packets, until the returned function is called. Impairments add up, so that faults can overlap.
   * `heal` does not end them.
   */
  impair(effect: Partial<Path>, affects: (packet: Packet) => boolean): () => void {
    const impairment = { ...effect, affects }
    this.#impairments.add(impairment)
    return () => void this.#impairments.delete(impairment)
  }

  /** Gives a host other addresses, as DHCP does. Its interfaces do not show them: see `MemoryHost.setLink`. */
  setAddresses(name: string, ...addresses: readonly string[]): void {
    const host = this.#hosts.get(name)
    if (!host) throw new TypeError(`there is no host ${name}`)
    for (const address of host.addresses)
      if (this.#byAddress.get(address) === host) this.#byAddress.delete(address)
    host.setAddresses(addresses.map(text => formatAddress(parseAddress(text))))
    for (const address of host.addresses) this.#byAddress.set(address, host)
  }

  /** Removes a host: its sockets close, its addresses are free again. */
  remove(name: string): void {
    const host = this.#hosts.get(name)
    if (!host) return
    host.shutdown()
    this.#hosts.delete(name)
    for (const address of host.addresses)
      if (this.#byAddress.get(address) === host) this.#byAddress.delete(address)
  }

  /** Sets the path between hosts without a rule of their own. */
  setDefaultPath(path: Partial<Path>): void {
    this.#default = { ...this.#default, ...path }
  }

  /** Sets the path from one host to another, in this direction only. */
  path(from: string, to: string, path: Partial<Path>): void {
    this.#paths.set(`${from} ${to}`, { ...this.#ruleOf(from, to), ...path })
  }

  /** Separates the hosts of `one` from all others, in both directions. */
  partition(one: readonly string[]): void {
    for (const a of this.#hosts.keys())
      for (const b of this.#hosts.keys())
        if (one.includes(a) !== one.includes(b)) this.path(a, b, { cut: true })
  }

  /** Removes all rules of single paths. */
  heal(): void {
    this.#paths.clear()
  }

  /** The path that a packet with these headers takes, including all impairments. */
  pathOf(from: string, to: string, headers?: Headers): Path {
    let path = this.#ruleOf(from, to)
    if (this.#impairments.size === 0 || from === to) return path
    const { segment, port, transport, datagram, frame } = headers ?? {}
    const packet = { from, to, segment, port, transport, datagram, frame }
    for (const impairment of this.#impairments) {
      if (!impairment.affects(packet)) continue
      const { cut = false, loss = 0, delayMs = 0, jitterMs = 0 } = impairment
      path = {
        loss: 1 - (1 - path.loss) * (1 - loss),
        delayMs: path.delayMs + delayMs,
        jitterMs: path.jitterMs + jitterMs,
        cut: path.cut || cut,
      }
    }
    return path
  }

  /** Runs `arrive` when a packet from one host reaches the other, unless it is lost. */
  carry(from: string, to: string, arrive: () => void, headers?: Headers): void {
    const path = this.pathOf(from, to, headers)
    if (this.#isLost(path)) return
    const delay = path.delayMs + (path.jitterMs > 0 ? this.#random() * path.jitterMs : 0)
    this.clock.after(delay, () => {
      if (!this.#ruleOf(from, to).cut) arrive()
    })
  }

  /** As `carry`, but repeats lost packets, as TCP does. A machine doubles `retryMs` each time. */
  deliverReliably(
    from: string,
    to: string,
    retryMs: number,
    arrive: () => void,
    headers?: Headers,
    retried?: () => void,
  ): void {
    const path = this.pathOf(from, to, headers)
    const nextMs = this.isMachine(from) ? 2 * retryMs : retryMs
    if (!this.#isLost(path)) this.clock.after(path.delayMs, arrive)
    else if (retryMs <= maxRetryMs)
      this.clock.after(retryMs, () => {
        retried?.()
        this.deliverReliably(from, to, nextMs, arrive, headers, retried)
      })
  }

  #ruleOf(from: string, to: string): Path {
    return (this.#paths.size > 0 ? this.#paths.get(`${from} ${to}`) : undefined) ?? this.#default
  }

  #isLost({ cut, loss }: Path): boolean {
    return cut || (loss > 0 && this.#random() < loss)
  }

  hostAt(address: string): MemoryHost | undefined {
    return this.#byAddress.get(address)
  }

  hostsOn(segment: string): readonly { readonly host: MemoryHost; readonly link: MemoryLink }[] {
    const found: { host: MemoryHost; link: MemoryLink }[] = []
    for (const host of this.#hosts.values())
      for (const link of host.interfaces()) if (link.segment === segment) found.push({ host, link })
    return found
  }
}
