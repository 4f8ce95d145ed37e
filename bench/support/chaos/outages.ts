import type { Probe } from '../probe-client.ts'
import type { Interval } from './fault.ts'

/** A later reply does not count: the kernel queues probes while it resolves the VIP, and sends them afterwards. */
export const replyTimeoutMs = 100

/** From `at` until the next change, a healthy host exists or not. */
export interface HealthChange {
  readonly at: number
  readonly hasHealthyHost: boolean
}

/**
 * Returns the intervals in which a healthy host existed and the client got no reply. A probe stands for the time until
 * the next probe. Probes before the first change are ignored. Both lists are in chronological order.
 */
export function findOutages(probes: readonly Probe[], changes: readonly HealthChange[]): Interval[] {
  const outages: { from: number; to: number }[] = []
  for (const [i, { at, answeredAt = Number.POSITIVE_INFINITY }] of probes.entries()) {
    const next = probes[i + 1]
    if (next === undefined) break
    if (answeredAt - at <= replyTimeoutMs) continue
    const health = changes.findLast(change => change.at <= at)
    if (!health?.hasHealthyHost) continue
    const last = outages.at(-1)
    if (last?.to === at) last.to = next.at
    else outages.push({ from: at, to: next.at })
  }
  return outages
}

/** The sum of the intervals' lengths. */
export const totalMs = (intervals: readonly Interval[]): number =>
  intervals.reduce((sum, { from, to }) => sum + to - from, 0)

/** The length of the longest interval, or 0 for an empty list. */
export const longestMs = (intervals: readonly Interval[]): number =>
  Math.max(0, ...intervals.map(({ from, to }) => to - from))
