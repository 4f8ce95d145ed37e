import type { Cluster, ClusterNode } from '../cluster.ts'
import { hasSingleOwner } from '../routing.ts'
import type { Deadlines } from './deadlines.ts'
import type { Situation } from './situation.ts'

/** Returns a check of what `rankRoutes` and `singleOwner` promise to the clients of one VIP. */
export function rankChecker(
  { scenario, router, nodes }: Cluster,
  deadlines: Deadlines,
  address: string,
): (situation: Situation) => void {
  const nextHops = (): readonly ClusterNode[] =>
    nodes.filter(node => router.nextHops(address).some(({ peer }) => peer === node.nextHop))
  const lasting = deadlines.for(
    `ranks of ${address}`,
    () => `the router has ${nextHops().map(({ name }) => name)}`,
  )
  const isSingle = hasSingleOwner(scenario, address)
  const isOwner = (node: ClusterNode): boolean => node.instance?.owner(address) === node.name

  return situation => {
    const { reachable, eligible } = situation.routed
    const selected = nextHops()
    const dead = selected.filter(node => !reachable.includes(node))
    const offering = eligible.filter(
      node => !node.unhealthy && situation.reachesRouter(node) && router.routes(address, node.nextHop),
    )
    const replacements = isSingle ? offering.filter(isOwner) : offering
    // A host that still answers its peers gives them no reason to outrank its anycast route.
    const isKnownDead = (node: ClusterNode): boolean =>
      isSingle || replacements.every(peer => !situation.connects(peer, node))
    const canReplace = replacements.length > 0 && !situation.isNoisy
    const areAllDead = dead.length > 0 && dead.length === selected.length

    lasting('deadHostPreferred', canReplace && areAllDead)
    lasting('deadNextHop', canReplace && !areAllDead && dead.some(isKnownDead))
    const isStandby = (node: ClusterNode): boolean =>
      situation.running.includes(node) && reachable.includes(node) && !isOwner(node)
    lasting('standbyNextHop', isSingle && situation.isConnected && selected.some(isStandby))
  }
}
