import type { Link } from '@carillon/runtime'
import { littleEndian } from '../linux.ts'
import { copyOf, type NetlinkMessage, readAttributes, requireBody, textOf } from './message.ts'

/** A link without its addresses, which have their own messages. */
export type LinkState = Omit<Link, 'addresses'>

const ETHERNET = 1
const IFLA = {
  address: 1,
  name: 3,
  mtu: 4,
  link: 5,
  master: 10,
  linkInfo: 18,
  linkNetns: 37,
  event: 44,
} as const
const IFLA_INFO_KIND = 1
const IFLA_INFO_SLAVE_KIND = 4
/** IFLA_EVENT_BONDING_FAILOVER and IFLA_EVENT_NOTIFY_PEERS */
const ANNOUNCE_EVENTS = [3, 4]
const IFF = { up: 0x1, broadcast: 0x2, loopback: 0x8, noArp: 0x80, lowerUp: 0x10000 } as const
const nothing = new Uint8Array(0)

/**
 * Parses RTM_NEWLINK and RTM_DELLINK: `struct ifinfomsg` is family (1), padding (1), type (2), index (4),
 * flags (4), change (4), then attributes. `notifyPeers` is 1 if the event calls for gratuitous ARP. Returns
 * undefined for bridge port messages, which use the same types. Throws `SHORT_READ`, `BAD_LENGTH`.
 */
export function readLink({ body }: NetlinkMessage): LinkState | undefined {
  requireBody(body, 16, 'a link message')
  if (body.getUint8(0) !== 0) return undefined
  const flags = body.getUint32(8, littleEndian)
  const attributes = readAttributes(body, 16)
  const number = (type: number): number | undefined => {
    const value = attributes.get(type)
    return value && value.byteLength >= 4 ? value.getUint32(0, littleEndian) : undefined
  }
  const name = attributes.get(IFLA.name)
  const mac = attributes.get(IFLA.address)
  const master = number(IFLA.master)
  const info = attributes.get(IFLA.linkInfo)
  const kinds = info && readAttributes(info, 0)
  const kind = kinds?.get(IFLA_INFO_KIND)
  const masterKind = kinds?.get(IFLA_INFO_SLAVE_KIND)
  const hasParent = kind && /^(mac|ip)v(lan|tap)$/.test(textOf(kind)) && !attributes.has(IFLA.linkNetns)
  const parent = hasParent ? number(IFLA.link) : undefined
  return {
    index: body.getInt32(4, littleEndian),
    name: name ? textOf(name) : '',
    mac: mac?.byteLength === 6 && body.getUint16(2, littleEndian) === ETHERNET ? copyOf(mac) : nothing,
    mtu: number(IFLA.mtu) ?? 0,
    up: (flags & IFF.up) !== 0,
    carrier: (flags & IFF.lowerUp) !== 0,
    broadcast: (flags & IFF.broadcast) !== 0,
    loopback: (flags & IFF.loopback) !== 0,
    noArp: (flags & IFF.noArp) !== 0,
    ...(master ? { master } : {}),
    ...(master && masterKind ? { masterKind: textOf(masterKind) } : {}),
    ...(parent ? { parent } : {}),
    ...(ANNOUNCE_EVENTS.includes(number(IFLA.event) ?? 0) ? { notifyPeers: 1 } : {}),
  }
}

/** Whether two states of a link are equal. */
export function sameLinkState(a: LinkState, b: LinkState): boolean {
  return (
    a.name === b.name &&
    a.mtu === b.mtu &&
    a.up === b.up &&
    a.carrier === b.carrier &&
    a.broadcast === b.broadcast &&
    a.loopback === b.loopback &&
    a.noArp === b.noArp &&
    a.master === b.master &&
    a.masterKind === b.masterKind &&
    a.parent === b.parent &&
    a.notifyPeers === b.notifyPeers &&
    a.mac.length === b.mac.length &&
    a.mac.every((byte, i) => byte === b.mac[i])
  )
}
