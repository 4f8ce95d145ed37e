import type { Advertisement, PeerRoute, SessionStatus } from '@carillon/model'
import type { Routing } from '@carillon/model/unstable'
import { digestOf, headOf } from '@carillon/runtime/unstable'

/** The metadata of a member has 512 bytes. */
const maxRouters = 8

export const shortHash = (text: string): number => headOf(digestOf(text, '')) % 1_000_000

const peersOf = ({ options }: Advertisement): readonly PeerRoute[] => options.peers as readonly PeerRoute[]

export const isEstablished = ({ state }: SessionStatus): boolean => state === 'Established'

/** A router has another address on each link, so its BGP identifier names it. */
export function routersOf(sessions: readonly SessionStatus[]): readonly number[] {
  const ids = sessions
    .filter(isEstablished)
    .map(({ negotiated, peer }) => shortHash(negotiated?.peerRouterId ?? peer))
  return [...new Set(ids)].sort().slice(0, maxRouters)
}

/**
 * See `Routing.routes`.
 *
 * @param route one of the anycast routes that this node announces
 */
export function routesOf(
  route: Advertisement | undefined,
  sessions: readonly SessionStatus[],
  before: Routing['routes'],
): Routing['routes'] {
  // No withdrawal reaches the routes of a session that has ended.
  const hasStale = sessions.some(session => !isEstablished(session) && session.routeRetentionMs)
  const established = sessions.filter(isEstablished)
  if (!route) return hasStale ? before : undefined
  if (hasStale) return 'retained'
  if (established.length === 0) return undefined

  const isDraining = peersOf(route).every(({ gracefulShutdown }) => gracefulShutdown)
  return !isDraining && established.some(({ negotiated }) => negotiated?.gracefulRestart)
    ? 'retained'
    : 'session'
}

export const prependCountOf = (route: Advertisement): number =>
  Math.max(0, ...peersOf(route).map(({ asPathPrepend = 0 }) => asPathPrepend))

/** See `Routing.prepend`. */
export function prependOf(routes: readonly Advertisement[]): Routing['prepend'] {
  const route = routes.find(each => peersOf(each).some(({ asPathPrepend }) => asPathPrepend))
  return route && [shortHash(route.address), prependCountOf(route)]
}
