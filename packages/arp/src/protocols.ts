import { ArpResponder } from './arp-responder.ts'
import { hasLinkLocalAddress, unusable } from './eligibility.ts'
import { arpFilter, arpFilterOfWords, ndpFilter } from './filter/filter.ts'
import { NdpResponder } from './ndp-responder.ts'
import type { Protocol } from './protocol.ts'
import {
  arpProbe,
  arpRequest,
  dadProbe,
  neighbourSolicitation,
  ownAdvertisements,
} from './resolution/host-frames.ts'
import { readArpReply, readNdpReply } from './resolution/replies.ts'
import { etherTypes } from './wire/ethernet.ts'

/** The ARP-specific parts of the announcer. */
export const arpProtocol: Protocol = {
  name: 'arp',
  family: 4,
  etherType: etherTypes.arp,
  groups: false,
  unusable: (link, settings) => unusable(link, settings) ?? (link.broadcast ? undefined : 'cannot broadcast'),
  filter: arpFilter,
  tableFilter: table => arpFilterOfWords(table.lastWords()),
  neighbourRequest: arpRequest,
  probe: arpProbe,
  readReply: readArpReply,
  // Not needed: neighbours learn the host's address from its ARP requests.
  ownAnnouncements: () => [],
  responder: context => new ArpResponder(context),
}

/** The NDP-specific parts of the announcer. */
export const ndpProtocol: Protocol = {
  name: 'ndp',
  family: 6,
  etherType: etherTypes.ipv6,
  groups: true,
  unusable: (link, settings) =>
    unusable(link, settings) ??
    (hasLinkLocalAddress(link) ? undefined : 'has no usable IPv6 link-local address'),
  filter: ndpFilter,
  tableFilter: table => ndpFilter(Array.from(table, ({ bytes }) => bytes)),
  neighbourRequest: neighbourSolicitation,
  probe: dadProbe,
  readReply: readNdpReply,
  ownAnnouncements: ownAdvertisements,
  responder: context => new NdpResponder(context),
}
