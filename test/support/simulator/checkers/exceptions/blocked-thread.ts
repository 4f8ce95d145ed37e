import type { ClusterNode } from '../../cluster.ts'
import { type Fault, nameOf, type Scenario } from '../../scenario.ts'
import type { Situation } from '../situation.ts'
import { type Case, failuresOf, flapping, moves, outages, sendsTo, type VipState } from './case.ts'

const plainFailures: readonly Fault['kind'][] = ['crash', 'kill', 'freeze', 'unplug', 'isolate']

/** A single node has failed, and the network thread of a standby takes over without its main thread. */
function needsNoMainThread(situation: Situation, { syncGroup, silent }: Scenario): boolean {
  const [first, second, third] = failuresOf(situation)
  const [blocked, failure] = first?.kind === 'blockMainThread' ? [first, second] : [second, first]
  if (syncGroup || silent || third || !failure) return false
  return (
    blocked?.kind === 'blockMainThread' &&
    blocked.node !== failure.node &&
    plainFailures.includes(failure.kind) &&
    failure.segment === undefined &&
    situation.faults.includes(failure)
  )
}

/** The nodes that cannot react to another fault. A blocked thread alone must be harmless. */
function blockedNodes({ situation, cluster }: VipState): readonly ClusterNode[] {
  if (situation.recent.length < 2) return []
  return (
    situation.faults
      .filter(({ kind }) => kind === 'blockMainThread' || kind === 'blockNetworkThread')
      .map(({ node }) => cluster.node(nameOf(node)))
      // A restart ends the block before the fault ends.
      .filter(({ process }) => process && !(process.mainThread.isRunning && process.networkThread.isRunning))
  )
}

/** A blocked node must take the VIP over, hand it over, or announce it again. */
function awaitsBlockedNode(vip: VipState): boolean {
  const { situation, scenario, holders, claimants, reachable, cached } = vip
  const blocked = blockedNodes(vip).filter(node => !node.isWitness)
  if (blocked.length === 0 || needsNoMainThread(situation, scenario)) return false

  if (cached && reachable.includes(cached)) {
    // The network thread takes over by itself only if another program accepts the traffic.
    const hasTakenOver = scenario.noDelivery && blocked.includes(cached) && situation.alive.includes(cached)
    if (hasTakenOver || holders.includes(cached)) return false
  }
  const hasRunningOwner = holders.some(node => reachable.includes(node) && situation.running.includes(node))
  return !hasRunningOwner || blocked.some(node => claimants.includes(node))
}

/** The network thread of a blocked node answers for the VIP, and cannot settle the conflict with a rival. */
function cannotYield(vip: VipState): boolean {
  const { situation, claimants } = vip
  const rivals = claimants.filter(node => situation.alive.includes(node))
  if (rivals.length < 2 || !blockedNodes(vip).some(node => rivals.includes(node))) return false
  return rivals.filter(({ name }) => sendsTo(vip, name, 'client')).length > 1
}

/**
 * A node that runs again reacts to faults that may be over. An owner can then yield the VIP, and a standby
 * can complete a takeover that its network thread began.
 */
function reactsLate(vip: VipState): boolean {
  const { situation, scenario, claimants } = vip
  if (failuresOf(situation).length < 2) return false
  const mayHaveTakenOver = (node: ClusterNode): boolean =>
    scenario.noDelivery === true && !node.isWitness && situation.alive.includes(node)
  return blockedNodes(vip).some(node => claimants.includes(node) || mayHaveTakenOver(node))
}

/** The peers do not know that a network thread has taken the VIP over, so a returning node may preempt. */
const hasUnreportedOwner = (vip: VipState): boolean =>
  blockedNodes(vip).some(node => node === vip.cached && !vip.holders.includes(node))

/** A blocked owner has lost the VIP's link, and cannot report that to the peers whose verdicts rely on it. */
function hidesLostLink(vip: VipState): boolean {
  const { holders, reachable } = vip
  const isCutOffOwner = (node: ClusterNode): boolean => holders.includes(node) && !reachable.includes(node)
  return blockedNodes(vip).some(isCutOffOwner) && awaitsBlockedNode(vip)
}

/**
 * A member has left after `stallTimeoutMs`, and the owner has lost all its other peers. The member's network
 * thread ends the owner's isolation, but cannot report whether another node has claimed the VIP meanwhile.
 */
function hasOnlyStalledPeer(vip: VipState): boolean {
  const { situation, scenario, cluster, holders } = vip
  if (!scenario.stallTimeoutMs) return false

  const stalled = blockedNodes(vip).filter(node => situation.alive.includes(node))
  const owner = holders.find(node => situation.running.includes(node))
  if (!owner || !stalled.some(node => situation.gossips(owner, node))) return false

  const others = cluster.nodes.filter(node => node !== owner && !stalled.includes(node))
  const isLost = (node: ClusterNode): boolean =>
    !situation.alive.includes(node) || !situation.gossips(owner, node)
  return others.length > 0 && others.every(isLost)
}

const name = 'blockedThread'

export const blockedThread: readonly Case[] = [
  { name, during: outages, applies: awaitsBlockedNode },
  { name, during: [...flapping, 'heldVsWire', 'notSilent'], after: moves, applies: cannotYield },
  { name, after: moves, applies: hasUnreportedOwner },
  { name, atEnd: moves, applies: reactsLate },
  { name, during: ['deadButServing'], applies: hidesLostLink },
  { name, during: ['needlessRepeat'], applies: hasOnlyStalledPeer },
]
