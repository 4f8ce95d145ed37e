import { familyOf, formatMac } from '../../address.ts'
import type { Clock } from '../../clock.ts'
import { CarillonError } from '../../errors.ts'
import type {
  BpfInstruction,
  ClosedConnection,
  Connection,
  Datagrams,
  Endpoint,
  Frames,
  HostRoute,
  Icmp6,
  Link,
  Links,
  Neighbour,
  Network,
  RouteTable,
  SocketOptions,
  Stream,
  Streams,
} from '../../network.ts'
import { MemoryConnections } from './connections.ts'
import { MemoryDatagrams } from './datagrams.ts'
import { MemoryFrames } from './frames.ts'
import { icmp6Frame, MemoryIcmp6 } from './icmp6.ts'
import { defaultLink, type MemoryLink } from './link.ts'
import type { Headers } from './packet.ts'
import { type Carry, MemoryStreams, streamPair } from './streams.ts'

/** Milliseconds before a lost SYN is repeated. */
const synRetryMs = 1000

const endpointText = (at: Endpoint): string => `${at.address}:${at.port}`

function isAddressedTo({ mac }: Link, frame: Uint8Array): boolean {
  if (((frame[0] as number) & 1) === 1) return true
  for (let i = 5; i >= 0; i--) if (mac[i] !== frame[i]) return false
  return true
}

/** The parts of `MemoryNetwork` that a host uses. */
interface HostNetwork {
  readonly clock: Clock
  carry(from: string, to: string, arrive: () => void, headers?: Headers): void
  deliverReliably(
    from: string,
    to: string,
    retryMs: number,
    arrive: () => void,
    headers?: Headers,
    retried?: () => void,
  ): void
  pathOf?(from: string, to: string, headers?: Headers): { readonly cut: boolean }
  isMachine?(name: string): boolean
  hostAt(address: string): MemoryHost | undefined
  hostsOn(segment: string): readonly { readonly host: MemoryHost; readonly link: MemoryLink }[]
}

/** One host of a `MemoryNetwork`, and the `Network` for code on this host. */
export class MemoryHost implements Network {
  /** Gossip on this network needs no key. */
  readonly isSimulated: boolean = true
  readonly name: string
  #addresses: readonly string[]
  readonly #network: HostNetwork
  /** By port. */
  readonly #datagrams = new Map<number, readonly MemoryDatagrams[]>()
  readonly #listeners = new Map<string, MemoryStreams>()
  readonly #frames = new Set<MemoryFrames>()
  readonly #icmp6 = new Set<MemoryIcmp6>()
  readonly #watchers = new Set<(links: readonly Link[]) => void>()
  readonly #connections = new MemoryConnections()
  readonly #routes = new Map<number, readonly HostRoute[]>()
  #links: readonly MemoryLink[] = []
  #neighbours: readonly Neighbour[] = []
  #gateways: ReturnType<MemoryHost['gateways']> = []
  #nextPort = 49152
  #defaultLink: string | undefined
  #refuseFrames: CarillonError | undefined

  /** @internal */
  constructor(network: HostNetwork, name: string, addresses: readonly string[]) {
    this.#network = network
    this.name = name
    this.#addresses = addresses
  }

  get addresses(): readonly string[] {
    return this.#addresses
  }

  /** Only for `MemoryNetwork`, which routes by these addresses. Tests call `MemoryNetwork.setAddresses`. */
  setAddresses(addresses: readonly string[]): void {
    this.#addresses = addresses
  }

  /** Adds or updates an interface by name, and notifies the watchers. */
  setLink(link: Partial<Omit<MemoryLink, 'name'>> & { readonly name: string }): MemoryLink {
    const old = this.#links.find(candidate => candidate.name === link.name)
    const index =
      link.index ?? old?.index ?? Math.max(0, ...this.#links.map(candidate => candidate.index)) + 1
    const next: MemoryLink = { ...defaultLink(this.name, link.name, index), ...old, ...link, index }
    if (old && old.index !== index) this.#closeOn(old.index)
    this.#publish(
      old ? this.#links.map(candidate => (candidate === old ? next : candidate)) : [...this.#links, next],
    )
    return next
  }

