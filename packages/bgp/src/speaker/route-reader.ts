import type { Logger } from '@carillon/runtime'
import {
  type AddressLike,
  addressText,
  checkArgument,
  checkMisspelledOptions,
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

/** Checks the types in the routes that a program passes. The RIB validates the values. */
export class RouteReader {
  readonly #log: Logger
  /** The valid fields, and the unknown fields that were reported: programs declare their routes repeatedly. */
  readonly #seenFields = new Set<string>(fields)

  constructor(log: Logger) {
    this.#log = log
  }

  /** A route whose prefix is text keeps its identity, by which the RIB skips unchanged routes. */
  read(routes: readonly RouteInput[], name: string): readonly BgpRoute[] {
    checkArgument(isList(routes), name, 'an array of routes')
    const list: readonly RouteInput[] = Array.isArray(routes) ? routes : [...routes]
    if (list.every(hasTextPrefix)) return list
    return list.map((route, at) =>
      hasTextPrefix(route)
        ? route
        : { ...route, prefix: addressText(route?.prefix, `${name}[${at}].prefix`) },
    )
  }

  /** Checks the other fields. Called only for new and changed routes. */
  readonly checkFields = (route: BgpRoute): void => {
    if (route.communities)
      checkArgument(Array.isArray(route.communities), 'communities', 'an array of strings')
    for (const field in route) {
      if (field === 'prefix' || this.#seenFields.has(field)) continue
      for (const name in route) this.#seenFields.add(name)
      checkMisspelledOptions(`route ${route.prefix}`, route, fields, { community: 'communities' })(this.#log)
    }
  }
}

const hasTextPrefix = (route: RouteInput): route is BgpRoute => typeof route?.prefix === 'string'
