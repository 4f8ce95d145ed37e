import type { TermLease } from '@carillon/runtime'

/** How long a member stays out of an election after its task has failed. */
export const cooldownMs = 5000

/** One period of leadership, passed to the task. */
export interface Term {
  /**
   * Aborted when the task must stop: another member is the leader, or takes over once the task returns. The reason is an
   * `AbortError` whose `cause` is a `TermEnd`.
   */
  readonly signal: AbortSignal
  /**
   * Fencing token: higher than the token of every earlier leader known to the group. Send it with each write,
   * and make the store reject tokens lower than the highest it has seen, because they come from a deposed
   * leader. If the store rejects this token, throw `TokenRefused`.
   */
  readonly token: number
}

/** The function that a member runs while it is the leader. */
export type Task = (term: Term) => Promise<unknown>

/** The term that `Group.lead` passes to its task. */
export interface LeaderTerm extends Term {
  /**
   * Whether the term still lasts. Unlike `signal.aborted`, this reads the clock, so it is right even before timers have run
   * after a blocked event loop or a pause. Without a lease, it only reflects the signal.
   */
  readonly isValid: () => boolean
  /** Present with `quorum` or `leases`. In a planned stop, the lease outlasts the signal, until the task returns. */
  readonly lease: TermLease | undefined
}

/** A `Task` that may use the whole `LeaderTerm`. */
export type LeaderTask = (term: LeaderTerm) => Promise<unknown>

/** Why a term has ended. Only after `handOver` and `withdrawn` does the next leader wait for the task. */
export type TermEnd = 'handOver' | 'withdrawn' | 'leaseLost' | 'deposed' | 'stalled' | 'failed'
