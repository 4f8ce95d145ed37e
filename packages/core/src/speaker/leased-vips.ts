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

/** How each kind of probe words an answer: HTTP, a command, TCP and gRPC. */
const answers: readonly RegExp[] = [
  / answers \d{3}$/,
  / exited with code \d/,
  /^port \d+ of \S+ refuses connections$/,
  /^gRPC on port \d+ of \S+ (?:answers|reports) /,
]

/**
 * Whether a failing check got an answer from its backend, as from a database replica. For a leased VIP, that
 * is the normal state of every host but one, and only such a failure demotes the holder. Peers receive only
 * the text of a failure.
 */
export const isDeclined = (why: string | undefined): boolean =>
  why !== undefined && answers.some(answer => answer.test(why))

/** What to do about voters of a leased VIP that do not answer. */
export const missingVotersAdvice = 'start the missing voters, and open their ports for the lease'
