import { reconnectMs, routedSegmentOf } from '../../routing.ts'
import { extraVip, type Fault, nameOf } from '../../scenario.ts'
import { convergenceMs } from '../../site/router.ts'
import type { RouteCase, RouteState } from './route-case.ts'

/** A speaker retries a refused session within 5 s, and the router then installs its routes. */
const recoveryMs = 5000 + convergenceMs

/** The faults that keep a node's packets, and so the end of its session, from the router. */
const linkFaults: readonly Fault['kind'][] = ['unplug', 'blockedPort', 'isolate', 'dropOutbound']

/** The router still has the session from before the host's power failure, so it refuses the new speaker. */
function refusesRebootedHost({ cluster, situation, address, node }: RouteState): boolean {
  const { router, site } = cluster
  // After a shorter wait, the route must still return in time.
  const waitedMs = site.clock.now() - node.startedAt
  if (waitedMs < reconnectMs - recoveryMs) return false

  const connectedAt = router.connectedAt(node.nextHop)
  if (connectedAt === undefined || connectedAt > node.crashedAt) return false

  const isSelected = router.nextHops(address).some(({ peer }) => peer === node.nextHop)
  return situation.running.includes(node) && !isSelected
}

/** The speaker has restarted without contact to the router, and has deleted a VIP that its old session still routes. */
function deletesVipOfOldSession({ cluster, address, node }: RouteState): boolean {
  const { router, scenario } = cluster
  // Only an edit deletes a VIP.
  if (address !== extraVip || node.edited > 0) return false

  const path = router.possibleNextHops(address).find(({ peer }) => peer === node.nextHop)
  if (!path || path.connectedAt >= node.startedAt) return false

  return scenario.faults.some(fault => {
    const from = cluster.startOf(fault)
    const coversStart = from <= node.startedAt && node.startedAt <= from + fault.ms
    const isOwnLink = linkFaults.includes(fault.kind) && nameOf(fault.node) === node.name
    const cutsRouter = (fault.segment ?? routedSegmentOf(scenario)) === routedSegmentOf(scenario)
    return coversStart && isOwnLink && cutsRouter
  })
}

const name = 'oldSession'

export const oldSession: readonly RouteCase[] = [
  { name, during: ['missingRoute'], recoveryMs, applies: refusesRebootedHost },
  { name, during: ['blackHole'], applies: deletesVipOfOldSession },
]
