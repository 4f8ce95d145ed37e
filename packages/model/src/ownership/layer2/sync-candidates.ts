import type { Cluster, NodeFacts } from '../cluster.ts'
import { dutyOf, everyAddress } from '../node-conditions.ts'
import { type CandidateSet, candidateSetOf } from './candidate-set.ts'
import type { ElectionScope, SyncScope } from './election-scope.ts'
import { canAnnounce } from './eligibility.ts'
import { priorityStep, rankNode } from './ranking.ts'

/** Whether the node's link to the clients of a member is down. */
function isLinkDown({ ads, family, surroundings }: ElectionScope, facts: NodeFacts): boolean {
  const { unable, lost } = facts.inability ?? {}
  if (unable?.[dutyOf(family)] !== undefined) return false
  const isLostSubnet = (text: string): boolean =>
    text.includes('/') && !everyAddress.includes(text) && lost?.has(text) === true
  const isSelected = ads.some(({ matcher }) => matcher.score(facts.labels) !== undefined)
  return surroundings[family].some(isLostSubnet) || (isSelected && !canAnnounce(ads, family, facts))
}

/** Whether the node's link to the clients of any member is down. */
export const hasLinkDown = ({ members }: Pick<SyncScope, 'members'>, facts: NodeFacts): boolean =>
  members.some(scope => isLinkDown(scope, facts))

/**
 * Computes the candidates of a sync group: the nodes that are candidates for any member.
 *
 * An isolated node with a link down is not a candidate. Gossip probably used that link, so a peer is taking over the
 * members there, and cannot take the other members while this node answers for them.
 */
export function syncCandidatesFor(scope: SyncScope, cluster: Cluster): CandidateSet {
  const scores = new Map<string, number>()
  for (const [name, facts] of cluster) {
    if (scope.isIsolated && hasLinkDown(scope, facts)) continue
    const score = rankNode(scope, facts)
    if (score !== undefined) scores.set(name, score)
  }
  return candidateSetOf(scores, priorityStep(scope, cluster))
}
