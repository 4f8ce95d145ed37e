/** The lease behind a term of leadership. No other member can become the leader until it ends. */
export interface TermLease {
  /** The time left, by a clock that includes suspended time. Once it is 0, it stays 0. */
  remainingMs(): number
  /** @internal Whether the voters that have answered so far prove that no other member has had a term since this member's term with `token`. */
  continues?(token: number): boolean
  /**
   * Calls `listener` with `renewed` when the deadline may have changed, and with `reachable` when a member returns, as after a
   * network partition. Returns a function that removes the listener.
   */
  watch(listener: (event: 'renewed' | 'reachable') => void): () => void
}
