import type { AddressBytes, BpfInstruction, Family, Link } from '@carillon/runtime'
import type { Layer2Settings } from './options.ts'
import type { AddressTable } from './owned.ts'
import type { Responder, ResponderContext } from './responder.ts'

/** A decoded ARP reply or neighbour advertisement. The fields are views of the frame. */
export interface NeighbourReply {
  readonly address: AddressBytes
  readonly mac: Uint8Array
}

/** The parts of the announcer that differ between ARP and NDP. */
export interface Protocol {
  readonly name: 'arp' | 'ndp'
  readonly family: Family
  readonly etherType: number
  /** Whether requests go to solicited-node groups, which have to be joined. */
  readonly groups: boolean
  /** Why an interface cannot be used, as a phrase after its name; undefined when it can. */
  unusable(link: Link, settings: Layer2Settings): string | undefined
  /** A packet filter for frames about these addresses. */
  filter(addresses: readonly AddressBytes[]): readonly BpfInstruction[]
  /** Like `filter`, for thousands of addresses. */
  tableFilter(addresses: AddressTable): readonly BpfInstruction[]
  /**
   * Builds an address resolution request as the kernel would send it: broadcast or multicast, or unicast to
   * the MAC address `to`. Undefined if the request needs a source address and the interface has none.
   */
  neighbourRequest(link: Link, target: AddressBytes, to?: Uint8Array): Uint8Array | undefined
  /** Builds a conflict probe: a request without a sender address, which does not update neighbour caches. */
  probe(link: Link, target: AddressBytes): Uint8Array
  /** Decodes a reply addressed to this interface; undefined for any other frame. Never throws. */
  readReply(frame: Uint8Array, link: Link): NeighbourReply | undefined
  /** Builds gratuitous announcements of the host's own addresses, if the protocol's requests do not already announce them. */
  ownAnnouncements(link: Link): readonly Uint8Array[]
  responder(context: ResponderContext): Responder
}
