import type { IneligibleReason, SpeakerStatus } from '@carillon/core'
import { abbreviate } from './announcement-lines.ts'
import { groupBy } from './group-by.ts'
import { type Printer, paint } from './terminal.ts'
import { unreportedReasons } from './unreported-reasons.ts'
import { maxProblemLines, problemGroups, verdictsIn } from './verdict-lines.ts'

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

/** One warning with advice for each reason why nodes are ineligible, unless `verdictLines` reports that reason. */
export function eligibilityLines({ members, services }: SpeakerStatus, terminal: Printer): readonly string[] {
  const problems = problemGroups(verdictsIn(services)).slice(0, maxProblemLines)
  const groups = new Map<string, string[]>()
  for (const { name, obstacles = [] } of members) {
    for (const { because, message, advice } of mergedByResult(unreportedReasons(name, obstacles, problems))) {
      if (expectedReasons.has(because)) continue
      const text = `${message}; ${advice}`
      const names = groups.get(text)
      if (names) names.push(name)
      else groups.set(text, [name])
    }
  }
  return [...groups].map(
    ([text, names]) =>
      `${paint(terminal, 'yellow', 'warning')}: ${abbreviate(names)}${names.length === 1 ? '' : ': each'} ${text}`,
  )
}
