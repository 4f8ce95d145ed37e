import type { Family } from '@carillon/runtime'
import { type Cluster, isEligible, type NodeFacts } from '../cluster.ts'
import { dutyOf } from '../node-metadata.ts'
import { type Layer2Ad, totalScore } from './node-matcher.ts'
import { type AddressSubnets, maxReachability, reachability } from './subnet-index.ts'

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

/** Whether every interface on which these advertisements make the node announce is usable. */
function usesAllInterfaces(
  ads: readonly Layer2Ad[],
  family: Family,
  { inability, labels }: NodeFacts,
): boolean {
  const without = inability?.without[dutyOf(family)]
  if (!without || without.size === 0) return true
  return !ads.some(
    ({ ad: { interfaces }, matcher }) =>
      matcher.score(labels) !== undefined &&
      (interfaces.length === 0 || interfaces.some(name => without.has(name))),
  )
}

/** The inputs that determine the candidates for an address. */
export interface ElectionScope {
  readonly ads: readonly Layer2Ad[]
  /** The only eligible nodes; undefined: no such restriction. */
  readonly locals: ReadonlySet<string> | undefined
  /** Those of `locals` whose endpoints all terminate. They rank below all other nodes. */
  readonly terminating?: ReadonlySet<string> | undefined
  /** Nodes with local endpoints for every Service on a shared address. They outrank the other nodes. */
  readonly servingAll: ReadonlySet<string> | undefined
  /** The published subnets that contain the addresses. */
  readonly surroundings: AddressSubnets
  readonly family: Family
}

/** Score bonus for a node in `servingAll`. Exceeds any sum of preference weights. */
const servesAllBonus = 2 ** 40

/** Score bonus for each level of `reachability`. */
export const reachabilityBonus: number = 2 ** 41

/** Score bonus for a node that is not in hold-down. Exceeds the bonus for the highest reachability. */
const notHeldDownBonus = (maxReachability + 1) * reachabilityBonus

/**
 * Scales the bonus of a node whose endpoints all terminate to below any other bonus. The scores of all other nodes must stay as they
 * are, because speakers of different versions compare them.
 */
const terminatingScale = 2 ** -8

/** The highest priority level: the score of a node in units of `reachabilityBonus`. */
export const maxPriorityLevel: number = 2 * maxReachability + 1

/**
 * The part of a node's score that outweighs all advertisement preferences. From most to least significant:
 * a ready endpoint, not in hold-down, reachability, local endpoints for every Service on the address.
 */
export function priorityBonus(
  { ads, terminating, servingAll, surroundings, family }: Omit<ElectionScope, 'locals'>,
  facts: NodeFacts,
): number {
  const level = reachability(facts.inability, surroundings, family, () =>
    usesAllInterfaces(ads, family, facts),
  )
  const isServingAll = servingAll?.has(facts.name) === true
  const bonus =
    (facts.held ? 0 : notHeldDownBonus) + level * reachabilityBonus + (isServingAll ? servesAllBonus : 0)
  return terminating?.has(facts.name) ? bonus * terminatingScale : bonus
}

/** The candidates of an election. */
export interface CandidateSet {
  /** Score of each candidate. */
  readonly scores: ReadonlyMap<string, number>
  /** The candidates with the highest score. The digest breaks the tie. */
  readonly top: readonly string[]
  readonly topScore: number
  /**
   * The score of one priority step. The remainder of a score does not displace a sticky owner.
   *
   * @default reachabilityBonus
   */
  readonly step?: number
}

/**
 * Computes the candidates: eligible nodes that an advertisement selects and that can announce the family,
 * restricted to `locals` if set, and to those on which no strict health check fails.
 */
export function candidatesFor(scope: ElectionScope, cluster: Cluster): CandidateSet {
  const { ads, locals, surroundings, family } = scope
  const matchers = ads.map(({ matcher }) => matcher)
  const scores = new Map<string, number>()
  let top: string[] = []
  let topScore = 0
  for (const name of locals ?? cluster.keys()) {
    const facts = cluster.get(name)
    if (!facts || !isEligible(facts)) continue
    const preference = totalScore(matchers, facts.labels)
    if (preference === undefined || !canAnnounce(ads, family, facts)) continue
    if (failsStrictCheck(surroundings, family, facts)) continue
    const score = preference + priorityBonus(scope, facts)
    scores.set(name, score)
    if (score > topScore) {
      topScore = score
      top = []
    }
    if (score === topScore) top.push(name)
  }
  return { scores, top, topScore }
}

/** Whether a sticky owner may keep its address: no candidate beats it on ready endpoints, hold-down or reachability. */
export function mayKeep({ scores, topScore, step = reachabilityBonus }: CandidateSet, node: string): boolean {
  const stepOf = (score: number): number => Math.floor(score / step)
  const score = scores.get(node)
  return score !== undefined && stepOf(score) >= stepOf(topScore)
}

/** The candidate set with `node` removed. */
export function candidatesWithout(
  { scores: all, step = reachabilityBonus }: CandidateSet,
  node: string,
): CandidateSet {
  const scores = new Map(all)
  scores.delete(node)
  return candidateSetOf(scores, step)
}

/** The candidate set with these scores. */
export function candidateSetOf(scores: ReadonlyMap<string, number>, step: number): CandidateSet {
  const topScore = scores.size === 0 ? 0 : Math.max(...scores.values())
  return { scores, top: [...scores.keys()].filter(name => scores.get(name) === topScore), topScore, step }
}
