import type { ServiceStatus, SpeakerStatus } from '@carillon/core'
import { missing } from '@carillon/model/unstable'
import { CarillonError, canonicalAddress } from '@carillon/runtime'
import { abbreviate, groupRoutes } from '../announcement-lines.ts'
import type { GetStatus } from '../client.ts'
import type { QueryOptions } from '../command-line/flags/queries.ts'
import { faultLines, leftTo } from '../faults.ts'
import { byOwner } from '../placements.ts'
import { displayName, serviceName } from '../service-name.ts'
import type { Printer } from '../terminal.ts'
import { ago } from '../time.ts'
import { verdictLines, verdictName, verdictsIn } from '../verdict-lines.ts'

/** A speaker's status and the Services in it that match the query. */
interface Found {
  readonly status: SpeakerStatus
  readonly services: readonly [ServiceStatus, ...ServiceStatus[]]
}

/** The message for an unknown Service. For `svc/web` or `web`, it suggests the only Service named `web`. */
function unknownService(what: string, names: readonly string[]): string {
  const [match, ...others] = names.filter(name => name.endsWith(`/${what.replace(/^.*\//, '')}`))
  return match === undefined || others.length > 0
    ? missing('Service', what, names)
    : `there is no Service "${what}" (did you mean "${match}"?)`
}

/** Fetches the Services with this address or `namespace/name`. Throws `NOT_FOUND`. */
export async function findServices(what: string, getStatus: GetStatus): Promise<Found> {
  const status = await getStatus(what)
  const address = canonicalAddress(what)
  const [first, ...rest] = status.services.filter(service =>
    address === undefined ? serviceName(service) === what : service.addresses.includes(address),
  )
  if (first) return { status, services: [first, ...rest] }
  const invalid = status.problems.find(({ kind, name }) => kind === 'Address' && name === what)
  if (invalid)
    throw new CarillonError('NOT_FOUND', `${what} is invalid: ${invalid.field}: ${invalid.message}`, {
      key: what,
    })
  const all = address === undefined ? (await getStatus()).services : []
  const names = all.map(serviceName)
  if (all[0]?.namespace === '')
    throw new CarillonError('NOT_FOUND', `${status.node}: ${missing('key', what, names)}`, { key: what })
  const why =
    address === undefined
      ? `${status.node}: ${unknownService(what, names)}`
      : `${status.node} knows no Service with the address ${address}`
  throw new CarillonError('NOT_FOUND', why, { what })
}

/** The owner, since when it has held the addresses, and the standby node. */
const ownerOf = ({ owner, since, succession }: Pick<ServiceStatus, 'owner' | 'since' | 'succession'>) => ({
  owner,
  since,
  next: succession.find(node => node !== owner) ?? null,
})

/** `carillon where`: 0 if a node announces it, 1 otherwise. */
export async function where(what: string, options: QueryOptions, terminal: Printer): Promise<number> {
  const { status, services } = await findServices(what, options.getStatus)
  const { faults = [] } = status
  if (options.json) {
    const found = services.map(service => ({
      service: serviceName(service),
      state: service.state,
      addresses: service.addresses,
      ...ownerOf(service),
      ...(service.placements && {
        placements: service.placements.map(item => ({ addresses: item.addresses, ...ownerOf(item) })),
      }),
      announcements: service.announcements,
      verdicts: service.verdicts,
      reason: service.reason,
    }))
    terminal.json({ services: found, faults })
  } else {
    const address = canonicalAddress(what)
    for (const line of verdictLines(services, status, terminal)) terminal.print(line)
    for (const line of faultLines(status, terminal)) terminal.print(line)
    for (const service of services) {
      const held = service.addresses.join(', ') || 'no address'
      const subject =
        displayName(service) === service.addresses[0] ? held : `${serviceName(service)} (${held})`
      for (const { prefix, nodes, peers } of groupRoutes(service.announcements))
        terminal.print(
          `${subject}: ${abbreviate(nodes)} ${nodes.length === 1 ? 'announces' : 'announce'} ${prefix} by BGP to ${abbreviate(peers)}`,
        )
      for (const part of byOwner(service))
        if (address === undefined || part.addresses.includes(address))
          for (const line of placeLine(part, status)) terminal.print(line)
    }
    for (const verdict of verdictsIn(services))
      if (verdict.state === 'noStandby')
        terminal.print(`${verdict.address} has ${verdictName(verdict.state)}: ${verdict.lastNode?.why}`)
  }
  return services.some(item => item.announcements.length > 0) ? 0 : 1
}

/** Describes which node holds the addresses on layer 2. Yields nothing if they are only announced by BGP. */
function* placeLine(part: ServiceStatus, { faults, now }: SpeakerStatus): Iterable<string> {
  const { addresses, owner, since, announcements, reason } = part
  const service = displayName(part)
  const held =
    displayName(part) === addresses[0]
      ? addresses.join(', ')
      : `${service} (${addresses.join(', ') || 'no address'})`
  const other = leftTo(part, faults)
  if (owner === null) {
    if (announcements.some(({ protocol }) => protocol === 'bgp')) return
    const why = reason ? `: ${reason.message}` : ''
    yield `${held} is not announced${why}; "carillon explain ${service}" shows why`
  } else if (!announcements.some(({ protocol }) => protocol === 'layer2'))
    yield `${held} should be at ${owner}, which does not announce it; "carillon explain ${service}" shows why`
  else if (other !== undefined) yield `${held} is at ${other}; ${owner} is isolated and does not take it over`
  else {
    const time = since === null ? '' : ` for ${ago(since, now)}`
    yield `${held} is at ${owner}${time}; standby: ${ownerOf(part).next ?? 'none'}`
  }
}
