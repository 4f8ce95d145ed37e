import type { Family } from '@carillon/runtime'
import { digestOf, sameMap } from '@carillon/runtime/unstable'
import type { Cluster, NodeChange, NodeFacts } from '../cluster.ts'
import { type CandidateSet, candidatesFor, mayKeep } from './candidate-set.ts'
import type { ElectionScope, SyncScope } from './election-scope.ts'
import { hasLinkDown, syncCandidatesFor } from './sync-candidates.ts'
import { TopCandidates } from './top-candidates.ts'

/** Cached keys of scopes that do not restrict nodes, by advertisements, then by family and subnets. */
const openKeys = new WeakMap<ElectionScope['ads'], Map<string, string>>()

/** A key of the scope's content: Services of different pools and advertisements may share their candidates. */
export function electionGroupKey(scope: ElectionScope): string {
  const { ads, locals, terminating, servingAll, surroundings, family } = scope
  const isOpen = !locals && !servingAll
  const place = `${family} ${surroundings.key}`
  const known = isOpen ? openKeys.get(ads)?.get(place) : undefined
  if (known !== undefined) return known
  const names = [locals, terminating, servingAll].map(set => set && [...set].sort())
  const key = JSON.stringify([place, ads.map(({ text }) => text).sort(), names])
  if (isOpen) openKeys.set(ads, (openKeys.get(ads) ?? new Map<string, string>()).set(place, key))
  return key
}

/** The node with the smallest digest for an address. */
export function smallestDigestNode(address: string, nodes: readonly string[]): string | undefined {
  let [winner] = nodes
  if (nodes.length < 2) return winner
  let smallest: string | undefined
  for (const node of nodes) {
    const digest = digestOf(node, address)
    if (smallest !== undefined && digest > smallest) continue
    winner = node
    smallest = digest
  }
  return winner
}

const candidatesIn = (scope: ElectionScope | SyncScope, cluster: Cluster): CandidateSet =>
  'members' in scope ? syncCandidatesFor(scope, cluster) : candidatesFor(scope, cluster)

/** The candidates of all elections with the same scope. */
export class ElectionGroup {
  /** See `electionGroupKey`. */
  readonly key: string
  /** Undefined for a sync group, which spans both families. */
  readonly family: Family | undefined
  /** Whether the last `revise` has changed anything for the elections of this group. */
  hasChanged = false
  readonly #scope: ElectionScope | SyncScope
  #candidates: CandidateSet
  #topCandidates: TopCandidates
  /** The nodes that became top candidates with the last `revise`. */
  #gained: readonly string[] = []
  /** Cached results of `needsReplan`. */
  readonly #needsReplan = new WeakMap<NodeFacts, boolean>()

  constructor(key: string, scope: ElectionScope | SyncScope, cluster: Cluster) {
    this.key = key
    this.family = 'members' in scope ? undefined : scope.family
    this.#scope = scope
    this.#candidates = candidatesIn(scope, cluster)
    this.#topCandidates = new TopCandidates(this.#candidates)
  }

  /** Recomputes the candidates after these nodes have changed. */
  revise(cluster: Cluster, changes: readonly NodeChange[]): void {
    const scope = this.#scope
    const before = this.#candidates
    const locals = 'members' in scope ? undefined : scope.locals
    const isConcerned = !locals || changes.some(({ name }) => locals.has(name))
    const after = isConcerned ? candidatesIn(scope, cluster) : before
    const hasSameScores = sameMap(before.scores, after.scores)
    this.hasChanged = !hasSameScores || changes.some(change => this.#selectsDifferently(change))
    this.#gained = after.top.filter(node => before.scores.get(node) !== before.topScore)
    if (hasSameScores) return
    this.#candidates = after
    this.#topCandidates = new TopCandidates(after)
  }

  /** Other advertisements may give a node the same score, but other interfaces. */
  #selectsDifferently({ before, after }: NodeChange): boolean {
    if ('members' in this.#scope || before?.labels === after?.labels) return false
    return this.#scope.ads.some(
      ({ matcher }) => matcher.score(before?.labels) !== matcher.score(after?.labels),
    )
  }

  /**
   * The node that wins an address, or undefined if there is no candidate.
   *
   * @param former the winner before the nodes changed. If it is still a top candidate, only new top
   * candidates can beat it, which saves hashing.
   */
  winner(address: string, former?: string): string | undefined {
    const { top, topScore, scores } = this.#candidates
    const isStillTop = former !== undefined && scores.get(former) === topScore
    if (!isStillTop || 2 * this.#gained.length > top.length) return smallestDigestNode(address, top)
    return this.#gained.length === 0 ? former : smallestDigestNode(address, [former, ...this.#gained])
  }

  isCandidate(node: string): boolean {
    return this.#candidates.scores.has(node)
  }

  /**
   * Whether the node must not take over before a new plan. If a link of a sync group is down on the node, the owner
   * may seem to have failed only because the node is isolated.
   */
  needsReplan(facts: NodeFacts): boolean {
    if (!('members' in this.#scope)) return false
    const result = this.#needsReplan.get(facts) ?? hasLinkDown(this.#scope, facts)
    this.#needsReplan.set(facts, result)
    return result
  }

  /** Whether a sticky owner may keep its addresses in this group. */
  retains(node: string): boolean {
    return mayKeep(this.#candidates, node)
  }

  /** The score of all winners. */
  get topScore(): number {
    return this.#candidates.topScore
  }

  get electorate(): TopCandidates {
    return this.#topCandidates
  }

  /** The top candidates in a hypothetical cluster. */
  electorateAmong(nodes: Cluster): TopCandidates {
    return new TopCandidates(this.candidatesAmong(nodes))
  }

  /** All candidates in a hypothetical cluster. */
  candidatesAmong(nodes: Cluster): CandidateSet {
    return candidatesIn(this.#scope, nodes)
  }

  /**
   * The top candidates in a hypothetical cluster, ignoring endpoints. A failed node's endpoints disappear
   * later than the node, and must not cause a second move.
   */
  bestAmong(nodes: Cluster): readonly string[] {
    return candidatesIn(
      { ...this.#scope, locals: undefined, terminating: undefined, servingAll: undefined },
      nodes,
    ).top
  }
}
