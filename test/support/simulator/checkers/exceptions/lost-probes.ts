import type { ClusterNode } from '../../cluster.ts'
import { nameOf } from '../../scenario.ts'
import { type Case, isHeavyLoss, knowsGateway, moves, type VipState } from './case.ts'

/** Loss or delay isolates a node only in a pair, or together with another fault. */
function mayIsolate({ situation, scenario }: VipState): boolean {
  if (situation.faults.length > 1) return true
  if (scenario.nodes !== 2) return false
  return situation.faults.some(isHeavyLoss) || (situation.has('delay') && !knowsGateway(scenario))
}

/** Two nodes that reach the client claim the VIP, and the frames between them are lost or delayed. */
function hasMissedReplies({ situation, claimants, reachable }: VipState): boolean {
  const rivals = claimants.filter(node => reachable.includes(node) && situation.alive.includes(node))
  const isImpaired = ({ name }: ClusterNode): boolean =>
    situation.faults.some(({ kind, node }) => (kind === 'loss' || kind === 'delay') && nameOf(node) === name)
  return rivals.length > 1 && rivals.some(isImpaired)
}

export const lostProbes: readonly Case[] = [
  {
    name: 'lostProbes',
    after: ['flappingUnderLoss', ...moves],
    applies: vip => mayIsolate(vip) && hasMissedReplies(vip),
  },
]
