import type { Fault, Scenario } from '../../scenario.ts'
import type { Situation } from '../situation.ts'
import { type Case, isCutOff, moves, type VipState, verifyMs } from './case.ts'

/**
 * The clients' side of a partition is not the larger one, and has no single node that alone can verify its
 * link.
 */
function isAmbiguous(situation: Situation, fault: Fault, nodes: number): boolean {
  const { reachable, isolated } = situation.from('lan')
  const side = situation.alive.filter(node => reachable.includes(node) && node.phase === 'ready')
  // A node without gossip does not count towards the size of its side.
  const near = side.filter(node => !isolated.includes(node)).length || side.length
  // A node whose last peer has left is not isolated, and verifies nothing.
  const hasLeft = situation.faults.some(
    ({ kind, node }) => kind === 'stop' && node !== fault.node && node !== fault.other,
  )
  const verifies = near <= 1 && fault.ms >= verifyMs && !hasLeft
  return (
    fault.kind === 'partition' &&
    (isolated.some(node => isCutOff(node, fault)) || (!verifies && 2 * near <= nodes))
  )
}

/** The clients' side loses its majority as a partition heals, before its nodes have met the other side. */
function losesMajority(situation: Situation, fault: Fault, nodes: number): boolean {
  const near = situation.alive.filter(node => !isCutOff(node, fault)).length
  return fault.kind === 'partition' && near > 1 && near < nodes - 2 && 2 * near <= nodes
}

/** The nodes on the other side need this long to notice a partition, and that their gateway is silent. */
const gatewayCheckMs = 1500

const gatewayDecides = ({ defaultRoute, profile }: Scenario, { ms }: Fault): boolean =>
  defaultRoute === true && profile === undefined && ms >= gatewayCheckMs

/** A sticky VIP may stay on the wrong side when this partition heals. */
function confusesStickyOwners({ situation, scenario }: VipState, fault: Fault): boolean {
  if (!scenario.sticky || gatewayDecides(scenario, fault)) return false
  if (losesMajority(situation, fault, scenario.nodes)) return true
  return situation.faults.includes(fault) && isAmbiguous(situation, fault, scenario.nodes)
}

/** The owner on the clients' side may conclude that it was cut off itself, and yield. */
function confusesOwner({ situation, scenario, isolated }: VipState, fault: Fault): boolean {
  const startsHoldDown = Boolean(scenario.holdDownMs) && fault.ms < verifyMs
  const isolatesAll = scenario.profile !== undefined && isolated.length === situation.running.length
  return !scenario.sticky && (startsHoldDown || isolatesAll) && isAmbiguous(situation, fault, scenario.nodes)
}

const name = 'ambiguousPartition'

/** The sides cannot affect each other while the partition lasts, so a VIP may move only when they meet. */
export const ambiguousPartition: readonly Case[] = [
  {
    name,
    atEnd: moves,
    applies: vip =>
      vip.holders.length > 1 && vip.situation.recent.some(fault => confusesStickyOwners(vip, fault)),
  },
  {
    name,
    atEnd: moves,
    applies: vip =>
      vip.situation.faults.some(fault => confusesOwner(vip, fault) || confusesStickyOwners(vip, fault)),
  },
  {
    name,
    atEnd: ['holdDown'],
    // Nodes that are cut off together learn only from their gateway that they were replaced.
    applies: ({ situation, scenario }) =>
      Boolean(scenario.holdDownMs) &&
      situation.faults.some(fault => fault.kind === 'partition' && !gatewayDecides(scenario, fault)),
  },
]
