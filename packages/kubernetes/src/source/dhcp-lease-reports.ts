import type { ReportedLease, Service } from '@carillon/model'
import { addressCountOf, sharingKeyOf } from '@carillon/model/unstable'
import { canonicalAddress, type Family } from '@carillon/runtime'
import { digest } from '../writers/labels.ts'

/** The ConfigurationState condition in which a speaker reports its DHCP leases for Services. */
export const dhcpLeasesCondition = 'carillon.io/LeasedAddresses'

/** Addresses leased for Services, by the name of the lease. */
export type Leases = ReadonlyMap<string, ReportedLease>

/**
 * The names of a Service's DHCP leases, one per IP of the family. They derive from the Service's name, or
 * from its sharing key if the IP is shared.
 */
export function leaseNames(service: Service, family: Family): readonly string[] {
  const key = sharingKeyOf(service)
  const { namespace, name } = service.metadata
  const first = `${key === '' ? `${namespace}/${name}` : `shared-${digest(key)}`}${family === 6 ? '+ipv6' : ''}`
  const { count } = addressCountOf(service)
  return Array.from({ length: count }, (_, i) => (i === 0 ? first : `${first}+${i + 1}`))
}

/** `default/web=10.0.0.50 2026-01-01T12:00:00.000Z/2026-01-02T12:00:00.000Z 10.0.0.1`, or `none` and a time. */
export const leaseText = ({ name, from, leased }: Omit<ReportedLease, 'node'>): string =>
  leased
    ? `${name}=${leased.address} ${from.toISOString()}/${leased.until.toISOString()} ${leased.server}`
    : `${name}=none ${from.toISOString()}`

/** Parses comma-separated results of `leaseText`, skipping invalid entries. */
export const readLeases = (node: string, text: string): readonly ReportedLease[] =>
  text.split(', ').flatMap((entry): readonly ReportedLease[] => {
    const [, name = '', address = '', start = '', end = '', server = ''] =
      /^(\S+?)=(\S+) ([^\s/]+)(?:\/(\S+) (\S+))?$/.exec(entry) ?? []
    const [from, until] = [new Date(start), new Date(end)]
    if (Number.isNaN(from.getTime())) return []
    if (address === 'none') return [{ node, name, from }]
    const known = canonicalAddress(address)
    if (known === undefined || Number.isNaN(until.getTime())) return []
    return [{ node, name, from, leased: { address: known, until, server } }]
  })

/**
 * The current lease for each name: the most recently obtained lease, until a report made after its expiry
 * says that there is none. Reports can conflict, because the last report of a failed node remains for a
 * while.
 */
export function currentLeases(reports: readonly ReportedLease[]): Leases {
  const last = new Map<string, ReportedLease>()
  const emptyReports = new Map<string, ReportedLease>()
  for (const report of reports) {
    const table = report.leased ? last : emptyReports
    const known = table.get(report.name)
    if (!known || report.from > known.from) table.set(report.name, report)
  }
  for (const [name, report] of emptyReports) {
    const { leased } = last.get(name) ?? {}
    if (!leased || report.from >= leased.until) last.set(name, report)
  }
  return last
}
