import type { Cluster } from '../cluster.ts'
import { routedSegmentOf } from '../routing.ts'
import type { Situation } from './situation.ts'

/** Whether a host with a route looks dead to a peer, which is the only reason for a new anycast rank. */
export function mayChangeRank(
  { scenario, nodes, router, site }: Cluster,
  situation: Situation,
  address: string,
): boolean {
  if (!scenario.rankRoutes) return false
  if (situation.isNoisy) return true

  const headers = { segment: routedSegmentOf(scenario) }
  const isCut = (from: string, to: string): boolean => site.network.pathOf(from, to, headers).cut
  const routed = nodes.filter(host => router.routes(address, host.nextHop))
  return routed.some(host =>
    situation.alive.some(peer => {
      if (peer === host || situation.connects(peer, host)) return false
      // Without a state directory, a starting speaker knows only the gossip addresses of its peers.
      if (scenario.embedded && peer.phase === 'starting') return true
      return isCut(peer.name, host.name) || isCut(host.name, peer.name)
    }),
  )
}
