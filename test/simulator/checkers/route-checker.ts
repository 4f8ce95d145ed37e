import type { Cluster, ClusterNode } from '../cluster.ts'
import { routedVip } from '../scenario.ts'
import { holdTimeMs } from '../site/router.ts'
import type { Deadlines } from './deadlines.ts'
import type { Situation } from './situation.ts'

/** Allows for the hold timer, and for the back-off between connection attempts. */
const reconnectMs = 30_000

/** Returns a check of the router's route through one node: it must exist exactly while that node can serve. */
export function routeChecker(
  { scenario, router, trace }: Cluster,
  deadlines: Deadlines,
  node: ClusterNode,
): (situation: Situation) => void {
  const lasting = deadlines.for(node.name, () => `the route to ${routedVip}`)
  let hadRoute = !node.isWitness
  return situation => {
    const hasRoute = router.routes(routedVip, node.address)
    if (hasRoute !== hadRoute)
      trace.add(`  router: ${hasRoute ? 'adds' : 'removes'} the route through ${node.name}`)
    hadRoute = hasRoute
    const canServe =
      situation.running.includes(node) &&
      situation.from('lan').reachable.includes(node) &&
      !node.isWitness &&
      !node.drained
    const hasHealthyPeer =
      situation.isConnected && situation.from('lan').eligible.some(peer => !peer.unhealthy)
    lasting('missingRoute', !hasRoute && canServe && !node.unhealthy && !situation.isNoisy, reconnectMs)
    // BGP runs in the main thread, so it outlives a blocked network thread.
    const isUseless =
      (!canServe && !situation.has('blockNetworkThread')) ||
      (node.unhealthy > 0 && (hasHealthyPeer || scenario.strictChecks))
    lasting('staleRoute', hasRoute && isUseless, holdTimeMs + deadlines.boundMs)
    lasting(
      'blackHole',
      hasRoute && canServe && !scenario.noDelivery && !node.machine.accepts(routedVip),
      holdTimeMs,
    )
  }
}
