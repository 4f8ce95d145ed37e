import {
  type AddressLike,
  addressText,
  checkArgument,
  checkKnownOptions,
  checkSwitch,
  isList,
} from '@carillon/runtime/unstable'
import type { BgpRoute } from '../session/routes.ts'

/** A `BgpRoute` whose prefix may also be an `Address4` or `Address6`. */
export type RouteInput = Omit<BgpRoute, 'prefix'> & { readonly prefix: AddressLike }

const fields: readonly string[] = Object.keys({
  prefix: true,
  localPref: true,
  communities: true,
  asPathPrepend: true,
  gracefulShutdown: true,
  med: true,
} satisfies Record<keyof BgpRoute, true>)

/**
 * Converts the prefixes that a program passes to text. A route whose prefix is text keeps its identity, by which the
 * RIB skips unchanged routes.
 */
export function readRoutes(routes: readonly RouteInput[], name: string): readonly BgpRoute[] {
  checkArgument(isList(routes), name, 'an array of routes')
  const list: readonly RouteInput[] = Array.isArray(routes) ? routes : [...routes]
  if (list.every(hasTextPrefix)) return list
  return list.map((route, at) =>
    hasTextPrefix(route) ? route : { ...route, prefix: addressText(route?.prefix, `${name}[${at}].prefix`) },
  )
}

/**
 * Throws a `TypeError` for an unknown field, or a field of the wrong type. The RIB validates the values. A valid route
 * causes no allocation, because a batch may have a million routes.
 */
export function checkRouteFields(route: BgpRoute): void {
  const { prefix, communities, gracefulShutdown = false } = route
  if (communities) checkArgument(Array.isArray(communities), 'communities', 'an array of strings')
  if (typeof gracefulShutdown !== 'boolean')
    checkSwitch(`route ${prefix}`, 'gracefulShutdown', gracefulShutdown)
  for (const field in route)
    if (!fields.includes(field))
      checkKnownOptions(`route ${prefix}`, route, fields, { community: 'communities' })
}

const hasTextPrefix = (route: RouteInput): route is BgpRoute => typeof route?.prefix === 'string'
