import { closeSync, openSync, readSync } from 'node:fs'
import { type Family, formatAddress } from '@carillon/runtime'
import { egressDevice } from '@carillon/runtime/unstable'
import { u32 } from '../netlink/attributes.ts'

/** Read limit for a routing table. The default routes come first, and a full table is very long. */
const maxBytes = 128 * 1024

/** RTF_UP and RTF_REJECT of linux/route.h */
const [up, reject] = [1, 0x200]

interface Route {
  readonly link: string
  readonly metric: number
  /** All zeros if the route has no gateway. */
  readonly gateway: Uint8Array
}

/** The name of the interface with the best route. */
const best = (routes: readonly Route[]): string | undefined =>
  routes.toSorted((a, b) => a.metric - b.metric)[0]?.link

const usable = (flags: string | undefined): boolean =>
  (Number.parseInt(flags ?? '0', 16) & (up | reject)) === up

const rowsOf = (table: string): readonly (readonly string[])[] =>
  table.split('\n').map(line => line.trim().split(/\s+/))

/**
 * The default routes in /proc/net/route: interface, destination, gateway, flags, references, use, metric, mask.
 * Addresses are hexadecimal, in the machine's byte order.
 */
const defaultRoutes4 = (table: string): readonly Route[] =>
  rowsOf(table).flatMap(([link = '', to, gateway = '', flags, , , metric, mask]) =>
    to === '00000000' && mask === '00000000' && usable(flags)
      ? [{ link, metric: Number(metric), gateway: u32(Number.parseInt(gateway, 16)) }]
      : [],
  )

/**
 * The same from /proc/net/ipv6_route: destination and its length, source and its length, next hop, metric,
 * references, use, flags, interface. All numbers are hexadecimal.
 *
 * This file lists all routing tables, and does not name them. The egress tunnel has a default route to each
 * peer in a table of its own, and those peers are no gateways of this host.
 */
const defaultRoutes6 = (table: string): readonly Route[] =>
  rowsOf(table).flatMap(([to = '', length, , , gateway = '', metric = '', , , flags, link = '']) =>
    /^0{32}$/.test(to) && length === '00' && usable(flags) && link !== egressDevice
      ? [{ link, metric: Number.parseInt(metric, 16), gateway: Buffer.from(gateway, 'hex') }]
      : [],
  )

/** The interface with the default route, from the text of /proc/net/route. */
export const defaultLink4 = (table: string): string | undefined => best(defaultRoutes4(table))

/** The interface with the default route, from the text of /proc/net/ipv6_route. */
export const defaultLink6 = (table: string): string | undefined => best(defaultRoutes6(table))

function beginningOf(path: string): string {
  let file: number | undefined
  try {
    file = openSync(path, 'r')
    const bytes = Buffer.alloc(maxBytes)
    let size = 0
    for (let read = -1; read !== 0 && size < maxBytes; size += read)
      read = readSync(file, bytes, size, maxBytes - size, null)
    return bytes.toString('latin1', 0, size)
  } catch {
    // The file does not exist if the kernel lacks the address family.
    return ''
  } finally {
    if (file !== undefined) closeSync(file)
  }
}

const routeFiles = { 4: '/proc/self/net/route', 6: '/proc/self/net/ipv6_route' } as const

/** Name of the interface with the main table's default route. Undefined if there is no default route. */
export const defaultLink = (family: Family): string | undefined =>
  (family === 4 ? defaultLink4 : defaultLink6)(beginningOf(routeFiles[family]))

/** The next hop of a default route. */
export interface DefaultGateway {
  /** The name of the interface. */
  readonly link: string
  readonly address: string
}

/** The gateways of the main table's default routes. */
export const defaultGateways = (family: Family): readonly DefaultGateway[] =>
  (family === 4 ? defaultRoutes4 : defaultRoutes6)(beginningOf(routeFiles[family]))
    .filter(({ gateway }) => gateway.some(byte => byte !== 0))
    .map(({ link, gateway }) => ({ link, address: formatAddress(gateway) }))

/** Whether an interface acts as an IPv6 router. */
export const forwardsIpv6 = (link: string): boolean =>
  Number(beginningOf(`/proc/sys/net/ipv6/conf/${link}/forwarding`)) > 0
