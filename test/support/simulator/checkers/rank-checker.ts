import type { Cluster, ClusterNode } from '../cluster.ts'
import { hasSingleOwner, reconnectMs } from '../routing.ts'
import type { Deadlines } from './deadlines.ts'
import type { Situation } from './situation.ts'

/** An owner yields this long after it has lost its session. */
const yieldMs = 10_000
/** An isolated node that has lost its router waits this long for its peers. */
const returnMs = 5000

/** Returns a check of what `rankRoutes` and `singleOwner` promise to the clients of one VIP. */
export function rankChecker(
  { scenario, router, nodes }: Cluster,
  deadlines: Deadlines,
  address: string,
  isConnected: (node: ClusterNode) => boolean,
): (situation: Situation) => void {
  const nextHops = (): readonly ClusterNode[] =>
    nodes.filter(node => router.nextHops(address).some(({ peer }) => peer === node.nextHop))
  let dead: readonly ClusterNode[] = []
  const lasting = deadlines.for(
    `ranks of ${address}`,
    () => `the router has ${nextHops().map(({ name }) => name)}`,
    (invariant, message) => deadlines.routes.violate(invariant, message, address, dead),
  )
  const isSingle = hasSingleOwner(scenario, address)
  const isOwner = (node: ClusterNode): boolean => node.instance?.owner(address) === node.name

  const wasCut = new Set<ClusterNode>()

  return situation => {
    for (const node of situation.routed.isolated) if (!situation.reachesRouter(node)) wasCut.add(node)
    const { reachable, eligible } = situation.routed
    const selected = nextHops()
    dead = selected.filter(node => !reachable.includes(node))
    const offering = eligible.filter(
      node => !node.unhealthy && isConnected(node) && router.routes(address, node.nextHop),
    )
    const replacements = isSingle ? offering.filter(isOwner) : offering
    // A host that still answers its peers gives them no reason to outrank its anycast route.
    const isKnownDead = (node: ClusterNode): boolean =>
      isSingle || replacements.every(peer => !situation.connects(peer, node))
    const canReplace = replacements.length > 0 && !situation.isNoisy
    const areAllDead = dead.length > 0 && dead.length === selected.length

    const limitMs = deadlines.boundMs + (replacements.every(node => wasCut.has(node)) ? returnMs : 0)
    lasting('deadHostPreferred', canReplace && areAllDead, limitMs)
    lasting('deadNextHop', canReplace && !areAllDead && dead.some(isKnownDead), limitMs)
    const isStandby = (node: ClusterNode): boolean =>
      situation.running.includes(node) && reachable.includes(node) && !isOwner(node)
    // The previous owner keeps its route until its successor has a session, or yields.
    const handoverMs = deadlines.boundMs + (nodes.filter(isOwner).every(isConnected) ? 0 : yieldMs)
    lasting('standbyNextHop', isSingle && situation.isConnected && selected.some(isStandby), handoverMs)
    if (!isSingle) return

    const hasCandidate = eligible.some(node => !node.unhealthy && isConnected(node))
    // A standby has no route, so `deadHostPreferred` misses a standby that never replaces a dead owner.
    const isUnserved = selected.length === 0 || areAllDead
    const mustServe = hasCandidate && !situation.isNoisy
    lasting('ownerWithoutRoute', mustServe && isUnserved, yieldMs + deadlines.boundMs)

    const canServe = situation.isConnected && hasCandidate
    const standbys = nodes.filter(node => isStandby(node) && isConnected(node))
    lasting('standbyAccepts', canServe && standbys.some(node => node.machine.accepts(address)), reconnectMs)
  }
}
