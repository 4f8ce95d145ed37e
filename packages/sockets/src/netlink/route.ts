import { formatAddress, type HostRoute, type HostRouteHop, parseAddress } from '@carillon/runtime'
import { linux, littleEndian } from '../linux.ts'
import { type AttributeList, concat, flags, request, writeAttributes } from './attributes.ts'
import { copyOf, kinds, type NetlinkMessage, readAttributes, readU32, sized } from './message.ts'

// linux/rtnetlink.h
const RTA_DST = 1
const RTA_SRC = 2
const RTA_IIF = 3
const RTA_OIF = 4
const RTA_GATEWAY = 5
const RTA_PRIORITY = 6
const RTA_MULTIPATH = 9
const RTA_TABLE = 15
const RTA_VIA = 18
const RTPROT_BGP = 186
const RTN_UNICAST = 1
const RTNH_F_ONLINK = 4
/** The kernel's default metric for IPv6 routes. Set explicitly for both families, so that requests match the stored routes. */
const METRIC = 1024

const familyOf = (size: number): number => (size === 4 ? linux.AF_INET : linux.AF_INET6)

function split(prefix: string): readonly [Uint8Array, number] {
  const [address = '', length] = prefix.split('/')
  const bytes = parseAddress(address)
  return [bytes, length === undefined ? bytes.length * 8 : Number(length)]
}

/** `struct rtmsg`: family, prefix length, source length, TOS, table, protocol, scope, type, flags (4). */
function head(size: number, length: number): Uint8Array {
  const out = new Uint8Array(12)
  // The table is an attribute, as it may be above 255.
  out.set([familyOf(size), length, 0, 0, 0, RTPROT_BGP, 0, RTN_UNICAST])
  return out
}

/** The gateway attribute: RTA_GATEWAY, or RTA_VIA for a gateway of the other address family (RFC 8950). */
function gateway(size: number, address: string): AttributeList[number] {
  const bytes = parseAddress(address.replace(/%.*/, ''))
  if (bytes.length === size) return [RTA_GATEWAY, bytes]
  const family = new Uint8Array(2)
  new DataView(family.buffer).setUint16(0, familyOf(bytes.length), littleEndian)
  return [RTA_VIA, concat([family, bytes])]
}

/** `struct rtnexthop`: length (2), flags (1), weight minus 1 (1), interface (4), then attributes. */
function nextHop(size: number, { address, link }: HostRouteHop): Uint8Array {
  const out = concat([new Uint8Array(8), writeAttributes([gateway(size, address)])])
  const view = new DataView(out.buffer)
  view.setUint16(0, out.length, littleEndian)
  out[2] = RTNH_F_ONLINK
  view.setInt32(4, link, littleEndian)
  return out
}

/** Builds a request that adds a route or replaces the route to the same prefix. */
export const putRoute = (table: number, route: HostRoute): Uint8Array => newRoute(flags.put, table, route)

/** Builds a request that adds a route. It fails with `EEXIST` if the table has a route to the same prefix. */
export const addRoute = (table: number, route: HostRoute): Uint8Array => newRoute(flags.add, table, route)

function newRoute(flag: number, table: number, { prefix, nextHops }: HostRoute): Uint8Array {
  const [bytes, length] = split(prefix)
  const top = head(bytes.length, length)
  const [first] = nextHops
  const attributes: AttributeList = [
    [RTA_DST, bytes],
    [RTA_TABLE, table],
    [RTA_PRIORITY, METRIC],
  ]
  if (nextHops.length > 1 || !first) {
    const hops = concat(nextHops.map(hop => nextHop(bytes.length, hop)))
    return request(kinds.newRoute, flag, top, [...attributes, [RTA_MULTIPATH, hops]])
  }
  new DataView(top.buffer).setUint32(8, RTNH_F_ONLINK, littleEndian)
  return request(kinds.newRoute, flag, top, [
    ...attributes,
    gateway(bytes.length, first.address),
    [RTA_OIF, first.link],
  ])
}

