import { parseAddress } from '@carillon/runtime'
import { type ErrorContext, errorOf } from './failure.ts'
import { linux } from './linux.ts'
import { native } from './native.ts'
import { type AttributeList, flags, request } from './netlink/attributes.ts'
import { dump } from './netlink/dump.ts'
import { kinds } from './netlink/message.ts'

/** A route in the main table that exists only while this host has a VIP. */
export interface VipRoute {
  /** The source address of the route. Linux removes an IPv4 route with that address. */
  readonly vip: string
  /** A prefix of the VIP's family, such as `0.0.0.0/0`. */
  readonly to: string
  readonly via?: string | undefined
  readonly interface?: string | undefined
  /** @default 0 for IPv4, and 1023 for IPv6, so that the route precedes those with the default metric */
  readonly metric?: number | undefined
}

const context: ErrorContext = { operation: 'routes of a VIP (rtnetlink)', needs: 'CAP_NET_ADMIN' }

// linux/rtnetlink.h
const attribute = { destination: 1, link: 4, gateway: 5, metric: 6, source: 7, expires: 23 } as const
const RT_TABLE_MAIN = 254
const RT_SCOPE_LINK = 253
const RTN_UNICAST = 1
/** Marks these routes, so that a removal cannot match the route of another program. */
const protocol = 74
/** NLM_F_REQUEST, ACK and CREATE: a route with the same prefix is neither replaced nor an error. */
const create = 0x405

/** An IPv6 route keeps its lifetime only if it is added again in time. */
export const vipRouteSeconds = 8

function routeRequest(route: VipRoute, isAdded: boolean): Uint8Array {
  const [address = '', length] = route.to.split('/')
  const destination = parseAddress(address)
  const isIPv4 = destination.length === 4
  const head = new Uint8Array(12)
  const scope = isIPv4 && route.via === undefined ? RT_SCOPE_LINK : 0
  head.set([
    isIPv4 ? linux.AF_INET : linux.AF_INET6,
    Number(length),
    0,
    0,
    RT_TABLE_MAIN,
    protocol,
    scope,
    RTN_UNICAST,
  ])
  const attributes: AttributeList[number][] = [
    [attribute.destination, destination],
    [attribute.metric, route.metric ?? (isIPv4 ? 0 : 1023)],
  ]
  // A link-local VIP can be no source on another interface.
  if (!route.vip.startsWith('fe80:')) attributes.push([attribute.source, parseAddress(route.vip)])
  if (route.via !== undefined) attributes.push([attribute.gateway, parseAddress(route.via)])
  // A missing interface must be an error, and 0 would mean any interface.
  if (route.interface !== undefined)
    attributes.push([attribute.link, Math.max(0, native().interfaceIndex(route.interface)) || 0x7fffffff])
  if (!isIPv4 && isAdded) attributes.push([attribute.expires, vipRouteSeconds])
  return request(
    isAdded ? kinds.newRoute : kinds.deleteRoute,
    isAdded ? create : flags.command,
    head,
    attributes,
  )
}

/** Adds, renews or removes a route. Adding an existing route, or removing a missing one, is no error. */
export async function setVipRoute(route: VipRoute, isAdded: boolean): Promise<void> {
  const step = `${isAdded ? 'add' : 'remove'} the route to ${route.to}`
  const error = await errorOf(
    dump(native(), { protocol: 0, request: routeRequest(route, isAdded), context, step }),
  )
  if (error && !(isAdded ? ['EEXIST'] : ['ESRCH', 'ENODEV']).includes(error.code)) throw error
}
