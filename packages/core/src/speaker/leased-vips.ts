/** What a node knows about the VIPs that need a quorum lease. Immutable. */
export interface LeasedVips {
  readonly addresses: ReadonlySet<string>
  /** The node that has each lease. It keeps its VIP as a sticky owner does. */
  readonly holders: ReadonlyMap<string, string>
  /** The number of votes that a lease needs. */
  readonly needed: number
  /** The voters, divided by whether they answer this node. */
  readonly present: readonly string[]
  readonly missing: readonly string[]
}

/** What to do about voters of a leased VIP that do not answer. */
export const missingVotersAdvice = 'start the missing voters, and open their ports for the lease'
