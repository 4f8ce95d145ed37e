import type { Cluster } from '../cluster.ts'
import type { RouteExcuses } from './route-excuses.ts'
import type { Situation } from './situation.ts'

/** Checks that every reachable next hop accepts the VIP. There is no time limit, and the state of the node's process is no excuse. */
export function checkBlackHoles(
  { scenario, router }: Cluster,
  excuses: RouteExcuses,
  situation: Situation,
  address: string,
): void {
  if (scenario.noDelivery) return

  for (const { peer, connectedAt } of router.possibleNextHops(address)) {
    const node = situation.routed.reachable.find(candidate => candidate.nextHop === peer)
    if (!node || node.machine.accepts(address)) continue
    // A power failure empties lo, and nothing on the host can withdraw a route from before it.
    if (connectedAt <= node.crashedAt) continue
    const message = `${node.name} is a next hop of ${address}, but does not accept it`
    excuses.violate('blackHole', message, address, [node])
  }
}
