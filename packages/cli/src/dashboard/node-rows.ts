import type { MemberStatus } from '@carillon/core'
import type { Plan, SilenceReason } from '@carillon/model'
import type { Received } from '@carillon/speaker/unstable'
import type { NodeRow, SessionRow } from '@carillon/web'

const naturalOrder = (a: string, b: string): number => a.localeCompare(b, 'en', { numeric: true })

/** Why a node is ineligible for every address; undefined if it is eligible. */
function exclusionReason(plan: Plan | undefined, name: string): SilenceReason | undefined {
  const facts = plan?.nodes.get(name)
  if (!facts) return undefined
  if (facts.excluded) return 'nodeLabeledExcludeBalancers'
  if (facts.leaving) return 'nodeToBeDeleted'
  if (facts.networkUnavailable) return 'nodeNetworkUnavailable'
  return facts.held ? 'heldDown' : undefined
}

/** State that the rows are made from. */
export interface NodeRowsContext {
  readonly plan: Plan | undefined
  readonly members: readonly MemberStatus[]
  readonly owned: ReadonlyMap<string, number>
  readonly reportOf: (node: string) => Received | undefined
}

/** Every node of the plan and every member, sorted by name. */
export function nodeRows({ plan, members, owned, reportOf }: NodeRowsContext): readonly NodeRow[] {
  const known = new Map(members.map(member => [member.name, member]))
  const names = new Set([...(plan?.nodes.keys() ?? []), ...known.keys()])
  return Array.from(names, (name): NodeRow => {
    const member = known.get(name)
    const received = reportOf(name)
    const unfit = exclusionReason(plan, name)
    const liveness = member?.liveness ?? 'absent'
    const gone = liveness === 'dead' || liveness === 'left' || liveness === 'absent'
    return {
      name,
      ...(member && member.address !== '' ? { address: member.address } : {}),
      liveness,
      owns: owned.get(name) ?? 0,
      ...(unfit === undefined ? {} : { unfit }),
      ...(member?.obstacles && { obstacles: member.obstacles }),
      // The last report of a dead node is outdated.
      ...(received && !gone ? { report: received.report, reportedAt: received.at.toISOString() } : {}),
    }
  }).sort((a, b) => naturalOrder(a.name, b.name))
}

/** The BGP sessions of all reports, unhealthy sessions first. */
export function sessionRows(nodes: readonly NodeRow[]): readonly SessionRow[] {
  const rank = ({ state, bfd }: SessionRow): number =>
    state !== 'Established' || (bfd !== undefined && bfd !== 'up') ? 0 : 1
  return nodes
    .flatMap(({ name, report }) => (report?.sessions ?? []).map(session => ({ node: name, ...session })))
    .sort((a, b) => rank(a) - rank(b) || naturalOrder(a.peer, b.peer) || naturalOrder(a.node, b.node))
}
