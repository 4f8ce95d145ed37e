import type { History } from '../history.ts'
import { countRepeatedEvents } from './allowances.ts'
import { judgeAcquisitions, judgeFrames, judgeReplies } from './claims.ts'
import { judgeConditions } from './conditions.ts'
import type { Finding } from './finding.ts'
import { judgeMoves } from './moves.ts'
import { judgeNextHops } from './next-hops.ts'
import { phasesOf } from './phases.ts'
import { type Span, type VipHistory, vipHistoryOf } from './vip-history.ts'

type Checker = (vip: VipHistory, all: ReadonlyMap<string, VipHistory>) => Iterable<Finding>

/** In the end, the VIPs of a group have the same owner. */
function* judgeGroup(
  { address, spans, endedAt }: VipHistory,
  all: ReadonlyMap<string, VipHistory>,
): Generator<Finding> {
  const { holders, phase } = spans.at(-1) as Span
  const first = phase.worlds[0]?.entries.get(address)?.addresses[0] ?? address
  if (String(holders) !== String(all.get(first)?.spans.at(-1)?.holders))
    yield { rule: 'groupSplit', address, at: endedAt, message: `has another owner than ${first}` }
}

const checkers: readonly Checker[] = [
  judgeMoves,
  judgeConditions,
  judgeAcquisitions,
  judgeFrames,
  judgeReplies,
  judgeGroup,
  judgeNextHops,
  countRepeatedEvents,
]

/** Returns each broken rule in order of time, including those that an allowance explains. */
export function judge(history: History): readonly Finding[] {
  const phases = phasesOf(history)
  const vips = new Map<string, VipHistory>()
  for (const address of history.observations.keys()) vips.set(address, vipHistoryOf(history, phases, address))

  const findings: Finding[] = []
  for (const vip of vips.values()) for (const checker of checkers) findings.push(...checker(vip, vips))
  return findings.sort((a, b) => a.at - b.at)
}
