import type { BgpAnnouncement, PlannedAnnouncement } from '@carillon/model'
import { groupBy } from './group-by.ts'

/** Lists the first names and counts the rest: `a, b, c and 7 more`. */
export function abbreviate(names: readonly string[], max = 4): string {
  if (names.length <= max + 1) return names.join(', ')
  return `${names.slice(0, max).join(', ')} and ${names.length - max} more`
}

/** A route that several nodes announce to several peers with the same attributes. */
export interface RouteGroup {
  readonly prefix: string
  readonly nodes: readonly string[]
  readonly peers: readonly string[]
  readonly localPref: number
  readonly communities: readonly string[]
  readonly asPathPrepend?: number
}

/** The BGP announcements, grouped by nodes and peers with equal routes. */
export function groupRoutes(announcements: readonly PlannedAnnouncement[]): readonly RouteGroup[] {
  const routes = announcements.filter(
    (announcement): announcement is BgpAnnouncement => announcement.protocol === 'bgp',
  )
  if (routes.length === 0) return []
  const sameExceptNode = groupBy(routes, ({ node: _, ...rest }) => JSON.stringify(rest))
  const byPeer = Array.from(sameExceptNode.values(), group => {
    const [{ protocol: __, node: ___, ...rest }] = group
    return { ...rest, nodes: group.map(({ node }) => node) }
  })
  const sameExceptPeer = groupBy(byPeer, ({ peer: _, ...rest }) => JSON.stringify(rest))
  return Array.from(sameExceptPeer.values(), group => {
    const [{ peer: __, ...rest }] = group
    return { ...rest, peers: group.map(({ peer }) => peer) }
  })
}

/** The attributes of a route, if any: ` (localPref 100, communities 65000:1)`. */
export function formatAttributes({
  localPref,
  communities,
  asPathPrepend = 0,
}: Pick<RouteGroup, 'localPref' | 'communities' | 'asPathPrepend'>): string {
  const parts = [
    ...(localPref === 0 ? [] : [`localPref ${localPref}`]),
    ...(communities.length === 0 ? [] : [`communities ${communities.join(' ')}`]),
    ...(asPathPrepend === 0 ? [] : [`AS path prepend ${asPathPrepend}`]),
  ]
  return parts.length === 0 ? '' : ` (${parts.join(', ')})`
}

/** All announcements as lines of text. */
export function announcementLines(announcements: readonly PlannedAnnouncement[]): readonly string[] {
  const routes = groupRoutes(announcements).map(
    item =>
      `${item.prefix} by ${abbreviate(item.nodes)}, bgp, to ${abbreviate(item.peers)}${formatAttributes(item)}`,
  )
  const addresses = announcements.flatMap(item => {
    if (item.protocol !== 'layer2') return []
    const interfaces = item.interfaces === 'all' ? 'all' : item.interfaces.join(', ')
    return `${item.address} by ${item.node}, layer2, interfaces ${interfaces}`
  })
  return [...routes, ...addresses]
}
