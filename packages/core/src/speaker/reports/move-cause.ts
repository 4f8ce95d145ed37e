import { type NodeFacts, type Plan, reasonText } from '@carillon/model'
import type { SpeakerEvent } from '../speaker-event.ts'
import { describeFailure, ownerFailure } from './owner-failure.ts'

type OwnerChange = Pick<SpeakerEvent, 'from' | 'to' | 'because' | 'failure' | 'detail'>

/** What distinguishes a plan from the previous plan. */
export interface PlanChange {
  readonly nodesBefore: Plan['nodes'] | undefined
  readonly nodes: Plan['nodes']
  /** Whether the election config of this node has changed. */
  readonly isEdited: boolean
  /** Whether a node that is not alive has left gracefully. */
  readonly hasLeft: (node: string) => boolean
}

/** The cause of a move that follows an edit. */
export const editCause = 'the configuration changed'

/** Why VIPs have changed their owner, in words. Undefined if they had no owner. */
export function moveCause(
  move: OwnerChange,
  addresses: readonly string[],
  change: PlanChange,
): string | undefined {
  const { from, to } = move
  if (from === undefined) return undefined
  const loss = lossOf(from, move, change)
  if (loss !== undefined) return loss

  const { nodesBefore, nodes, isEdited } = change
  const successor = to === undefined ? undefined : nodes.get(to)
  const recovery = successor && recoveryOf(nodesBefore?.get(successor.name), successor, addresses)
  if (recovery !== undefined) return `${recovery} and preempts ${from}`
  if (isEdited) return editCause

  // An edit reaches the nodes one by one, and can move a VIP at each step.
  const pair = to === undefined ? [from] : [from, to]
  const divergent = pair.find(name => nodes.get(name)?.apart)
  if (divergent !== undefined) return `${divergent} has a different configuration`
  if (pair.some(name => nodesBefore?.get(name)?.apart)) return editCause

  const owner = nodes.get(from)
  if (owner?.held || owner?.inability?.last) return `${from} is rejoining`
  return to === undefined ? 'no node is eligible' : `the election now prefers ${to}`
}

/** Why the previous owner cannot keep the VIPs. Undefined if it is only outranked. */
function lossOf(
  from: string,
  move: OwnerChange,
  { nodes, isEdited, hasLeft }: PlanChange,
): string | undefined {
  const facts = nodes.get(from)
  if (!facts?.alive) return hasLeft(from) ? `${from} left the cluster` : `${from} is down`
  if (facts.inability?.stopping) return `${from} is stopping`
  if (facts.inability?.drained) return `${from} is drained`
  if (move.failure) return describeFailure(move)

  const { because } = move
  if (because === undefined || because === 'notOwner' || facts.apart) return undefined
  // A node also holds itself down after a rejoin, which the user has not configured.
  if (because === 'heldDown') return `${from} is rejoining`
  if (because === 'noMatchingAdvertisement' && isEdited) return editCause
  return `on ${from}, ${reasonText(because, 'layer2').sentence}`
}

/** How the new owner has become a better candidate. */
function recoveryOf(
  before: NodeFacts | undefined,
  now: NodeFacts,
  addresses: readonly string[],
): string | undefined {
  if (before === now) return undefined
  const { name } = now
  const hasEnded = (condition: 'drained' | 'rejoining' | 'last'): boolean =>
    before?.inability?.[condition] === true && !now.inability?.[condition]
  if (hasEnded('drained')) return `${name} is no longer drained`
  if (!before?.alive || hasEnded('rejoining') || hasEnded('last')) return `${name} is up`
  if (before.held && !now.held) return `${name} has finished its hold-down`

  const { failure } = failureOf(before, addresses)
  if (failure === undefined || failure === failureOf(now, addresses).failure) return undefined
  return failure === 'healthCheck' ? `${name} passes its health check` : `${name} is reachable again`
}

const failureOf = (facts: NodeFacts, addresses: readonly string[]): ReturnType<typeof ownerFailure> =>
  facts.inability?.lost?.size || facts.inability?.unserved?.size
    ? ownerFailure({ because: 'notOwner', facts, gapMs: undefined }, addresses)
    : {}
