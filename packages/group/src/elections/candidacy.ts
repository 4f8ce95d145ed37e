import type { TaskClaim, TaskClaims } from '../task-claims/task-claims.ts'
import type { TaskRunner } from '../tasks/task-runner.ts'
import { claimId, modeClaim } from './election-claims.ts'
import type { OwnEntry } from './election-view.ts'

type Phase =
  | 'candidate'
  /** This member has requested the votes of a quorum. */
  | 'bidding'
  | 'leading'
  /** The task has been aborted. This member claims leadership until the task returns. */
  | 'stopping'
  /** The task has been aborted and has not returned, but peers do not wait for it. This member is no candidate. */
  | 'abandoned'
  /** The task has failed. This member publishes no claim until `readyAt`. */
  | 'cooldown'

/** This member's state in the election for one task. `GossipElections` describes the transitions. */
export interface Candidacy extends OwnEntry {
  readonly runner: TaskRunner
  readonly isSticky: boolean
  phase: Phase
  priority: number
  lastTerm: TaskClaim | undefined
  /** Whether a sticky task has lost its lease or its quorum, and has had no leader since. Only then is `lastTerm` published. */
  isInterrupted: boolean
  /** Fencing token, as in `TaskClaim`. */
  token: number
  /** The token of the latest bid. */
  bid: number
  /** Earliest clock time at which this member may become the leader. */
  readyAt: number
  /** Time since which a higher-ranked candidate has been present. */
  outrankedAt: number | undefined
  /** Time since which the task has had no leader while this member had a quorum. */
  vacantAt: number | undefined
  successor: string | undefined
  successorUntil: number
  /** Whether this member received the task in a handover, which makes the term sticky. */
  isSuccessor: boolean
  withdrawn: boolean
}

export const isLeading = ({ phase }: Candidacy): boolean => phase === 'leading' || phase === 'stopping'

/**
 * The claims that a member publishes for its candidacies.
 *
 * @param voters `VoterSets.claims`; undefined without a quorum
 * @param awaitsVoters see `ElectionView.awaitsVoters`
 */
export function taskClaimsOf(
  candidacies: ReadonlyMap<string, Candidacy>,
  voters: TaskClaims | undefined,
  awaitsVoters: boolean,
): TaskClaims {
  const claims = new Map<string, TaskClaim>()
  if (voters || candidacies.size > 0) claims.set(...modeClaim(voters ? 'quorum' : 'gossip'))
  for (const entry of voters ?? []) claims.set(...entry)
  for (const candidacy of candidacies.values()) {
    const { key, token, priority, successor, phase, lastTerm } = candidacy
    if (candidacy.isInterrupted && lastTerm) claims.set(candidacy.lastTermKey, lastTerm)
    const leads = isLeading(candidacy)
    // Peers without the `quorum` option would wait for a candidate that cannot be elected yet.
    if (phase === 'cooldown' || phase === 'abandoned' || (awaitsVoters && !leads)) continue
    claims.set(key, { leads, token })
    if (priority > 0) claims.set(candidacy.priorityKey, { leads: true, token: priority })
    if (successor !== undefined)
      claims.set(candidacy.successorKey, { leads: true, token: claimId(successor) })
  }
  return claims
}
