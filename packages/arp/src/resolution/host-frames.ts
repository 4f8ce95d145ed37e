import { type AddressBytes, type Family, familyOf, type Link, parseAddress } from '@carillon/runtime'
import { areInOneSubnet } from '@carillon/runtime/unstable'
import { arpOperations, encodeArp } from '../wire/arp.ts'
import { broadcastMac, encodeEthernet, etherTypes } from '../wire/ethernet.ts'
import { ICMPV6 } from '../wire/icmp6.ts'
import { encodeIpv6 } from '../wire/ipv6.ts'
import { allNodes, encodeNdp, multicastMac, type NeighborMessage, solicitedNodeGroup } from '../wire/ndp.ts'

interface HostAddress {
  readonly bytes: AddressBytes
  readonly prefixLength: number
}

function addressesOf(link: Link, family: Family): readonly HostAddress[] {
  return link.addresses
    .filter(entry => entry.usable && familyOf(entry.address) === family)
    .map(({ address, prefixLength }) => ({ bytes: parseAddress(address), prefixLength }))
}

/** The source address that this host's kernel would use to reach `target`. */
function sourceFor(link: Link, target: AddressBytes): AddressBytes | undefined {
  const addresses = addressesOf(link, familyOf(target))
  const onLink = addresses.find(({ bytes, prefixLength }) => areInOneSubnet(bytes, target, prefixLength))
  return (onLink ?? addresses[0])?.bytes
}

/**
 * Builds an ARP request: broadcast, or a unicast poll of the MAC address `to` (RFC 1122 section 2.3.2.1).
 * Falls back to an ARP probe if the interface has no source address.
 */
export function arpRequest(link: Link, target: AddressBytes, to: Uint8Array = broadcastMac): Uint8Array {
  const address = sourceFor(link, target)
  return address ? arpFrame(link, address, target, to) : arpProbe(link, target, to)
}

/** Builds an ARP probe (RFC 5227 section 2.1.1). Its sender IP address is 0.0.0.0, so it does not update ARP caches. */
export function arpProbe(link: Link, target: AddressBytes, to: Uint8Array = broadcastMac): Uint8Array {
  return arpFrame(link, new Uint8Array(4), target, to)
}

function arpFrame(link: Link, address: AddressBytes, target: AddressBytes, to: Uint8Array): Uint8Array {
  return encodeEthernet({
    destination: to,
    source: link.mac,
    etherType: etherTypes.arp,
    payload: encodeArp({
      operation: arpOperations.request,
      sender: { mac: link.mac, address },
      target: { mac: new Uint8Array(6), address: target },
    }),
  })
}

/** Builds the Ethernet frame of a neighbour message from this interface. */
export function ndpFrame(
  link: Pick<Link, 'mac'>,
  message: NeighborMessage,
  source: AddressBytes,
  destination: AddressBytes,
  to: Uint8Array = multicastMac(destination),
): Uint8Array {
  const packet = encodeIpv6({
    trafficClass: 0,
    flowLabel: 0,
    nextHeader: ICMPV6,
    hopLimit: 255,
    source,
    destination,
    payload: encodeNdp(message, source, destination),
  })
  const header = { destination: to, source: link.mac, etherType: etherTypes.ipv6 }
  return encodeEthernet({ ...header, payload: packet })
}

/** Builds a neighbour solicitation: multicast, or unicast to the MAC address `to` (RFC 4861 section 7.3.3). */
export function neighbourSolicitation(
  link: Link,
  target: AddressBytes,
  to?: Uint8Array,
): Uint8Array | undefined {
  const source = sourceFor(link, target)
  if (!source) return undefined
  const options = [{ option: 'sourceLinkLayer', mac: link.mac }] as const
  const destination = to ? target : solicitedNodeGroup(target)
  return ndpFrame(link, { message: 'solicitation', target, options }, source, destination, to)
}

/** Builds a duplicate address detection (DAD) probe, the IPv6 counterpart of an ARP probe (RFC 4862 section 5.4.2). */
export function dadProbe(link: Link, target: AddressBytes): Uint8Array {
  const message = { message: 'solicitation', target, options: [] } as const
  return ndpFrame(link, message, new Uint8Array(16), solicitedNodeGroup(target))
}

/**
 * Builds unsolicited advertisements of the host's own addresses. The Override flag is clear, so existing
 * cache entries stay. The Router flag is set, as for any forwarding node: otherwise neighbours would drop a
 * default route through this host (RFC 4861 section 7.2.5).
 */
export function ownAdvertisements(link: Link): readonly Uint8Array[] {
  const options = [{ option: 'targetLinkLayer', mac: link.mac }] as const
  const flags = { router: true, solicited: false, override: false }
  return addressesOf(link, 6)
    .filter(({ prefixLength }) => prefixLength < 128)
    .map(({ bytes }) =>
      ndpFrame(link, { message: 'advertisement', ...flags, target: bytes, options }, bytes, allNodes),
    )
}
