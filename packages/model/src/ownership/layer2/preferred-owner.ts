import type { Winner } from '@carillon/runtime'
import type { TopCandidates } from './top-candidates.ts'

/** The node that wins an address if it is among the candidates with the highest score. */
export interface PreferredOwner {
  readonly node: string
  /** Also overrides a sticky owner, because the choice of `node` already took sticky owners into account. */
  readonly isFinal?: true
}

/** The preferred owners, keyed by the first address of a Service. */
export interface PreferredOwners {
  get(address: string): PreferredOwner | undefined
  /**
   * The preferred owners after `node` fails. Returns undefined if that takes a full replan. If the method is
   * absent, a failure does not change the preferred owners.
   */
  without?(node: string): PreferredOwners | undefined
}

/** Scores are integers, so this bonus breaks ties but never beats a higher score. */
const preferredBonus = 0.5

/** Returns the preferred owner if it is a top candidate. */
export function preferredWinner({ node }: PreferredOwner, candidates: TopCandidates): Winner | undefined {
  return candidates.has(node) ? { node, score: candidates.score + preferredBonus, head: 0 } : undefined
}
