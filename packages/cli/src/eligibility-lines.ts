import type { IneligibleReason, SpeakerStatus } from '@carillon/core'
import { abbreviate } from './announcement-lines.ts'
import { groupBy } from './group-by.ts'
import { type Printer, paint } from './terminal.ts'
import { unreportedReasons } from './unreported-reasons.ts'
import { maxProblemLines, type ProblemGroup, problemGroups, verdictsIn } from './verdict-lines.ts'

/** Ineligibility reasons that are intentional or temporary. */
export const expectedReasons: ReadonlySet<string> = new Set([
  'nodeLabeledExcludeBalancers',
  'nodeToBeDeleted',
  'heldDown',
  'nodeCordoned',
])

/** Merges the reasons of one node that have the same check result, such as those of an IPv4 and an IPv6 VIP. */
export function mergedByResult(reasons: readonly IneligibleReason[]): readonly IneligibleReason[] {
  const groups = groupBy(reasons, reason => reason.healthCheck || reason)
  return Array.from(groups.values(), group => {
    const [first] = group
    if (group.length === 1) return first
    const result = `: ${first.healthCheck}`
    const effects = group.map(({ message }) => message.replace(result, ''))
    return { ...first, message: `${abbreviate(effects, 3)}${result}` }
  })
}

/** A reason why some nodes are ineligible. */
export interface EligibilityWarning extends IneligibleReason {
  readonly nodes: readonly string[]
}

/** Each unexpected reason why nodes are ineligible, unless one of `problems` reports that reason. */
export function eligibilityWarnings(
  members: SpeakerStatus['members'],
  problems: readonly ProblemGroup[],
): readonly EligibilityWarning[] {
  const reasons = members.flatMap(({ name, obstacles = [] }) =>
    mergedByResult(unreportedReasons(name, obstacles, problems))
      .filter(({ because }) => !expectedReasons.has(because))
      .map(reason => ({ name, reason })),
  )
  const groups = groupBy(reasons, ({ reason }) => `${reason.message}; ${reason.advice}`)
  return Array.from(groups.values(), group => ({ ...group[0].reason, nodes: group.map(({ name }) => name) }))
}

/** One line for each of the `eligibilityWarnings`. */
export function eligibilityLines({ members, services }: SpeakerStatus, terminal: Printer): readonly string[] {
  const problems = problemGroups(verdictsIn(services)).slice(0, maxProblemLines)
  return eligibilityWarnings(members, problems).map(
    ({ nodes, message, advice }) =>
      `${paint(terminal, 'yellow', 'warning')}: ${abbreviate(nodes)}${nodes.length === 1 ? '' : ': each'} ${message}; ${advice}`,
  )
}
