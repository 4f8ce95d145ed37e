import { availableParallelism, loadavg } from 'node:os'
import type { Speaker, SpeakerStatus } from '@carillon/core'
import type { NodeReport, SessionReport } from '@carillon/core/unstable'
import { peerAddress } from '@carillon/core/unstable'
import type { MembershipState } from '@carillon/runtime'

/** State that only the gossip of this node knows. */
export interface GossipHealth {
  readonly healthScore: number | undefined
  standing(): MembershipState
}

const round = (value: number, digits: number): number => Number(value.toFixed(digits))

/** The report of a BGP session. */
export function sessionReport(session: SpeakerStatus['sessions'][number]): SessionReport {
  const { peer, state, since, downSince, negotiated, bfd, routes, lastError, waiting } = session
  const trouble = state === 'Established' ? bfd?.reason : (lastError?.message ?? waiting)
  return {
    peer,
    at: peerAddress(session),
    state,
    since: downSince ?? since,
    routes: [routes.desired, routes.announced, routes.pending, routes.failed],
    ...(negotiated && { peerAs: negotiated.peerAs }),
    ...(bfd && { bfd: bfd.state }),
    ...(trouble === undefined ? {} : { trouble }),
  }
}

/** Returns a function that creates the current report of this node. */
export function ownReport(speaker: Speaker, gossip: GossipHealth | undefined): () => NodeReport {
  const processors = availableParallelism()
  let before = { at: performance.now(), used: process.cpuUsage() }
  return () => {
    const { version, startedAt, configuration, sessions } = speaker.overview()
    const now = { at: performance.now(), used: process.cpuUsage() }
    const usedMs = (now.used.user + now.used.system - before.used.user - before.used.system) / 1000
    const cpu = usedMs / Math.max(1, now.at - before.at)
    before = now
    const health = gossip?.healthScore
    return {
      version,
      startedAt,
      configuration,
      standing: gossip?.standing() ?? 'confirmed',
      ...(health === undefined ? {} : { health }),
      load: round((loadavg()[0] ?? 0) / processors, 2),
      cpu: round(cpu, 3),
      memory: process.memoryUsage.rss(),
      // Only announcers that are not running. Faults of addresses reach the other speakers through `Faults`.
      failures: speaker.failures().map(({ name, failure }) => `${name}: ${failure}`),
      sessions: sessions.map(sessionReport),
    }
  }
}
