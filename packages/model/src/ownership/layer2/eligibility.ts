import type { Family } from '@carillon/runtime'
import { isEligible, type NodeFacts } from '../cluster.ts'
import { dutyOf } from '../node-conditions.ts'
import type { ElectionScope } from './election-scope.ts'
import type { Layer2Ad } from './node-matcher.ts'
import type { AddressSubnets } from './subnet-index.ts'

/** Whether the node may own an address at all. `layer2Checks` names the reason if it may not. */
export function isCandidate({ ads, locals, surroundings, family }: ElectionScope, facts: NodeFacts): boolean {
  return (
    isEligible(facts) &&
    locals?.has(facts.name) !== false &&
    ads.some(({ matcher }) => matcher.score(facts.labels) !== undefined) &&
    canAnnounce(ads, family, facts) &&
    !failsStrictCheck(surroundings, family, facts)
  )
}

/** Whether the node can announce a family on at least one interface of the advertisements that select it. */
export function canAnnounce(
  ads: readonly Layer2Ad[],
  family: Family,
  { inability, labels }: NodeFacts,
): boolean {
  if (!inability) return true
  const role = dutyOf(family)
  if (inability.unable[role] !== undefined) return false
  const without = inability.without[role]
  if (!without) return true
  return ads.some(
    ({ ad: { interfaces }, matcher }) =>
      matcher.score(labels) !== undefined &&
      (interfaces.length === 0 || interfaces.some(name => !without.has(name))),
  )
}

/** Whether a strict health check of the addresses fails on the node. */
export function failsStrictCheck(
  surroundings: AddressSubnets,
  family: Family,
  { inability }: NodeFacts,
): boolean {
  const strict = inability?.strict
  return strict !== undefined && surroundings[family].some(range => strict.has(range))
}
