import type { AddressRange, IPAddressPool, Service } from '@carillon/model'
import {
  addressToNumber,
  annotationOf,
  numberToAddress,
  parseAddressEntry,
  rangeOf,
} from '@carillon/model/unstable'
import { canonicalAddress, type Family, familyOf, formatAddress, parseAddress } from '@carillon/runtime'
import { hashOf } from '@carillon/runtime/unstable'

/** A lease that a Service needs. */
export interface DhcpLeaseRequest {
  /** One of the Services that share the address. */
  readonly service: Service
  readonly pool: IPAddressPool
  readonly family: Family
  /** Zero-based index among the Service's addresses of this family. */
  readonly place: number
}

/** The pool's ranges of one family. Invalid entries are skipped. */
const rangesOf = ({ spec }: IPAddressPool, family: Family): readonly AddressRange[] =>
  spec.addresses.flatMap(text => {
    try {
      const range = rangeOf(parseAddressEntry(text))
      return range.family === family ? range : []
    } catch {
      return []
    }
  })

/** Whether a pool contains an address. */
export function isInPool(address: string, pool: IPAddressPool): boolean {
  const value = addressToNumber(parseAddress(address))
  return rangesOf(pool, familyOf(address)).some(({ first, last }) => first <= value && value <= last)
}

/**
 * The address to request from the DHCP server: the Service's requested or current address, or else a free
 * address derived from a hash of the lease name. The result is stable and avoids other Services' addresses
 * even if the server has lost its lease database.
 */
export function wantedAddress(
  name: string,
  { service, pool, family, place }: DhcpLeaseRequest,
  taken: ReadonlySet<string>,
): string | undefined {
  const { metadata, spec, status } = service
  const requested = annotationOf(metadata.annotations, 'loadBalancerIPs') ?? spec.loadBalancerIP ?? ''
  const known = [...requested.split(','), ...status.loadBalancer.ingress.map(({ ip }) => ip)]
    .flatMap(text => canonicalAddress(text.trim()) ?? [])
    .filter(address => familyOf(address) === family)
  const own = [...new Set(known)][place]
  if (own !== undefined) return own
  const ranges = rangesOf(pool, family)
  const size = ranges.reduce((sum, { first, last }) => sum + last - first + 1n, 0n)
  // Among `taken.size + 1` candidates, at least one is free.
  for (let i = 0; i <= taken.size && i < size; i++) {
    let left = (BigInt(hashOf(name) >>> 0) + BigInt(i)) % size
    for (const { first, last } of ranges) {
      const address = first + left <= last && formatAddress(numberToAddress(first + left, family))
      if (address !== false && !taken.has(address)) return address
      if (address !== false) break
      left -= last - first + 1n
    }
  }
  return undefined
}