/** Builds a request that removes Carillon's route to a prefix. */
export function removeRoute(table: number, prefix: string): Uint8Array {
  const [bytes, length] = split(prefix)
  return request(kinds.deleteRoute, flags.command, head(bytes.length, length), [
    [RTA_DST, bytes],
    [RTA_TABLE, table],
    [RTA_PRIORITY, METRIC],
  ])
}

/** Requests the routes of a table. Unless the request is strict, the kernel returns the routes of all tables. */
export const routesRequest = (family: 4 | 6, table: number): Uint8Array =>
  request(kinds.getRoute, flags.dump, Uint8Array.of(familyOf(family === 4 ? 4 : 16), ...new Uint8Array(11)), [
    [RTA_TABLE, table],
  ])

/** Builds an output route lookup, like `ip route get TO from FROM`. */
export function routeLookupRequest(from: string, to: string): Uint8Array {
  const [source, destination] = [parseAddress(from), parseAddress(to)]
  const top = new Uint8Array(12)
  top.set([familyOf(destination.length), destination.length * 8, source.length * 8])
  return request(kinds.getRoute, flags.query, top, [
    [RTA_DST, destination],
    [RTA_SRC, source],
  ])
}

/** RTM_F_LOOKUP_TABLE: the response names the table in which the route was found. */
const LOOKUP_TABLE = 0x1000

/** Builds a route lookup for a forwarded packet, like `ip route get TO from FROM iif LINK`. */
export function forwardLookupRequest(from: string, to: string, link: number): Uint8Array {
  const [source, destination] = [parseAddress(from), parseAddress(to)]
  const top = new Uint8Array(12)
  top.set([familyOf(destination.length), destination.length * 8, source.length * 8])
  new DataView(top.buffer).setUint32(8, LOOKUP_TABLE, littleEndian)
  return request(kinds.getRoute, flags.query, top, [
    [RTA_DST, destination],
    [RTA_SRC, source],
    [RTA_IIF, link],
  ])
}

/** The table of a route. Undefined if the message is not a route. */
export const tableOf = ({ kind, body }: NetlinkMessage): number | undefined =>
  kind === kinds.newRoute ? readU32(readAttributes(body, 12).get(RTA_TABLE)) : undefined

/** The outgoing interface of a route. Undefined if the message is not a route or has no RTA_OIF. */
export const linkOf = ({ kind, body }: NetlinkMessage): number | undefined =>
  kind === kinds.newRoute
    ? sized(readAttributes(body, 12).get(RTA_OIF), 4)?.getInt32(0, littleEndian)
    : undefined

/** A route that `putRoute` would replace. */
export interface ReplaceableRoute {
  readonly prefix: string
  /** Whether the route also has the protocol that Carillon sets. */
  readonly isOwn: boolean
}

/** Parses a route of this table that has Carillon's metric. Undefined for any other message. */
export function readReplaceableRoute(message: NetlinkMessage, table: number): ReplaceableRoute | undefined {
  const { kind, body } = message
  if (kind !== kinds.newRoute || body.byteLength < 12) return undefined
  const attributes = readAttributes(body, 12)
  const number = (type: number): number | undefined => readU32(attributes.get(type))
  if (number(RTA_TABLE) !== table || number(RTA_PRIORITY) !== METRIC) return undefined
  return { prefix: prefixOf(message), isOwn: body.getUint8(5) === RTPROT_BGP }
}

/** The prefix of a route. */
export function prefixOf({ body }: NetlinkMessage): string {
  const attributes = readAttributes(body, 12)
  const size = sized(body, 12).getUint8(0) === linux.AF_INET ? 4 : 16
  const destination = attributes.get(RTA_DST)
  const address = destination ? copyOf(destination) : new Uint8Array(size)
  return `${formatAddress(address)}/${body.getUint8(1)}`
}
