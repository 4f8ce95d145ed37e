import type { Node, ReportedLease, UsedAddresses } from '@carillon/model'
import { canonicalAddress, familyOf, formatAddress, maskAddress, tryParseAddress } from '@carillon/runtime'
import type { KubeObject } from '../client/object.ts'
import { dhcpLeasesCondition, readLeases } from './dhcp-lease-reports.ts'
import { ObjectList } from './object-list.ts'
import { prefixesCondition, type ReportedPrefixes, reportedPrefixes } from './reported-prefixes.ts'

/** The ConfigurationState condition in which a speaker reports the IPs in use on its node. */
export const usedAddressesCondition = 'carillon.io/UsedAddresses'

/**
 * The condition in which a speaker reports its node's default gateways. They are not among the used IPs, because
 * speakers do not announce a used IP that another load balancer assigned.
 */
export const defaultGatewaysCondition = 'carillon.io/DefaultGateways'

/** The relevant fields of a speaker's ConfigurationState. */
interface Report extends KubeObject {
  /** `192.0.2.1/24, fd00:1::1/64` */
  readonly addresses: string
  /** `192.0.2.254, fe80::1` */
  readonly gateways?: string
  /** `eth0 2001:db8:1::/64` */
  readonly prefixes?: string
  /** As `readLeases` reads them. */
  readonly leases?: string
}

interface Condition {
  readonly type: string
  readonly message: string
}

const prefix = 'speaker-'

function reportOf({ metadata, status }: KubeObject): Report | undefined {
  const { conditions = [] } = (status ?? {}) as { readonly conditions?: readonly Condition[] }
  const messageOf = (name: string): string | undefined =>
    conditions.find(({ type }) => type === name)?.message
  const [addresses, prefixes] = [messageOf(usedAddressesCondition), messageOf(prefixesCondition)]
  const leases = messageOf(dhcpLeasesCondition)
  const gateways = messageOf(defaultGatewaysCondition)
  const { name = '', namespace = '' } = metadata
  return addresses === undefined || !name.startsWith(prefix)
    ? undefined
    : {
        metadata: { name, namespace },
        addresses,
        ...(gateways !== undefined && { gateways }),
        ...(prefixes !== undefined && { prefixes }),
        ...(leases !== undefined && { leases }),
      }
}

const nodeOf = ({ metadata }: Report): string => metadata.name?.slice(prefix.length) ?? ''

/**
 * The reserved address of a subnet: the IPv4 broadcast address, or the IPv6 subnet-router anycast address
 * (RFC 4291, 2.6.1). Point-to-point links have none.
 */
function reservedAddress(
  address: Uint8Array,
  length: number,
): readonly [address: string, user: string] | undefined {
  if (length > 8 * address.length - 2) return undefined
  const first = maskAddress(address, length)
  if (familyOf(address) === 6)
    return [formatAddress(first), `all routers of ${formatAddress(first)}/${length}`]
  const last = first.map((byte, i) => byte | (0xff >> Math.min(8, Math.max(0, length - 8 * i))))
  return [
    formatAddress(last),
    `all hosts of ${formatAddress(first)}/${length}, whose broadcast address it is`,
  ]
}

/** The IPs that nodes use and the reserved addresses of their subnets, from the speakers' reports. */
export function usedOnNodes(reports: readonly Report[]): UsedAddresses {
  const used = new Map<string, string>()
  for (const report of reports)
    for (const text of report.addresses.split(', ')) {
      const [address = '', length = ''] = text.split('/')
      const bytes = tryParseAddress(address)
      if (!bytes) continue
      const reserved = reservedAddress(bytes, Number(length))
      if (reserved) used.set(...reserved)
      used.set(formatAddress(bytes), `node ${nodeOf(report)}, on one of its interfaces`)
    }
  return used
}

function gatewaysOfNodes(reports: readonly Report[]): UsedAddresses {
  const gateways = new Map<string, string>()
  for (const report of reports)
    for (const text of report.gateways?.split(', ') ?? []) {
      const address = canonicalAddress(text)
      if (address !== undefined) gateways.set(address, `the default gateway of node ${nodeOf(report)}`)
    }
  return gateways
}

/** Stores the speakers' reports, and derives the used IPs, default gateways, DHCP leases and prefixes of a snapshot. */
export class AddressReports extends ObjectList {
  #reports: readonly KubeObject[] | undefined
  #used: UsedAddresses = new Map()
  #gatewayReports: readonly KubeObject[] | undefined
  #gateways: UsedAddresses = new Map()
  #prefixes: ReportedPrefixes | undefined
  #dhcpLeaseReports: readonly KubeObject[] | undefined
  #leases: readonly ReportedLease[] = []

  constructor() {
    super(reportOf)
  }

  /** The same object while nothing has changed. */
  used(): UsedAddresses {
    const reports = this.items()
    if (reports !== this.#reports) this.#used = usedOnNodes(reports as readonly Report[])
    this.#reports = reports
    return this.#used
  }

  /** The default gateways of the nodes; the same object while nothing has changed. */
  gateways(): UsedAddresses {
    const reports = this.items() as readonly Report[]
    if (reports !== this.#gatewayReports) this.#gateways = gatewaysOfNodes(reports)
    this.#gatewayReports = reports
    return this.#gateways
  }

  /** The DHCP leases for Services; the same array while nothing has changed. */
  leases(): readonly ReportedLease[] {
    const reports = this.items() as readonly Report[]
    if (reports !== this.#dhcpLeaseReports) {
      const leases = reports.flatMap(report => readLeases(nodeOf(report), report.leases ?? ''))
      if (leases.length + this.#leases.length > 0) this.#leases = leases
    }
    this.#dhcpLeaseReports = reports
    return this.#leases
  }

  /** The IPv6 prefixes of interfaces; each field is the same object while it has not changed. */
  prefixes(nodes: readonly Node[]): ReportedPrefixes {
    const reports = this.items() as readonly Report[]
    const texts = new Map(
      reports.flatMap(report => (report.prefixes === undefined ? [] : [[nodeOf(report), report.prefixes]])),
    )
    this.#prefixes = reportedPrefixes(texts, nodes, this.#prefixes)
    return this.#prefixes
  }
}
