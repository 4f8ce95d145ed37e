import type { IneligibleReason, SpeakerStatus } from '@carillon/core'
import { oftenRemoved } from '@carillon/host/unstable'
import { SegmentIndex } from '@carillon/model/unstable'
import { expectedReasons } from '../eligibility-lines.ts'
import { journalAdvice } from '../local-speaker/service-unit.ts'
import { apiOutage, apiOutageAdvice } from '../source-failure.ts'
import { hintLines, type ProblemGroup, problemGroups, verdictsIn } from '../verdict-lines.ts'
import { type Finding, findingsOf, type Result } from './finding.ts'

const finding = findingsOf('speaker')

const resultOf = (because: string): Result =>
  because === 'cannotAnnounce' ? 'error' : expectedReasons.has(because) ? 'ok' : 'warning'

/** Whether the VIPs of a problem are down because of the failing check of an obstacle, and the same failure on the peers. */
function isCauseOf({ verdict, addresses }: ProblemGroup, obstacle: IneligibleReason): boolean {
  if (verdict.state !== 'down' || verdict.cause !== 'healthCheck') return false
  if (obstacle.healthCheck === undefined || obstacle.addresses === undefined) return false
  const range = new SegmentIndex([obstacle.addresses])
  return addresses.some(address => range.has(address))
}

/** Without BFD or ranked routes, a router keeps the route of a dead host for the hold time. */
function checkFailoverTime(status: SpeakerStatus & { readonly ranksRoutes?: boolean }): readonly Finding[] {
  const peers = (status.sessions ?? []).filter(({ state, bfd }) => state === 'Established' && !bfd)
  if (status.ranksRoutes) {
    const problems = status.problems.filter(({ field }) => /rank-?routes$/i.test(field))
    return problems.map(({ field, message }) => findingsOf('bgp')('', 'warning', `${field} ${message}`))
  }
  if (peers.length === 0) return []
  const message = `without BFD, a dead host keeps its share of the traffic for the hold time; rankRoutes on every node ends that within a second, but can break open connections to healthy hosts, and is unsafe with flap damping or another speaker of the prefix; prefer BFD if the router has it`
  return [findingsOf('bgp')(peers.map(({ peer }) => peer).join(', '), 'ok', message)]
}

/**
 * Findings from the running speaker, which may have fewer privileges than this process: why it is ineligible,
 * hook, egress and DSR failures, and kernel state that the kernel refuses or other programs keep removing.
 *
 * @param serviceFailure see `serviceFailure`; it counts only if no speaker answers
 */
export function checkSpeaker(status: SpeakerStatus | undefined, serviceFailure?: string): readonly Finding[] {
  if (!status && serviceFailure) return [finding('', 'error', serviceFailure, journalAdvice)]
  if (!status) return [finding('', 'skipped', 'no speaker is reachable at --http')]
  const { obstacles = [] } = status.members.find(({ name }) => name === status.node) ?? {}
  const { egress = [], directReturn = [], restored = [], faults = [] } = status
  // By message, because one cause can affect many addresses.
  const local = new Map(
    faults
      .filter(({ code, node }) => (code === 'hook' || code === 'kernel') && node === status.node)
      .map(fault => [fault.message, fault]),
  )
  // The faults of this node have findings of their own.
  const problems = problemGroups(verdictsIn(status.services)).filter(
    ({ verdict }) => !local.has(verdict.message),
  )
  const outage = apiOutage(status)
  return [
    ...(outage ? [finding('API server', 'warning', outage, apiOutageAdvice)] : []),
    ...problems.map(problem => {
      const { message, advice, cause } = problem.verdict
      // An error changes the exit code, which is about this host. The cause of a verdict may be elsewhere.
      const isCausedHere = obstacles.some(obstacle => isCauseOf(problem, obstacle))
      return finding(
        '',
        isCausedHere ? 'error' : 'warning',
        `${problem.subject}: ${message}`,
        cause === 'isolated' ? 'correct the gossip errors of this host, or ask another node' : advice,
      )
    }),
    ...hintLines(status.services).map(line => finding('', 'warning', line)),
    ...(obstacles.length === 0 ? [finding('', 'ok', 'eligible for all of its roles')] : []),
    ...obstacles
      .filter(obstacle => !problems.some(problem => isCauseOf(problem, obstacle)))
      .map(({ because, duty = '', message, advice }) => finding(duty, resultOf(because), message, advice)),
    ...[...local.values()].map(({ code, message, advice }) => finding(code, 'error', message, advice)),
    ...checkFailoverTime(status),
    ...egress.flatMap(({ service, because }) =>
      because === undefined ? [] : [finding(`egress of ${service}`, 'warning', because)],
    ),
    ...directReturn.flatMap(({ service, because, expected }) =>
      because === undefined
        ? []
        : [finding(`direct return of ${service}`, expected ? 'ok' : 'warning', because)],
    ),
    ...restored
      .filter(({ times }) => times >= oftenRemoved)
      .map(({ what, by = 'another program', times }) =>
        finding('', 'warning', `${by} has removed ${what} ${times} times; Carillon restored them each time`),
      ),
  ]
}
