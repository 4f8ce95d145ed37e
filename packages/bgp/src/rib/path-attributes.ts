import type { PeerRoute } from '@carillon/model'
import { canonicalCommunity, wellKnownCommunities } from '@carillon/model/unstable'
import { CarillonError } from '@carillon/runtime'
import { sameList } from '@carillon/runtime/unstable'
import type { Attributes } from '../wire/index.ts'

/**
 * Attributes of a route that are the same for every peer. Immutable and shared: routes with the same object
 * go into one UPDATE.
 */
export interface PathAttributes {
  /** @default 'igp' */
  readonly origin?: 'igp' | 'egp' | 'incomplete'
  /** For peers in our AS only. @default 100 */
  readonly localPref?: number
  readonly med?: number
  /** Extra copies of our AS in the AS_PATH, for peers in another AS only. @default 0 */
  readonly asPathPrepend?: number
  /** RFC 1997: 32-bit values. */
  readonly communities?: readonly number[]
  /** RFC 8092 */
  readonly largeCommunities?: NonNullable<Attributes['largeCommunities']>
}

/** Communities by type, as in the path attributes. */
export type Communities = Required<Pick<PathAttributes, 'communities' | 'largeCommunities'>>

/** Parses `65000:1`, `large:65000:1:2` and well-known names such as `no-export`. Throws `BAD_ROUTE` for anything else. */
export function readCommunities(texts: readonly string[]): Communities {
  const communities: number[] = []
  const largeCommunities: (readonly [number, number, number])[] = []
  for (const text of texts) {
    const canonical = canonicalCommunity(wellKnownCommunities.get(text) ?? text)
    if (canonical === undefined)
      throw new CarillonError(
        'BAD_ROUTE',
        `"${text}" is not a community: write 65000:1, large:65000:1:2 or a name such as no-export`,
        {
          community: text,
        },
      )
    const [a, b, c] = canonical.split(':').slice(-3).map(Number) as [number, number, number]
    if (canonical.startsWith('large:')) largeCommunities.push([a, b, c])
    else communities.push(a * 0x10000 + b)
  }
  return { communities, largeCommunities }
}

/** The settings of a route that make routers prefer other paths. */
type Depreference = Pick<PeerRoute, 'asPathPrepend' | 'gracefulShutdown' | 'med'>

/** The community 65535:0. */
export const GRACEFUL_SHUTDOWN = 0xffff0000

/** An AS_PATH segment holds 255 numbers. */
export const MAX_PREPEND = 254

function makeAttributes(
  localPref: number,
  texts: readonly string[],
  { asPathPrepend = 0, gracefulShutdown, med }: Depreference,
): PathAttributes {
  if (!(Number.isInteger(asPathPrepend) && asPathPrepend >= 0 && asPathPrepend <= MAX_PREPEND))
    throw new CarillonError(
      'BAD_ROUTE',
      `asPathPrepend is ${JSON.stringify(asPathPrepend)}: expected a whole number from 0 to ${MAX_PREPEND}`,
    )
  if (med !== undefined && med !== med >>> 0)
    throw new CarillonError('BAD_ROUTE', `med is ${JSON.stringify(med)}: expected a whole number of 32 bits`)
  const attributes = {
    ...(med !== undefined && { med }),
    ...(localPref !== 0 && { localPref }),
    ...(asPathPrepend !== 0 && { asPathPrepend }),
    ...readCommunities(texts),
  }
  if (!gracefulShutdown) return attributes
  return {
    ...attributes,
    localPref: 0,
    communities: [...new Set([...attributes.communities, GRACEFUL_SHUTDOWN])],
  }
}

const preferred: Depreference = {}

/** Maximum size of the pool. */
const MAX_POOL_SIZE = 1024

/** Returns the same object for the same attributes, so that routes can be grouped by identity. */
export class PathAttributesPool {
  readonly #known = new Map<string, PathAttributes>()
  /** Neighbouring routes often have the same attributes. */
  #last: { localPref: number; communities: readonly string[]; attributes: PathAttributes } | undefined

  /** `localPref` 0 means unset. Throws `BAD_ROUTE` as `readCommunities` does. */
  of(
    localPref: number,
    communities: readonly string[],
    depreference: Depreference = preferred,
  ): PathAttributes {
    const { asPathPrepend = 0, gracefulShutdown = false, med } = depreference
    if (asPathPrepend !== 0 || gracefulShutdown || med !== undefined)
      return this.#find(localPref, communities, depreference)
    const last = this.#last
    if (last?.localPref === localPref && sameList(last.communities, communities)) return last.attributes
    const attributes = this.#find(localPref, communities, preferred)
    this.#last = { localPref, communities: communities.slice(), attributes }
    return attributes
  }

  #find(localPref: number, communities: readonly string[], depreference: Depreference): PathAttributes {
    const { asPathPrepend = 0, gracefulShutdown = false, med } = depreference
    const key = `${localPref} ${asPathPrepend} ${gracefulShutdown} ${med} ${communities.join(' ')}`
    const known = this.#known.get(key)
    if (known !== undefined) return known
    const attributes = makeAttributes(localPref, communities, depreference)
    if (this.#known.size >= MAX_POOL_SIZE) this.#known.clear()
    this.#known.set(key, attributes)
    return attributes
  }
}
