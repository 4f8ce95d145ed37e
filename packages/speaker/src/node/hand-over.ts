import type { Speaker } from '@carillon/core'
import { type Clock, systemClock } from '@carillon/runtime'
import { sleep } from '@carillon/runtime/unstable'
import type { GossipMembership } from './gossip-membership.ts'

/** How long a leaving node keeps announcing, in milliseconds, so that the handover causes no downtime. */
const handOverMs = 120

/**
 * Moves BGP traffic to other nodes; the step before `handOver`. This node stays a cluster member meanwhile, because it still
 * serves clients, and peers accept forwarded packets only from members. Resolves to whether routers keep routes for a planned restart.
 */
export async function drainRoutes(
  speaker: Speaker,
  isHostStopping: () => Promise<boolean>,
  restarts = false,
): Promise<boolean> {
  // Only graceful restart depends on `isHostStopping`, which may be slow.
  const isRestartable = speaker.sessions().some(({ negotiated }) => negotiated?.gracefulRestart)
  const hostStops = isRestartable && (await isHostStopping())
  await speaker.drainRoutes({ hostStops, restarts })
  return restarts && isRestartable && !hostStops
}

/**
 * Leaves the cluster, and stops announcing once another node has had time to take over. It stops immediately
 * if there are no other members, or if this node's name is a duplicate.
 *
 * @param isHostStopping whether the whole host is shutting down, so that BGP peers must not keep its routes
 */
export async function handOver(
  speaker: Speaker,
  cluster: GossipMembership | undefined,
  isHostStopping: () => Promise<boolean>,
  clock: Clock = systemClock,
): Promise<void> {
  const hasSuccessor = cluster?.hasPeers === true && cluster.namesake === undefined
  speaker.prepareShutdown()
  const left = cluster?.leave()
  const hostStops = isHostStopping()
  if (hasSuccessor) await sleep(clock, handOverMs)
  speaker.prepareShutdown({ hostStops: await hostStops })
  await Promise.allSettled([speaker[Symbol.asyncDispose](), left])
}
