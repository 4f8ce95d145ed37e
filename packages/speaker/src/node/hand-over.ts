import type { Speaker } from '@carillon/core'
import { handoversBySpeaker } from '@carillon/core/unstable'
import { successorOf, watchesSegment } from '@carillon/model/unstable'
import { type Clock, systemClock } from '@carillon/runtime'
import { sleep, within } from '@carillon/runtime/unstable'
import type { GossipMembership } from './gossip-membership.ts'

/** How long a leaving node keeps announcing at least, in milliseconds, so that the handover causes no downtime. */
const handOverMs = 120
/** The limit for a slow successor. With it, a stop still ends within two seconds. */
const maxHandOverMs = 1000

/**
 * Waits until the custom announcers of other nodes have claimed the VIPs; call it after `drainRoutes` has
 * begun. This node stays a member meanwhile, because it needs the reports, and must notice a successor's failure.
 */
async function untilClaimed(speaker: Speaker, clock: Clock): Promise<void> {
  const handovers = handoversBySpeaker.get(speaker)
  if (!handovers?.areSlow) return
  const wait = sleep(clock, handovers.timeoutMs)
  const check = (): void => {
    // A peer that is still joining does not outrank a stopping node yet.
    if (handovers.isIdle && !handovers.hasSuccessors) wait.wake()
  }
  handovers.events.on('updated', check)
  check()
  await wait
  handovers.events.off('updated', check)
}

/** A node that has left gets no reports, but ARP and NDP receive the announcements of its successors. */
function untilAnnounced({ plan, node, announcers }: Speaker): Promise<unknown> {
  const elected = plan?.advertisementsFor(node, 'one').map(({ address }) => address) ?? []
  const addresses = elected.filter(address => plan && successorOf(plan, address))
  return Promise.all(announcers.filter(watchesSegment).map(announcer => announcer.untilTakenOver(addresses)))
}

/**
 * Moves the traffic of BGP and of custom announcers to other nodes; the step before `handOver`. This node stays a cluster member meanwhile, because it still
 * serves clients, and peers accept forwarded packets only from members. Resolves to whether routers keep routes for a planned restart.
 */
export async function drainRoutes(
  speaker: Speaker,
  isHostStopping: () => Promise<boolean>,
  restarts = false,
  clock: Clock = systemClock,
): Promise<boolean> {
  // Only graceful restart depends on `isHostStopping`, which may be slow.
  const isRestartable = speaker.sessions().some(({ negotiated }) => negotiated?.gracefulRestart)
  const hostStops = isRestartable && (await isHostStopping())
  await Promise.all([speaker.drainRoutes({ hostStops, restarts }), untilClaimed(speaker, clock)])
  return restarts && isRestartable && !hostStops
}

/**
 * Leaves the cluster, and stops announcing once other nodes have taken over. It stops immediately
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
  if (hasSuccessor) {
    const announced = untilAnnounced(speaker)
    await sleep(clock, handOverMs)
    // The peers may be stopping at the same time.
    const hasPeers = [...cluster.alive()].some(name => name !== speaker.node)
    if (hasPeers) await within(clock, maxHandOverMs - handOverMs, announced)
  }
  speaker.prepareShutdown({ hostStops: await hostStops })
  await Promise.allSettled([speaker[Symbol.asyncDispose](), left])
}
