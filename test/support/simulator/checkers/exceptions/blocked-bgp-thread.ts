import type { ClusterNode } from '../../cluster.ts'
import { expiryMarginMs, retentionMs } from '../../routing.ts'
import { type Fault, nameOf } from '../../scenario.ts'
import type { Situation } from '../situation.ts'
import type { RouteCase, RouteState } from './route-case.ts'

/** The fault that blocks the node's main thread, while its network thread runs. */
function blockOf({ faults, alive }: Situation, node: ClusterNode): Fault | undefined {
  // A restart ends the block before the fault ends.
  if (!alive.includes(node) || node.process?.mainThread.isRunning) return undefined
  return faults.find(fault => fault.kind === 'blockMainThread' && nameOf(fault.node) === node.name)
}

/** Without `stallTimeoutMs`, a blocked program keeps its VIPs, also after its routes have expired. */
function keepsUnroutedVip({ cluster, situation, node }: RouteState): boolean {
  const { scenario, site } = cluster
  const block = blockOf(situation, node)
  if (!block || scenario.stallTimeoutMs) return false

  const blockedMs = site.clock.now() - cluster.startOf(block)
  return blockedMs >= retentionMs(scenario) + expiryMarginMs
}

/** Every running speaker has started after this host failed, and has only blocked peers to learn that from. */
function isUnknownToRestartedSpeakers({ cluster, situation, node }: RouteState): boolean {
  const { running, alive, faults, routed } = situation
  if (!cluster.scenario.rankRoutes || routed.reachable.includes(node)) return false

  const failure = faults.find(fault => nameOf(fault.node) === node.name)
  const blocks = alive.flatMap(peer => blockOf(situation, peer) ?? [])
  if (!failure || blocks.length === 0 || running.length === 0) return false

  const lastCauseAt = Math.max(...[failure, ...blocks].map(fault => cluster.startOf(fault)))
  return running.every(({ startedAt }) => startedAt >= lastCauseAt)
}

const name = 'blockedThread'

/** The cases of `blockedThread` that concern routes. */
export const blockedBgpThread: readonly RouteCase[] = [
  { name, during: ['outlivesRoute'], applies: keepsUnroutedVip },
  { name, during: ['deadNextHop'], applies: isUnknownToRestartedSpeakers },
]
