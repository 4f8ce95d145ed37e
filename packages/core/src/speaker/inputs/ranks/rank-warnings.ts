import type { Advertisement, SessionStatus } from '@carillon/model'
import type { RouteRank } from '@carillon/model/unstable'
import type { Link } from '@carillon/runtime'
import { listed } from '@carillon/runtime/unstable'
import { prependCountOf, shortHash } from './own-routing.ts'

interface RankFacts {
  readonly own: RouteRank
  readonly peers: ReadonlyMap<string, RouteRank>
  /** The members without the option. */
  readonly lacking: readonly string[]
  /** The routes for which this node is eligible. */
  readonly routes: readonly Advertisement[]
  readonly sessions: readonly SessionStatus[]
  readonly links: readonly Link[]
  readonly gossipIp: string
}

const maxNodes = 8
const names = (list: readonly string[]): string => listed(list.toSorted(), maxNodes)

/** The reasons why `rankRoutes` may not remove a dead route, each worded to follow the option's name. */
export function* rankWarnings({
  own,
  peers,
  lacking,
  routes,
  sessions,
  links,
  gossipIp,
}: RankFacts): Iterable<string> {
  if (lacking.length > 0) {
    yield `has no effect: the speakers of ${names(lacking)} run without it`
    return
  }
  const peersWith = (matches: (rank: RouteRank) => boolean): readonly string[] =>
    [...peers].flatMap(([name, rank]) => (matches(rank) ? name : []))

  const inOtherAs = peersWith(
    ({ routerAs, localAs }) => routerAs === own.routerAs && ![0, own.localAs].includes(localAs),
  )
  if (own.localAs !== 0 && inOtherAs.length > 0)
    yield `may have no effect: routers compare the MED only between routes from one AS, and ${names(inOtherAs)} and this node have different ones`

  const prepending = peersWith(({ routing }) => {
    if (!routing?.prepend) return false
    const [hash, count] = routing.prepend
    const route = routes.find(({ address }) => shortHash(address) === hash)
    return route !== undefined && prependCountOf(route) !== count
  })
  if (prepending.length > 0)
    yield `may have no effect: routers compare the AS path before the MED, and ${names(prepending)} and this node differ in asPathPrepend; use BFD`

  // An address on lo is reachable through any link.
  const linkOf = (ip: string | undefined): string | undefined =>
    links.find(({ loopback, addresses }) => !loopback && addresses.some(({ address }) => address === ip))
      ?.name
  const gossipLink = linkOf(gossipIp)
  const unwatched = sessions.filter(({ bfd }) => !bfd).flatMap(({ local }) => linkOf(local?.address) ?? [])
  const dataLink = unwatched.find(link => link !== gossipLink)
  if (gossipLink !== undefined && dataLink !== undefined)
    yield `may miss a failure of ${dataLink}: BGP uses that interface, but gossip uses ${gossipLink}; use BFD`
}
