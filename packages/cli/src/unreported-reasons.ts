import type { IneligibleReason } from '@carillon/core'
import { SegmentIndex } from '@carillon/model/unstable'
import type { ProblemGroup } from './verdict-lines.ts'

/** The reasons of a node, without the failing health checks that one of `problems` already reports. */
export function unreportedReasons(
  node: string,
  reasons: readonly IneligibleReason[],
  problems: readonly ProblemGroup[],
): readonly IneligibleReason[] {
  const results = new Map(
    reasons.flatMap(({ addresses, healthCheck }) =>
      addresses === undefined || healthCheck === undefined ? [] : [[addresses, healthCheck] as const],
    ),
  )
  const ranges = new SegmentIndex(results.keys())
  const reported = new Set<string | undefined>()
  for (const { verdict, addresses } of problems) {
    if (verdict.state !== 'down' || results.size === 0) continue
    for (const range of addresses.flatMap(address => ranges.containing(address))) {
      const result = results.get(range)
      if (result ? verdict.message.includes(result) : verdict.cause === 'healthCheck') reported.add(range)
    }
  }
  const messages = new Set(problems.map(({ verdict }) => verdict.message))
  return reasons.filter(
    ({ addresses, message }) => !reported.has(addresses) && !messages.has(`${node} ${message}`),
  )
}
