import {
  arpOperations,
  broadcastMac,
  decodeArp,
  decodeEthernet,
  encodeArp,
  encodeEthernet,
  etherTypes,
} from '@carillon/arp'
import {
  CarillonError,
  type Clock,
  formatMac,
  type Link,
  type Network,
  parseAddress,
} from '@carillon/runtime'
import { sleep } from '@carillon/runtime/unstable'

/** A device that replied to an ARP probe. */
export interface Responder {
  readonly address: string
  readonly mac: string
  readonly interface: string
}

export interface ArpProbeOptions {
  readonly network: Network
  readonly clock: Clock
  /** IPv4. */
  readonly addresses: readonly string[]
  /** Ethernet interfaces to probe on. */
  readonly links: readonly Link[]
  /** The sender address, which turns the probes into ordinary requests. */
  readonly from?: string
  /** Time to wait for responses, in milliseconds. */
  readonly forMs: number
}

const unspecified = new Uint8Array(4)

/**
 * Sends ARP probes for these addresses (RFC 5227 section 2.1.1), which change no ARP cache. Each is sent
 * twice, as frames may be lost. Throws the errors of packet sockets.
 */
export async function probeResponders(options: ArpProbeOptions): Promise<readonly Responder[]> {
  const { network, clock, addresses, links, forMs } = options
  const wanted = new Map(addresses.map(address => [parseAddress(address).join('.'), address]))
  const from = options.from === undefined ? unspecified : parseAddress(options.from)
  const responders = new Map<string, Responder>()
  const found = await Promise.all(
    links.map(async link => {
      const frames = await network.frames(link.index, etherTypes.arp)
      const own = formatMac(link.mac)
      frames.receive(frame => {
        const reply = read(frame)
        const address = reply && wanted.get(reply.sender.address.join('.'))
        if (!reply || address === undefined) return
        const mac = formatMac(reply.sender.mac)
        if (mac === own) return
        responders.set(`${address} ${mac} ${link.name}`, { address, mac, interface: link.name })
      })
      return { frames, link }
    }),
  )
  try {
    for (let round = 0; round < 2; round++) {
      for (const { frames, link } of found)
        for (const address of addresses) frames.send(probe(link.mac, from, parseAddress(address)))
      await sleep(clock, forMs / 2)
    }
    return [...responders.values()]
  } finally {
    for (const { frames } of found) await frames[Symbol.asyncDispose]()
  }
}

const probe = (mac: Uint8Array, from: Uint8Array, address: Uint8Array): Uint8Array =>
  encodeEthernet({
    destination: broadcastMac,
    source: mac,
    etherType: etherTypes.arp,
    payload: encodeArp({
      operation: arpOperations.request,
      sender: { mac, address: from },
      target: { mac: new Uint8Array(6), address },
    }),
  })

/** An ARP reply; undefined for anything else. */
function read(frame: Uint8Array): ReturnType<typeof decodeArp> | undefined {
  try {
    const packet = decodeArp(decodeEthernet(frame).payload)
    return packet.operation === arpOperations.reply ? packet : undefined
  } catch (error) {
    if (error instanceof CarillonError) return undefined
    throw error
  }
}
