import type { ServiceStatus, SpeakerStatus, VipVerdict } from '@carillon/core'
import { verdictSeverity, worstVerdict } from '@carillon/core/unstable'
import { abbreviate } from './announcement-lines.ts'
import { groupBy } from './group-by.ts'
import { displayName } from './service-name.ts'
import { type Printer, paint } from './terminal.ts'

export type AddressVerdict = NonNullable<ServiceStatus['verdicts']>[number]

/** Each VIP once, although Services may share it; and the verdicts that concern only one of those Services. */
export function verdictsIn(
  services: readonly Pick<ServiceStatus, 'addresses' | 'verdicts'>[],
): readonly AddressVerdict[] {
  const all = services.flatMap(({ addresses, verdicts = [] }) =>
    verdicts.filter(({ address }) => addresses.includes(address)),
  )
  return [...new Map(all.map(verdict => [`${verdict.address} ${verdict.service ?? ''}`, verdict])).values()]
}

/** Undefined for a Service without an address. */
export const verdictOf = (service: ServiceStatus): VipVerdict | undefined =>
  worstVerdict(verdictsIn([service]))

/** Whether a verdict needs attention. A peer that sends no reports does not, and neither does an empty `nodes`. */
export const isProblem = ({ state, cause }: VipVerdict): boolean =>
  verdictSeverity[state] >= verdictSeverity.unknown && cause !== 'notReported' && cause !== 'noNodes'

export const verdictName = (state: VipVerdict['state']): string =>
  state === 'noStandby' ? 'no standby' : state

const shortReasons: Readonly<Record<NonNullable<VipVerdict['cause']>, string>> = {
  noEligibleNode: 'no node is eligible',
  noNodes: 'its list of nodes is empty',
  announcementFailed: 'an announcement failed',
  healthCheck: 'unhealthy node',
  unreachable: 'the owner is unreachable',
  conflict: 'another device uses the IP',
  hook: 'a hook fails',
  kernel: 'the kernel refuses a setting',
  dsrPath: 'a DSR path fails',
  bgpSession: 'a BGP session has a problem',
  linkDown: 'the owner has a link problem',
  isolated: 'this node is isolated',
  notReported: 'no node has confirmed it',
  lastNode: 'only one node can serve it',
  quorum: 'voters are missing',
  noEndpoints: 'no ready endpoint',
  unknownTargetPort: 'unknown targetPort',
}

/** The cause in a few words, for a table. Empty only with `serving`. */
export function shortReason({ state, cause, message }: VipVerdict): string {
  if (state === 'down' && cause === 'healthCheck') return 'no healthy backend'
  // A newer speaker may have further causes.
  return (cause && shortReasons[cause]) ?? message
}

const colours = {
  serving: 'green',
  noStandby: 'yellow',
  unknown: 'yellow',
  degraded: 'yellow',
  down: 'red',
} as const

export const paintedVerdict = ({ state }: VipVerdict, terminal: Printer): string =>
  paint(terminal, colours[state], verdictName(state))

/** VIPs with the same problem. */
export interface ProblemGroup {
  readonly verdict: VipVerdict
  readonly addresses: readonly string[]
  /** Such as `192.0.2.1, 192.0.2.2 are down`. */
  readonly subject: string
  /** The cause, for all of `addresses`. */
  readonly message: string
}

/** The message of one VIP, reworded so that it can follow a list of several VIPs with the same problem. */
export function messageForAll(message: string, address: string): string {
  const wholeAddress = new RegExp(`(?<![\\w.:])${address.replaceAll('.', '\\.')}(?![\\w/]|[.:]\\w)`, 'g')
  return message
    .replace(`no node announces ${address}: `, '')
    .replace(wholeAddress, 'these VIPs')
    .replace(/these VIPs (?=is|has)/g, 'each VIP ')
}

/** The problems, worst first. Messages that differ only in the VIP count as the same. */
export function problemGroups(verdicts: Iterable<AddressVerdict>): readonly ProblemGroup[] {
  const groups = groupBy(
    [...verdicts].filter(isProblem),
    ({ service, state, message, address }) => `${service} ${state} ${message.replaceAll(address, '')}`,
  )
  return [...groups.values()]
    .sort(([a], [b]) => verdictSeverity[b.state] - verdictSeverity[a.state])
    .map(group => {
      const [verdict] = group
      const addresses = group.map(({ address }) => address)
      const verb = verdict.service || addresses.length === 1 ? 'is' : 'are'
      const state = verdict.state === 'unknown' ? 'in an unknown state' : verdict.state
      const message =
        addresses.length === 1 ? verdict.message : messageForAll(verdict.message, verdict.address)
      return {
        verdict,
        addresses,
        message,
        subject: `${verdict.service ?? abbreviate(addresses)} ${verb} ${state}`,
      }
    })
}

/** Maximum number of problems that `verdictLines` prints. */
export const maxProblemLines = 20

/** One line for each problem of these Services, with its cause and what to do. */
export function verdictLines(
  services: readonly ServiceStatus[],
  { faults = [] }: Pick<SpeakerStatus, 'faults'>,
  terminal: Printer,
): readonly string[] {
  const printedFaults = new Set(faults.map(({ message }) => message))
  const groups = problemGroups(verdictsIn(services))
  const lines = groups.slice(0, maxProblemLines).map(({ verdict, subject, message }) => {
    const { state, advice } = verdict
    const label = state === 'down' ? paint(terminal, 'red', 'error') : paint(terminal, 'yellow', 'warning')
    // The line of the fault follows.
    if (printedFaults.has(verdict.message)) return `${label}: ${subject}`
    return `${label}: ${subject}: ${message}; ${advice}`
  })
  return groups.length > maxProblemLines
    ? [...lines, `and ${groups.length - maxProblemLines} more problems`]
    : lines
}

/** One line for each hint, with the Services that it applies to. */
export function hintLines(services: readonly ServiceStatus[]): readonly string[] {
  const hinted = services.filter(({ hint }) => hint !== undefined)
  const byHint = groupBy(hinted, ({ hint }) => hint)
  return Array.from(byHint, ([hint, group]) => `hint: ${abbreviate(group.map(displayName))}: ${hint}`)
}