  /** Removes an interface: its sockets close. */
  removeLink(name: string): void {
    const link = this.#links.find(candidate => candidate.name === name)
    if (!link) return
    this.#publish(this.#links.filter(candidate => candidate !== link))
    this.#closeOn(link.index)
  }

  /** Replaces the neighbour table, which is empty by default. */
  setNeighbours(neighbours: readonly Neighbour[]): void {
    this.#neighbours = neighbours
  }

  /** Replaces the gateways of the default routes, each with the name of its interface. Initially there is none. */
  setGateways(gateways: readonly { readonly link: string; readonly address: string }[]): void {
    this.#gateways = gateways
  }

  /** Gives the default route to an interface. Initially there is none. */
  setDefaultLink(name: string | undefined): void {
    this.#defaultLink = name
  }

  /** Makes `frames` fail with this error; undefined: succeed again. */
  refuseFrames(error: CarillonError | undefined): void {
    this.#refuseFrames = error
  }

  /** The multicast groups joined on an interface, sorted. */
  groups(link: string): readonly string[] {
    const index = this.#links.find(candidate => candidate.name === link)?.index
    const groups = new Set<string>()
    for (const socket of this.#icmp6)
      if (socket.link === index) for (const group of socket.joined()) groups.add(group)
    return [...groups].sort()
  }

  /** Sends a frame on the interface's segment as this host. */
  transmit(link: string, frame: Uint8Array): void {
    const from = this.#links.find(candidate => candidate.name === link)
    if (from) this.#send(from.index, frame)
  }

  /** The present interfaces. */
  interfaces(): readonly MemoryLink[] {
    return this.#links
  }

  #send(index: number, frame: Uint8Array): boolean {
    const from = this.#links.find(candidate => candidate.index === index)
    if (!from?.up || !from.carrier) return false
    const copy = frame.slice()
    const isSwitched = this.#network.isMachine?.(this.name)
    const headers = { segment: from.segment, frame: copy }
    for (const { host, link } of this.#network.hostsOn(from.segment)) {
      if ((host === this && link.index === index) || (isSwitched && !host.#wants(link, copy))) continue
      this.#network.carry(this.name, host.name, () => host.#deliver(link.name, copy), headers)
    }
    return true
  }

  /** Whether the interface may receive the frame. A switch sends it no other frames. */
  #wants(link: MemoryLink, frame: Uint8Array): boolean {
    for (const socket of this.#frames) if (socket.unicast.size > 0) return true
    return isAddressedTo(link, frame)
  }

  #deliver(name: string, frame: Uint8Array): void {
    const link = this.#links.find(candidate => candidate.name === name)
    if (!link?.up || !link.carrier || frame.length < 14) return
    const isForHost = isAddressedTo(link, frame)
    const etherType = ((frame[12] as number) << 8) | (frame[13] as number)
    for (const socket of [...this.#frames])
      if (
        socket.link === link.index &&
        socket.etherType === etherType &&
        (isForHost || (socket.unicast.size > 0 && socket.unicast.has(formatMac(frame.subarray(0, 6)))))
      )
        socket.deliver(frame)
    if (isForHost && etherType === 0x86dd && frame[20] === 58 && frame.length >= 58) {
      for (const socket of [...this.#icmp6]) if (socket.link === link.index) socket.deliver(frame)
    }
  }

  #linkWith(address: string): MemoryLink | undefined {
    return this.#links.find(link => link.addresses.some(entry => entry.address === address))
  }

  /** Shows the Ethernet header of a datagram to the packet sockets of a machine. */
  #sniff(link: MemoryLink, sender: MemoryHost, source: string): void {
    const etherType = source.includes(':') ? 0x86dd : 0x0800
    for (const socket of this.#frames) {
      if (socket.etherType !== etherType || socket.link !== link.index) continue
      const mac = this.#network.isMachine?.(this.name) && sender.#linkWith(source)?.mac
      if (mac) socket.deliver(Uint8Array.of(...link.mac, ...mac, etherType >> 8, etherType & 255))
    }
  }

  #deliverDatagram(to: Endpoint, from: Endpoint, bytes: Uint8Array, ttl: number): void {
    const sockets = this.#datagrams.get(to.port) ?? []
    const bound = (address: string): MemoryDatagrams | undefined =>
      sockets.find(socket => socket.local.address === address)
    const socket = bound(to.address) ?? bound('0.0.0.0') ?? bound('::')
    socket?.deliver(from, bytes, ttl)
  }

  #listenerAt(at: Endpoint): MemoryStreams | undefined {
    return (
      this.#listeners.get(endpointText(at)) ??
      this.#listeners.get(`0.0.0.0:${at.port}`) ??
      this.#listeners.get(`:::${at.port}`)
    )
  }

  shutdown(): void {
    for (const socket of this.#frames) socket.fail()
    this.#frames.clear()
    this.#icmp6.clear()
    this.#datagrams.clear()
    for (const listener of this.#listeners.values()) listener.destroy()
    this.#listeners.clear()
  }

  async datagrams(at: Endpoint, options: SocketOptions = {}): Promise<Datagrams> {
    const local = { address: at.address, port: at.port || this.#nextPort++ }
    const sockets = (): readonly MemoryDatagrams[] => this.#datagrams.get(local.port) ?? []
    if (sockets().some(other => other.local.address === local.address)) {
      const address = endpointText(local)
      throw new CarillonError('EADDRINUSE', `${address} is in use on ${this.name}`, { address })
    }
    const send = (to: Endpoint, bytes: Uint8Array): void => {
      if (!sockets().includes(socket)) return
      const host = this.#network.hostAt(to.address)
      if (!host) return
      const from = { address: this.#source(local.address, to.address), port: local.port }
      const copy = bytes.slice()
      const { ttl = 64 } = options
      const link = host.#linkWith(to.address)
      const arrive = (): void => {
        if (link && host !== this) host.#sniff(link, this, from.address)
        host.#deliverDatagram(to, from, copy, ttl)
      }
      this.#network.carry(this.name, host.name, arrive, {
        segment: link?.segment,
        port: to.port,
        transport: { protocol: 'udp', sourcePort: local.port, destinationPort: to.port },
        datagram: copy,
      })
    }
    const close = (): void => {
      this.#datagrams.set(
        local.port,
        sockets().filter(other => other !== socket),
      )
    }
    const socket = new MemoryDatagrams(local, options, send, close)
    this.#datagrams.set(local.port, [...sockets(), socket])
    return socket
  }

  async listen(at: Endpoint): Promise<Streams> {
    const local = { address: at.address, port: at.port || this.#nextPort++ }
    const key = endpointText(local)
    if (this.#listeners.has(key)) {
      throw new CarillonError('EADDRINUSE', `${key} is in use on ${this.name}`, { address: key })
    }
    const streams = new MemoryStreams(local, () => this.#listeners.delete(key))
    this.#listeners.set(key, streams)
    return streams
  }

  connect(
    to: Endpoint,
    options: SocketOptions & { readonly from?: Partial<Endpoint>; readonly timeoutMs?: number } = {},
  ): Promise<Stream> {
    const local = {
      address: options.from?.address ?? this.#source('0.0.0.0', to.address),
      port: options.from?.port ?? this.#nextPort++,
    }
    const { clock } = this.#network
    return new Promise((resolve, reject) => {
      let waiting = true
      const fail = (code: string, why: string): void =>
        reject(
          new CarillonError(code, `cannot connect to ${endpointText(to)}: ${why}`, { to: endpointText(to) }),
        )
      const cancel =
        options.timeoutMs === undefined
          ? () => {}
          : clock.after(options.timeoutMs, () => {
              waiting = false
              fail('ETIMEDOUT', 'no response before the timeout')
            })
      const host = this.#network.hostAt(to.address)
      if (!host) return
      const headersOf = (sourcePort: number, destinationPort: number): Headers => ({
        segment: host.#linkWith(to.address)?.segment,
        port: to.port,
        transport: { protocol: 'tcp', sourcePort, destinationPort },
      })
      const [request, reply] = [headersOf(local.port, to.port), headersOf(to.port, local.port)]
      const carry: Carry = (from, to, retryMs, arrive, retried) =>
        this.#network.deliverReliably(
          from,
          to,
          retryMs,
          arrive,
          from === this.name ? request : reply,
          retried,
        )
      const isCut = (from: string, to: string): boolean =>
        this.#network.pathOf?.(from, to, from === this.name ? request : reply).cut === true
      carry(this.name, host.name, synRetryMs, () => {
        if (!waiting) return
        const listener = host.#listenerAt(to)
        const [near, far] = streamPair(
          carry,
          { host: this.name, at: local },
          { host: host.name, at: to },
          isCut,
        )
        carry(host.name, this.name, synRetryMs, () => {
          cancel()
          if (!listener || listener !== host.#listenerAt(to)) fail('ECONNREFUSED', 'no program listens there')
          else if (waiting) {
            // A program accepts only connections whose handshake has completed.
            host.#connections.add(far)
            listener.offer(far)
            this.#connections.add(near)
            resolve(near)
          }
        })
      })
    })
  }

  async frames(link: number, etherType: number, filter?: readonly BpfInstruction[]): Promise<Frames> {
    if (this.#refuseFrames) throw this.#refuseFrames
    if (!this.#links.some(candidate => candidate.index === link)) {
      throw new CarillonError('ENODEV', `there is no interface ${link} on ${this.name}`, { link })
    }
    const socket: MemoryFrames = new MemoryFrames(
      link,
      etherType,
      filter,
      frame => this.#send(link, frame),
      () => this.#frames.delete(socket),
    )
    this.#frames.add(socket)
    return socket
  }

  async icmp6(link: number, types: readonly number[]): Promise<Icmp6> {
    if (!this.#links.some(candidate => candidate.index === link)) {
      throw new CarillonError('ENODEV', `there is no interface ${link} on ${this.name}`, { link })
    }
    const send = (to: string, message: Uint8Array): void => {
      const from = this.#links.find(candidate => candidate.index === link)
      if (from && this.#icmp6.has(socket)) this.#send(link, icmp6Frame(from, to, message))
    }
    const socket: MemoryIcmp6 = new MemoryIcmp6(link, types, send, () => this.#icmp6.delete(socket))
    this.#icmp6.add(socket)
    return socket
  }

  gateways(family: 4 | 6): readonly { readonly link: string; readonly address: string }[] {
    return this.#gateways.filter(({ address }) => familyOf(address) === family)
  }

  async neighbours(): Promise<readonly Neighbour[]> {
    return this.#neighbours
  }

  async connections(remote: string, _?: { readonly all?: boolean }): Promise<readonly Connection[]> {
    return this.#connections.with(remote)
  }

  async sourceAddress(to: string): Promise<string> {
    return this.#source('0.0.0.0', to)
  }

  async routeTable(table: number): Promise<RouteTable> {
    return {
      set: async routes => void this.#routes.set(table, routes),
      [Symbol.asyncDispose]: async () => void this.#routes.delete(table),
    }
  }

  /** The routes in a table; undefined while it is not open. */
  routes(table: number): readonly HostRoute[] | undefined {
    return this.#routes.get(table)
  }

  async closedConnections(
    port: number,
    handle: (connection: ClosedConnection) => void,
  ): Promise<AsyncDisposable> {
    return this.#connections.watch(port, handle)
  }

  async links(): Promise<Links> {
    const own = new Set<(links: readonly Link[]) => void>()
    return {
      current: () => this.#links,
      defaultLink: () => this.#defaultLink,
      changed: handle => {
        own.add(handle)
        this.#watchers.add(handle)
      },
      [Symbol.asyncDispose]: async () => {
        for (const handle of own) this.#watchers.delete(handle)
      },
    }
  }

  #source(bound: string, to: string): string {
    if (bound !== '0.0.0.0' && bound !== '::') return bound
    const wanted = to.includes(':')
    return this.addresses.find(address => address.includes(':') === wanted) ?? bound
  }

  #publish(links: readonly MemoryLink[]): void {
    this.#links = links
    for (const handle of [...this.#watchers]) handle(links)
  }

  #closeOn(index: number): void {
    for (const socket of [...this.#frames]) if (socket.link === index) socket.fail()
    for (const socket of [...this.#icmp6]) if (socket.link === index) this.#icmp6.delete(socket)
  }

  // Former names
}
