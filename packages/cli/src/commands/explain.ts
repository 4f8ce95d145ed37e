import type { EgressStatus, ServiceStatus } from '@carillon/core'
import { rangesHave, segmentsOf } from '@carillon/model/unstable'
import { CarillonError, canonicalAddress, familyOf } from '@carillon/runtime'
import { describeVip } from '@carillon/runtime/unstable'
import { abbreviate, groupRoutes } from '../announcement-lines.ts'
import type { QueryOptions } from '../command-line/flags/queries.ts'
import { faultText } from '../faults.ts'
import { byOwner } from '../placements.ts'
import { groupName, hostVipOf, isGeneratedPool, serviceName } from '../service-name.ts'
import { sessionLine } from '../sessions.ts'
import { apiOutage, apiOutageAdvice } from '../source-failure.ts'
import { type Printer, paint } from '../terminal.ts'
import { paintedVerdict } from '../verdict-lines.ts'
import { announcementTexts, ownerReason, silentGroups } from '../vip-claims.ts'
import { findServices } from './where.ts'

/** `carillon explain`: 0 if a node announces the Service, 1 otherwise. */
export async function explain(what: string, options: QueryOptions, terminal: Printer): Promise<number> {
  // Only an embedded speaker has names without a namespace.
  const { status, services } = await findServices(what, options.getStatus).catch(error => {
    if (/^[^/]+\/[^/]+$/.test(what) || canonicalAddress(what) !== undefined || error.details?.key) throw error
    const [first = 'web', second] = what.split('/').filter(part => part !== '')
    const suggestion = second === undefined ? `default/${first}` : `${first}/${second}`
    throw new CarillonError('USAGE', `${what}: specify a Service with its namespace, such as ${suggestion}`, {
      what,
    })
  })
  const [service, ...others] = services
  if (others.length > 0) {
    const names = services.map(serviceName).join(' and ')
    throw new CarillonError('USAGE', `${names} share ${what}: specify one of them`, { what })
  }
  const key = serviceName(service)
  const announced = service.announcements.length > 0
  const { faults = [] } = status
  if (options.json) {
    terminal.json({ ...service, faults, asSeenBy: status.node })
    return announced ? 0 : 1
  }
  const line = (label: string, text: string): void => terminal.print(`${label.padEnd(12)}${text}`)
  const vip = hostVipOf(service)
  if (vip !== undefined) line('VIP', paint(terminal, 'bold', vip))
  else line(service.namespace === '' ? 'Key' : 'Service', paint(terminal, 'bold', key))
  for (const verdict of service.verdicts ?? []) {
    const which = service.addresses.length > 1 ? `${verdict.address}: ` : ''
    const detail =
      verdict.state === 'serving'
        ? `, by ${abbreviate(verdict.nodes)}`
        : `: ${verdict.message}; ${verdict.advice}`
    line('Verdict', `${which}${paintedVerdict(verdict, terminal)}${detail}`)
  }
  if (service.hint) line('Hint', service.hint)
  const outage = apiOutage(status)
  if (outage) line('API server', paint(terminal, 'yellow', `${outage}; ${apiOutageAdvice}`))
  line(
    'State',
    service.reason ? `${service.state}, ${service.reason.code}: ${service.reason.message}` : service.state,
  )
  line(
    'Addresses',
    service.addresses.length > 0
      ? `${service.addresses.join(', ')}${service.pool && !isGeneratedPool(service.pool) ? ` from pool ${service.pool}` : ''}`
      : 'none',
  )
  if (service.syncGroup !== undefined) {
    const members = (await options.getStatus()).services.filter(
      ({ syncGroup }) => syncGroup === service.syncGroup,
    )
    const vips = members.flatMap(({ addresses }) => addresses)
    line('Sync group', `${groupName(service.syncGroup)}: ${abbreviate(vips)} move together`)
    for (const { name, obstacles = [] } of status.members)
      for (const { addresses, message } of obstacles)
        if (addresses !== undefined && vips.some(vip => rangesHave(segmentsOf([addresses]), vip)))
          line('Sync group', `${name} ${message}`)
  }
  for (const part of byOwner(service)) {
    if (part.owner === null) continue
    const which = service.placements ? `${part.addresses.join(', ')}: ` : ''
    line('Owner', `${which}${part.owner}, ${ownerReason(part)}`)
    line('Failover', `${which}${part.succession.join(' > ')}`)
  }
  for (const { address, vip } of status.announcers.flatMap(announcer => announcer.status))
    if (vip && service.addresses.includes(address))
      line('VIP', `${address} on ${status.node} is ${describeVip(vip)}`)
  for (const fault of faults) line('Fault', paint(terminal, 'red', faultText(fault)))
  const { confirmed, unconfirmed } = announcementTexts(service)
  for (const text of confirmed) line('Announced', text)
  for (const text of unconfirmed) line('Unknown', text)
  if (service.state === 'assigned' && !announced && service.silent.length === 0) {
    line(
      'Silent',
      'no L2Advertisement and no BGPAdvertisement selects the pool: create one, or add the pool to one',
    )
  }
  for (const text of silentLines(service)) line('Silent', text)
  const witnesses = service.silent.filter(({ isWitness }) => isWitness)
  for (const text of new Set(witnesses.map(({ node, detail }) => `${node} ${detail}`))) line('Witness', text)
  const egress = status.egress?.find(entry => entry.service === key)
  if (egress) line('Egress', egressText(egress))
  const direct = status.directReturn?.find(entry => entry.service === key)
  if (direct)
    line(
      'Connections',
      direct.because ?? 'use direct server return (DSR): the node of the Pod replies to clients directly',
    )
  const peerNames = new Set(groupRoutes(service.announcements).flatMap(({ peers }) => peers))
  for (const session of status.sessions)
    if (peerNames.has(session.peer)) line('Session', `${status.node} > ${sessionLine(session, status.now)}`)
  return announced ? 0 : 1
}

/** Describes the egress source IPs of a Service's Pods. */
function egressText({ pods, because }: EgressStatus): string {
  const sources = [...new Set(pods.map(({ source }) => source))]
  const leaving =
    pods.length === 0
      ? 'its Pods use their node IPs as the source IP'
      : `the egress IP ${sources.join(', ')} replaces ${pods.length} Pod IPs`
  return because === undefined ? leaving : `${leaving}: ${because}`
}

/** One line for each reason why nodes do not announce the Service, with the nodes and the advice. */
function* silentLines(service: ServiceStatus): Iterable<string> {
  for (const { nodes, protocol, because, sentence, advice, detail } of silentGroups(service))
    yield `${abbreviate(nodes)}, ${protocol}: ${because} (${detail ?? `${sentence}; ${advice}`})`
  const { announcements, addresses } = service
  // A node may have a peer for only one address family.
  const families = announcements.flatMap(announcement =>
    announcement.protocol === 'bgp' ? familyOf(announcement.prefix) : [],
  )
  if (families.length === 0) return
  for (const address of addresses) {
    if (families.includes(familyOf(address))) continue
    yield `${address}, bgp: no session carries IPv${familyOf(address)} (use a peerAddress of that family, or dualStackAddressFamily)`
  }
}
