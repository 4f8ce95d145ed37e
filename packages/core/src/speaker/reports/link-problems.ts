import type { NodeConditions } from '@carillon/model'
import { everyAddress, SegmentIndex } from '@carillon/model/unstable'

/** A failover looks up every address that moves. */
const indexes = new WeakMap<NodeConditions, SegmentIndex>()

/** The subnet of an address whose link is down on a node, or its range for which peers get no replies from that node. */
export function linkProblemOf(conditions: NodeConditions | undefined, address: string): string | undefined {
  if (!conditions?.lost) return undefined

  const { lost, unserved, subnets } = conditions
  // A subnet that is in both sets is only in its hold-down, and `everyAddress` marks a cordon.
  const isProblem = (text: string): boolean =>
    !unserved?.has(text) && !subnets?.has(text) && !everyAddress.includes(text)
  const index = indexes.get(conditions) ?? new SegmentIndex([...lost].filter(isProblem))
  indexes.set(conditions, index)
  return index.containing(address)[0]
}

/** See `NodeConditions.lacksRouters`. */
export const lacksRoutersReason = 'a peer has BGP sessions with more routers'
