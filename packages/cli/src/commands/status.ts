import type { ServiceStatus, SpeakerStatus } from '@carillon/core'
import { abbreviate } from '../announcement-lines.ts'
import type { QueryOptions } from '../command-line/flags/queries.ts'
import { dhcpLeaseWarnings } from '../dhcp-lease-lines.ts'
import { ebpfWarnings } from '../ebpf-data-plane.ts'
import { eligibilityLines } from '../eligibility-lines.ts'
import { faultLines, leftTo } from '../faults.ts'
import { membershipLines } from '../membership-lines.ts'
import { byOwner } from '../placements.ts'
import { displayName, groupName, hostVipOf } from '../service-name.ts'
import { sessionTable } from '../sessions.ts'
import { apiOutage, apiOutageAdvice } from '../source-failure.ts'
import { type Printer, paint, table } from '../terminal.ts'
import { ago, duration } from '../time.ts'
import {
  hintLines,
  isProblem,
  paintedVerdict,
  shortReason,
  verdictLines,
  verdictOf,
  verdictsIn,
} from '../verdict-lines.ts'
import { routingNodes, standbysOf } from '../vip-claims.ts'
import { problemLines } from './problems.ts'

/** `carillon status`: 0 if a configuration is active, 1 otherwise. With `check`, also 1 if a VIP has a problem. */
export async function status(
  options: QueryOptions & { readonly check?: boolean },
  terminal: Printer,
): Promise<number> {
  const current = await options.getStatus()
  if (options.json) terminal.json(current)
  else show(current, terminal)
  if (options.check && verdictsIn(current.services).some(isProblem)) return 1
  return current.configuration === 'valid' || current.configuration === 'stale' ? 0 : 1
}

function show(current: SpeakerStatus, terminal: Printer): void {
  const alive = current.members.filter(member => member.liveness === 'alive').length
  terminal.print(
    `${paint(terminal, 'bold', current.node)}  carillon ${current.version}, up ${current.upMs === undefined ? ago(current.startedAt, current.now) : duration(current.upMs)}, ` +
      `configuration ${current.configuration}, ${alive} of ${current.members.length} members alive`,
  )
  const outage = apiOutage(current)
  if (outage) terminal.print(`${paint(terminal, 'yellow', 'warning')}: ${outage}; ${apiOutageAdvice}`)
  for (const line of verdictLines(current.services, current, terminal)) terminal.print(line)
  for (const line of hintLines(current.services)) terminal.print(line)
  for (const line of faultLines(current, terminal)) terminal.print(line)
  for (const text of ebpfWarnings(current)) terminal.print(`${paint(terminal, 'yellow', 'warning')}: ${text}`)
  for (const line of membershipLines(current, terminal)) terminal.print(line)
  for (const line of problemLines(current.problems, terminal)) terminal.print(line)
  for (const line of eligibilityLines(current, terminal)) terminal.print(line)
  for (const text of dhcpLeaseWarnings(current))
    terminal.print(`${paint(terminal, 'yellow', 'warning')}: ${text}`)
  for (const { what, by, times, at } of current.restored ?? [])
    terminal.print(
      `${by ?? 'another program'} has removed ${what}, ${times === 1 ? 'once' : `${times} times`}, most recently ${ago(at, current.now)} ago; Carillon restored them`,
    )
  // A cluster has many Services that never get an address; `--json` lists them, too.
  const services = current.services.filter(({ state }) => state !== 'ignored')
  if (services.length > 0) {
    terminal.print('')
    const rows = services
      .flatMap(byOwner)
      .map(service => [
        displayName(service),
        service.addresses.join(', ') || service.refusedVip || '-',
        leftTo(service, current.faults) ??
          (announcersOf(service, current.node, terminal) || (service.addresses.length > 0 ? 'none' : '-')),
        service.since === null ? '-' : ago(service.since, current.now),
        standbysOf(service).slice(0, 2).join(', ') || '-',
        service.syncGroup === undefined ? '-' : groupName(service.syncGroup),
        verdictCell(service, terminal),
        reasonCell(service),
      ])
    const titles = ['SERVICE', 'ADDRESSES', 'OWNER', 'FOR', 'NEXT', 'SYNC GROUP', 'VERDICT', 'REASON']
    const hidden = [
      services.every(hostVipOf) && 'SERVICE',
      services.every(({ syncGroup }) => !syncGroup) && 'SYNC GROUP',
      services.every(({ verdicts }) => !verdicts) && 'VERDICT',
    ]
    const shown = (row: readonly string[]): string[] =>
      row.filter((_, i) => !hidden.includes(titles[i] ?? ''))
    terminal.print(table(shown(titles), rows.map(shown)))
  }
  if (current.sessions.length > 0) {
    terminal.print('')
    terminal.print(sessionTable(current.sessions, current.now, terminal))
  }
  // The fault of a conflict names the other host, whereas the announcer knows only its MAC address.
  const conflicts = new Set(
    current.faults?.flatMap(({ code, address }) => (code === 'conflict' ? address : [])),
  )
  const failing = current.announcers.flatMap(announcer => [
    ...(announcer.failure === null ? [] : [`${announcer.name}: ${announcer.failure}`]),
    ...announcer.status
      .filter(entry => entry.error !== null)
      .filter(entry => entry.error?.code !== 'ADDRESS_CONFLICT' || !conflicts.has(entry.address))
      .map(entry => `${announcer.name} ${entry.address}: ${entry.error?.message}`),
  ])
  if (failing.length > 0) terminal.print('')
  for (const line of failing) terminal.print(paint(terminal, 'red', line))
}

function verdictCell(service: ServiceStatus, terminal: Printer): string {
  const verdict = verdictOf(service)
  return verdict ? paintedVerdict(verdict, terminal) : '-'
}

function reasonCell(service: ServiceStatus): string {
  if (service.reason) return `${service.reason.code}: ${service.reason.message}`
  const verdict = verdictOf(service)
  return verdict ? shortReason(verdict) : ''
}

/** The layer 2 owner and the nodes that announce by BGP, as far as the status lists them. */
function announcersOf(service: ServiceStatus, self: string, terminal: Printer): string {
  const name = (node: string): string => (node === self ? paint(terminal, 'green', node) : node)
  const { owner } = service
  const nodes = routingNodes(service)
  const bgp = nodes.length === 0 ? [] : [`bgp ${abbreviate(nodes.map(name))}`]
  return [...(owner === null ? [] : [name(owner)]), ...bgp].join('; ')
}
