import { type Family, formatMac, parseAddress } from '@carillon/runtime'
import {
  FakeClock,
  type MemoryHost,
  MemoryNetwork,
  RecordingLogger,
  seededRandom,
} from '@carillon/runtime/testing'
import { dhcp4 } from '../dhcp4.ts'
import { dhcp6 } from '../dhcp6.ts'
import { Lease, type LeaseOptions } from '../lease.ts'
import { type DhcpServerOptions, MemoryDhcpServer } from '../testing/memory-dhcp-server.ts'
import type { DhcpMessage } from '../wire/message.ts'

/** A DHCP message on the segment. */
export interface Captured extends DhcpMessage {
  readonly at: number
}

export const minute = 60_000
export const leaseTime = 600
export const pool: readonly string[] = ['10.0.0.50', '10.0.0.51', '10.0.0.52', '10.0.0.53']
/** Server options for DHCPv6. */
export const ipv6: Pick<DhcpServerOptions, 'address' | 'pool'> = {
  address: '000300010200000000fe',
  pool: ['fd00::50', 'fd00::51', 'fd00::52', 'fd00::53'],
}

/** A server on a segment with hosts that share a lease. */
export class Lab {
  readonly clock: FakeClock = new FakeClock()
  readonly random: () => number
  readonly network: MemoryNetwork
  readonly leases: Map<string, Lease> = new Map()
  readonly log: RecordingLogger = new RecordingLogger()
  #family: Family = 4
  server!: MemoryDhcpServer

  constructor(seed = 1) {
    this.random = seededRandom(seed)
    this.network = new MemoryNetwork({ clock: this.clock, random: this.random })
    this.network.setDefaultPath({ delayMs: 1, jitterMs: 1 })
  }

  static async build(options: Partial<DhcpServerOptions> = {}, seed?: number): Promise<Lab> {
    const lab = new Lab(seed)
    await lab.serve(options)
    return lab
  }

  /** Starts a server with an empty database. */
  async serve(options: Partial<DhcpServerOptions>, name = 'server'): Promise<MemoryDhcpServer> {
    const own = {
      network: options.network ?? this.host(name),
      clock: this.clock,
      address: '10.0.0.1',
      pool,
      leaseTime,
    }
    this.#family = options.pool?.[0]?.includes(':') ? 6 : 4
    // The server pings an address before offering it.
    const isUsed = (address: string): boolean => this.addresses().includes(address)
    this.server = await MemoryDhcpServer.open({ ...own, isUsed, ...options })
    return this.server
  }

  host(name: string): MemoryHost {
    const host = this.network.host(name)
    const address = `fe80::${this.network.hostsOn('lan').length + 1}`
    host.setLink({
      name: 'eth0',
      addresses: [{ address, prefixLength: 64, scope: 'link', usable: true }],
    })
    host.setDefaultLink('eth0')
    return host
  }

  async open(name: string, options: Partial<LeaseOptions> = {}): Promise<Lease> {
    const { clock, random, log } = this
    const lease = await Lease.open({
      identifier: 'web',
      family: this.#family,
      network: options.network ?? this.host(name),
      clock,
      random,
      log,
      ...options,
    })
    this.leases.set(name, lease)
    return lease
  }

  /** Starts a peer that also announces its leased address. */
  async peer(name: string, options: Partial<LeaseOptions> = {}): Promise<Lease> {
    const network = this.host(name)
    const lease = await this.open(name, { network, ...options })
    await this.respond(network, () => lease.current?.address)
    return lease
  }

  /** Makes a host reply to ARP probes and DAD for an address. Returns its MAC address. */
  async respond(host: MemoryHost, address: () => string | undefined): Promise<string> {
    const { index = 0, mac = new Uint8Array() } = host.interfaces()[0] ?? {}
    for (const [etherType, target] of [
      [0x0806, 38],
      [0x86dd, 62],
    ] as const) {
      const frames = await host.frames(index, etherType)
      frames.receive(frame => {
        const text = address()
        const isRequest = etherType === 0x0806 ? frame[21] === 1 : frame[20] === 58 && frame[54] === 135
        if (
          text === undefined ||
          !isRequest ||
          !Buffer.from(parseAddress(text)).equals(frame.subarray(target))
        )
          return
        const reply = frame.slice()
        reply.set(frame.subarray(6, 12), 0)
        reply.set(mac, 6)
        if (etherType === 0x0806) reply.set([2, ...mac, ...parseAddress(text)], 21)
        else reply[54] = 136
        frames.send(reply)
      })
    }
    return formatMac(mac)
  }

  /** Records all broadcast DHCP messages from now on. */
  async capture(): Promise<readonly Captured[]> {
    const messages: Captured[] = []
    const host = this.host('capture')
    for (const protocol of [dhcp4, dhcp6]) {
      const frames = await host.frames(1, protocol.etherType)
      frames.receive(frame => {
        const message = protocol.decode(frame)
        if (message) messages.push({ ...message, at: this.clock.now() })
      })
    }
    return messages
  }

  /** The leased address of each host. */
  each(): readonly (string | undefined)[] {
    return [...this.leases.values()].map(({ current }) => current?.address)
  }

  async kill(name: string): Promise<void> {
    await this.leases.get(name)?.close()
    this.leases.delete(name)
    this.network.remove(name)
  }

  /** The distinct leased addresses of all hosts. */
  addresses(): readonly string[] {
    return [...new Set([...this.leases.values()].flatMap(({ current }) => current?.address ?? []))]
  }

  pass(ms: number): Promise<void> {
    return this.clock.advanceAsync(ms)
  }
}
