import { nodeNames } from '../scenario.ts'
import { fitness, fitnessOf } from '../world.ts'
import type { Effect, Phase } from './phases.ts'
import type { VipHistory } from './vip-history.ts'

/** A node has become the latest holder of a VIP. */
export interface Move {
  readonly at: number
  readonly phase: Phase
  /** The previous owner. Equals `target` if that node has released the VIP and acquired it again. */
  readonly source: string | undefined
  readonly target: string
  /** Whether the source has been healthy since it acquired the VIP, which makes it the last healthy owner. */
  readonly wasSourceHealthy: boolean
}

/** Whether a change edits the VIP's entry, or changes the fitness of a node for the VIP. */
export function concerns({ before, after }: Effect, address: string): boolean {
  if (before.entries.get(address) !== after.entries.get(address)) return true
  return nodeNames.some(node => fitnessOf(before, address, node) !== fitnessOf(after, address, node))
}

/** Whether a change is a reason for this move: it makes the source worse, or the target better. */
export function isCause(
  { change, before, after }: Effect,
  { source, target, wasSourceHealthy }: Move,
  { address, scenario }: VipHistory,
): boolean {
  const targetFitness = fitnessOf(after, address, target)
  if (targetFitness === fitness.ineligible) return false

  // A new entry has a new election. So has a renamed group, because a group is elected by the hash of its key.
  const oldEntry = before.entries.get(address)
  const newEntry = after.entries.get(address)
  const keepsElection = change.action.kind === 'rename' && newEntry?.addresses.length === 1
  if (oldEntry?.key !== newEntry?.key && !keepsElection) return true

  const hasTargetImproved = targetFitness > fitnessOf(before, address, target)
  if (source === undefined || source === target) return hasTargetImproved
  const oldSourceFitness = fitnessOf(before, address, source)
  if (oldSourceFitness === fitness.ineligible && hasTargetImproved) return true

  const sourceFitness = fitnessOf(after, address, source)
  if (targetFitness < sourceFitness) return false
  if (targetFitness > sourceFitness) return hasTargetImproved || sourceFitness < oldSourceFitness

  // Both nodes are equally fit, so the move is a preemption. A sticky owner yields only during its own hold-down.
  const isSourceHeldDown = Boolean(scenario.holdDownMs) && after.heldDown.has(source)
  if (scenario.sticky && !isSourceHeldDown) return false
  if (String(oldEntry?.preferredNodes) !== String(newEntry?.preferredNodes)) return true
  // If the check fails everywhere, the last healthy owner stays.
  if (targetFitness === fitness.unhealthy && wasSourceHealthy) return false

  const hasHoldDownEnded = before.heldDown.has(target) && !after.heldDown.has(target)
  return hasTargetImproved || hasHoldDownEnded
}
