/** A response that a client received. */
export interface Answer {
  /** Arrival by the client's monotonic clock, in milliseconds. */
  readonly at: number
  /**
   * When the request was sent, by the same clock.
   * @default at
   */
  readonly requestedAt?: number
  /** The node that sent the response. */
  readonly node: string
}

/** A failover as the client saw it. */
export interface Seen {
  /** The longest time without a response, in milliseconds. */
  readonly gapMs: number
  readonly from: string
  readonly to: string
  /** How often the answering node changed. */
  readonly changes: number
}

/**
 * Summarises responses, given in order of arrival. Undefined for fewer than two. Changes are counted in the order
 * of the requests, because a slow response from the previous owner can arrive after the first from the next.
 */
export function sumUp(answers: readonly Answer[]): Seen | undefined {
  const requestTime = ({ at, requestedAt = at }: Answer): number => requestedAt
  const nodes = answers.toSorted((a, b) => requestTime(a) - requestTime(b)).map(({ node }) => node)
  const [from, ...later] = nodes
  const to = later.at(-1)
  if (from === undefined || to === undefined) return undefined
  const gapMs = answers.reduce((longest, { at }, i) => Math.max(longest, at - (answers[i - 1]?.at ?? at)), 0)
  return { gapMs, from, to, changes: later.filter((node, i) => node !== nodes[i]).length }
}
