import { type Clock, formatAddress } from '@carillon/core'
import type { MemoryLink, MemoryMachine } from '@carillon/core/testing'
import { parseAddress } from '@carillon/runtime'
import { sumWords } from '@carillon/runtime/unstable'

/** An ARP or NDP frame in which a host claims an address. */
export interface WireClaim {
  readonly at: number
  readonly host: string
  readonly address: string
  /** True for a gratuitous ARP or unsolicited NA, false for a reply to this client. */
  readonly isAnnouncement: boolean
}

function requestFor(address: string, { mac, addresses }: MemoryLink): Uint8Array {
  const target = parseAddress(address)
  const own =
    addresses.map(entry => parseAddress(entry.address)).find(({ length }) => length === target.length) ?? []
  if (target.length === 4)
    return Uint8Array.of(
      ...[255, 255, 255, 255, 255, 255, ...mac, 8, 6],
      ...[0, 1, 8, 0, 6, 4, 0, 1, ...mac, ...own, 0, 0, 0, 0, 0, 0, ...target],
    )
  const group = [...parseAddress('ff02::1:ff00:0').subarray(0, 13), ...target.subarray(13)]
  const frame = Uint8Array.of(
    ...[0x33, 0x33, ...group.slice(12), ...mac, 0x86, 0xdd],
    ...[0x60, 0, 0, 0, 0, 32, 58, 255, ...own, ...group],
    ...[135, 0, 0, 0, 0, 0, 0, 0, ...target, 1, 1, ...mac],
  )
  const checksum = ~sumWords(frame.subarray(22), Uint8Array.of(0, 32, 0, 58))
  frame.set([checksum >> 8, checksum], 56)
  return frame
}

interface Target {
  readonly link: MemoryLink
  readonly request: Uint8Array
  /** A packet for the cached MAC address. */
  traffic?: Uint8Array
}

/** A client whose neighbour entries never expire, like a router's. It follows each ARP packet and neighbour advertisement. */
export class Client {
  readonly machine: MemoryMachine
  /** The host that each address is cached with. */
  readonly cache = new Map<string, string>()
  readonly claims: WireClaim[] = []
  onClaim: (claim: WireClaim) => void = () => {}
  readonly #clock: Clock
  readonly #hostOf: (mac: Uint8Array) => string
  readonly #targets = new Map<string, Target>()

  constructor(machine: MemoryMachine, clock: Clock, hostOf: (mac: Uint8Array) => string) {
    this.machine = machine
    this.#clock = clock
    this.#hostOf = hostOf
    for (const link of machine.host.interfaces()) void this.#listen(link)
  }

  async #listen(link: MemoryLink): Promise<void> {
    const { host } = this.machine
    const [arp, ipv6] = await Promise.all([host.frames(link.index, 0x0806), host.frames(link.index, 0x86dd)])
    arp.receive(frame => this.#learn(link, frame, frame.subarray(28, 32)))
    ipv6.receive(frame => frame[54] === 136 && this.#learn(link, frame, frame.subarray(62, 78)))
  }

  #learn(link: MemoryLink, frame: Uint8Array, bytes: Uint8Array): void {
    const address = formatAddress(bytes)
    const target = this.#targets.get(address)
    if (target?.link !== link) return
    const mac = frame.subarray(6, 12)
    const claim = {
      at: this.#clock.now(),
      host: this.#hostOf(mac),
      address,
      isAnnouncement: frame[0] !== link.mac[0],
    }
    if (this.cache.get(address) !== claim.host)
      target.traffic = Uint8Array.of(...mac, ...link.mac, ...(bytes.length === 4 ? [8, 0] : [0x86, 0xdd]))
    this.cache.set(address, claim.host)
    this.claims.push(claim)
    this.onClaim(claim)
  }

  /** Starts to follow an address. */
  watch(address: string, segment = 'lan'): void {
    const link = this.machine.host.interfaces().find(candidate => candidate.segment === segment)
    if (link) this.#targets.set(address, { link, request: requestFor(address, link) })
  }

  /** Broadcasts a request for each address. */
  resolve(): void {
    for (const { link, request } of this.#targets.values()) this.machine.host.transmit(link.name, request)
  }

  /** Sends an IP packet to the cached MAC address of each address. */
  sendTraffic(): void {
    for (const { link, traffic } of this.#targets.values())
      if (traffic) this.machine.host.transmit(link.name, traffic)
  }

  /** The hosts that have claimed the address within the last `ms`. */
  claimants(address: string, ms = 100): readonly string[] {
    const since = this.#clock.now() - ms
    return [
      ...new Set(
        this.claims.flatMap(claim => (claim.address === address && claim.at >= since ? claim.host : [])),
      ),
    ]
  }
}
