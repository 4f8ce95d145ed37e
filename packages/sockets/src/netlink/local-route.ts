import { formatAddress, parseAddress } from '@carillon/runtime'
import { linux } from '../linux.ts'
import { flags, request, writeAttributes } from './attributes.ts'
import { copyOf, kinds, type NetlinkMessage, readAttributes, readU32 } from './message.ts'

// linux/rtnetlink.h
const RTA_DST = 1
const RTA_OIF = 4
const RTA_PRIORITY = 6
const RTPROT_STATIC = 4
const RT_SCOPE_HOST = 254
const RTN_LOCAL = 2
/** RT_TABLE_LOCAL: the routing table of the addresses that this host accepts. */
export const localTable = 255
// linux/if_link.h
const IFLA_ADDRESS = 1
const IFLA_IFNAME = 3
const IFLA_LINKINFO = 18
const IFLA_INFO_KIND = 1

const text = (value: string): Uint8Array => new TextEncoder().encode(`${value}\0`)

/** `struct rtmsg` */
const head = (prefixLength: number, scope: number): Uint8Array =>
  Uint8Array.of(linux.AF_INET, prefixLength, 0, 0, localTable, RTPROT_STATIC, scope, RTN_LOCAL, 0, 0, 0, 0)

/** The interface and the metric that identify the routes of one speaker. */
export interface LocalRouteOwner {
  readonly link: number
  readonly metric: number
}

/** As `ip route add local ADDRESS dev LINK metric METRIC`, or `del`. */
export const localRouteRequest = (
  { add, address }: { readonly add: boolean; readonly address: string },
  { link, metric }: LocalRouteOwner,
  sequence: number,
): Uint8Array =>
  request(
    add ? kinds.newRoute : kinds.deleteRoute,
    add ? flags.put : flags.command,
    head(32, RT_SCOPE_HOST),
    [
      [RTA_DST, parseAddress(address)],
      [RTA_OIF, link],
      [RTA_PRIORITY, metric],
    ],
    sequence,
  )

/** Requests the local routes of an interface. Linux before 4.20 returns all routes. */
export const localRoutesRequest = (link: number): Uint8Array =>
  request(kinds.getRoute, flags.dump, head(0, 0), [[RTA_OIF, link]])

/** The address of a route of `owner`. Undefined for any other message. */
export function readLocalRoute({ kind, body }: NetlinkMessage, owner: LocalRouteOwner): string | undefined {
  if (kind !== kinds.newRoute || body.byteLength < 12) return undefined
  const attributes = readAttributes(body, 12)
  const number = (type: number): number | undefined => readU32(attributes.get(type))
  const destination = attributes.get(RTA_DST)
  const isOwn = number(RTA_OIF) === owner.link && number(RTA_PRIORITY) === owner.metric
  return isOwn && destination ? formatAddress(copyOf(destination)) : undefined
}

/** Creates a bridge that has no ports and stays down. More kernels have that driver than `dummy`. */
export const addIdleLink = (name: string, mac: Uint8Array): Uint8Array =>
  request(kinds.newLink, flags.add, new Uint8Array(16), [
    [IFLA_IFNAME, text(name)],
    [IFLA_ADDRESS, mac],
    [IFLA_LINKINFO, writeAttributes([[IFLA_INFO_KIND, text('bridge')]])],
  ])

/** The MAC address in an RTM_NEWLINK message. */
export function readLinkMac({ kind, body }: NetlinkMessage): Uint8Array | undefined {
  const mac = kind === kinds.newLink ? readAttributes(body, 16).get(IFLA_ADDRESS) : undefined
  return mac && copyOf(mac)
}
