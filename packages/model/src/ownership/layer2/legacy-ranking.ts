// The ranking before `protocolVersions.rankingTable`. Older speakers compute the same scores, so this file must not change.
import type { Family } from '@carillon/runtime'
import type { NodeFacts } from '../cluster.ts'
import { dutyOf, type NodeConditions } from '../node-conditions.ts'
import type { ElectionScope } from './election-scope.ts'
import { preferenceOf } from './node-matcher.ts'
import type { AddressSubnets } from './subnet-index.ts'

/** The highest value that `reachability` returns. */
const maxReachability = 31

/**
 * Rates how well a node can reach the clients of an address; higher is better. The result is a five-bit
 * number. From the most significant bit:
 *
 * 1. The node is not degraded for the address (`lost`, `last`).
 * 2. The node has a working interface in the address's subnet.
 * 3. As 1, for the other address of a dual-stack pair, so that one node wins both.
 * 4. As 2, for the other address.
 * 5. The node is in either subnet, or can use all of its interfaces. If it is in neither subnet, clients may
 * be behind any interface.
 *
 * @param usesAll whether the node can use all interfaces on which it would announce the address
 */
function reachability(
  conditions: NodeConditions | undefined,
  addressSubnets: AddressSubnets,
  family: Family,
  usesAll: () => boolean,
): number {
  if (!conditions) return maxReachability
  const { subnets, lost, last = false } = conditions
  const own = addressSubnets[family]
  const other = addressSubnets[family === 4 ? 6 : 4]
  const isReachable = (texts: readonly string[]): boolean =>
    !last && !(lost && texts.some(text => lost.has(text)))
  // Some speaker is too old to publish subnets.
  if (!subnets) return isReachable(own) && isReachable(other) ? maxReachability : 0
  const isIn = (texts: readonly string[]): boolean => texts.some(text => subnets.has(text))
  const inOwn = isIn(own)
  const inOther = isIn(other)
  return [isReachable(own), inOwn, isReachable(other), inOther, inOwn || inOther || usesAll()].reduce(
    (sum, holds) => 2 * sum + Number(holds),
    0,
  )
}

/** Whether every interface on which the advertisements make the node announce is usable. */
function usesAllInterfaces({ ads, family }: ElectionScope, { inability, labels }: NodeFacts): boolean {
  const without = inability?.without[dutyOf(family)]
  if (!without || without.size === 0) return true
  return !ads.some(
    ({ ad: { interfaces }, matcher }) =>
      matcher.score(labels) !== undefined &&
      (interfaces.length === 0 || interfaces.some(name => without.has(name))),
  )
}

/** The score of one priority level. */
export const legacyStep: number = 2 ** 41

/** Score bonus for a node in `servingAll`. Exceeds any sum of preference weights. */
const servesAllBonus = 2 ** 40

/** Score bonus for a node that is not in hold-down. Exceeds the bonus for the highest reachability. */
const notHeldDownBonus = (maxReachability + 1) * legacyStep

/** Scales the bonus of a node whose endpoints all terminate to below any other bonus. */
const terminatingScale = 2 ** -8

/**
 * The score of a candidate. From most to least significant: a ready endpoint, not in hold-down, reachability, local endpoints for
 * every Service on the address, and the preferences.
 */
export function legacyScore(scope: ElectionScope, facts: NodeFacts): number {
  const { ads, terminating, servingAll, surroundings, family } = scope
  const level = reachability(facts.inability, surroundings, family, () => usesAllInterfaces(scope, facts))

  let bonus = level * legacyStep
  if (!facts.held) bonus += notHeldDownBonus
  if (servingAll?.has(facts.name)) bonus += servesAllBonus
  if (terminating?.has(facts.name)) bonus *= terminatingScale
  return bonus + preferenceOf(ads, facts.labels)
}

/** The score of one priority step in a sync group. Preference weights are capped below it. */
export const legacySyncStep: number = 2 ** 24

const levelCount = 2 * (maxReachability + 1)

/** The number of steps into which the mean divides one priority level. */
const stepsPerLevel = legacyStep / legacySyncStep / levelCount

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0)

/**
 * The score of a candidate for a sync group: its lowest level among the members, its mean level, and the sum of the preferences.
 *
 * @param members the members for which the node is a candidate
 * @param missing the number of other members
 */
export function legacySyncScore(
  members: readonly ElectionScope[],
  missing: number,
  facts: NodeFacts,
): number {
  const scores = members.map(scope => legacyScore(scope, facts))
  const levels = scores.map(score => Math.floor(score / legacyStep))
  const lowest = levels.reduce((a, b) => Math.min(a, b))
  const mean = Math.floor((sum(levels) * stepsPerLevel) / scores.length)

  // Among nodes with missing members only the lowest level counts, so that scores stay exact as doubles.
  const steps = missing === 0 ? lowest * levelCount * stepsPerLevel + mean : lowest - missing * levelCount
  const preference = Math.min(sum(scores.map(score => score % legacyStep)), legacySyncStep - 1)
  return steps * legacySyncStep + preference
}
