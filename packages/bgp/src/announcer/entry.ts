import type { Advertisement, AnnouncementStatus, PeerRoute } from '@carillon/model'
import { CarillonError } from '@carillon/runtime'
import type { PathAttributesPool } from '../rib/path-attributes.ts'
import { readPrefix } from '../rib/prefix-text.ts'

/** A parsed advertisement. */
export interface Entry {
  /** As in the advertisement. */
  readonly address: string
  /** Empty if there is a `rejection`. */
  readonly peers: readonly PeerRoute[]
  readonly rejection?: CarillonError
  /** The last emitted status. */
  status?: AnnouncementStatus
}

const isString = (value: unknown): value is string => typeof value === 'string'

function isPeerRoute(value: unknown): value is PeerRoute {
  if (typeof value !== 'object' || value === null) return false
  const { peer, localPref, communities } = value as Partial<Record<keyof PeerRoute, unknown>>
  const pref =
    Number.isInteger(localPref) && (localPref as number) >= 0 && (localPref as number) <= 0xffffffff
  return isString(peer) && pref && Array.isArray(communities) && communities.every(isString)
}

/** Parses an advertisement. An invalid advertisement yields an entry with a `rejection`. */
export function readEntry({ address, options }: Advertisement, pool: PathAttributesPool): Entry {
  const reject = (rejection: CarillonError): Entry => ({ address, peers: [], rejection })
  try {
    readPrefix(address)
    const { peers } = options
    if (!Array.isArray(peers) || peers.length === 0 || !peers.every(isPeerRoute)) {
      const message = `${address} cannot be announced by bgp: options.peers must be a list of peers with localPref and communities`
      return reject(new CarillonError('BAD_OPTIONS', message, { address }))
    }
    for (const route of peers) pool.of(route.localPref, route.communities, route)
    return { address, peers }
  } catch (error) {
    if (error instanceof CarillonError) return reject(error)
    throw error
  }
}
