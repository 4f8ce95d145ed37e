import type { AddressRange, Snapshot } from '@carillon/model'
import { numberToAddress, parseSourceRange } from '@carillon/model/unstable'
import { type Family, familyOf, formatAddress } from '@carillon/runtime'
import { portsOf, type ServedAddress, servicesByKey } from '../targets.ts'

/** The clients that a Service allows on one address. */
export interface SourceRangeLimit {
  readonly address: string
  /** Each as `tcp . 80`. */
  readonly ports: readonly string[]
  /** Disjoint ranges such as `10.0.0.0-10.255.255.255`. Empty: all clients are denied. */
  readonly clients: readonly string[]
}

/** Whether a range is `0.0.0.0/0` or `::/0`. */
const allowsAll = ({ family, first, last }: AddressRange): boolean =>
  last - first === (1n << (family === 4 ? 32n : 128n)) - 1n

/** Merges overlapping ranges, which nftables rejects. */
function mergeRanges(ranges: readonly AddressRange[]): readonly AddressRange[] {
  const joined: AddressRange[] = []
  for (const range of ranges.toSorted((a, b) => (a.first < b.first ? -1 : 1))) {
    const before = joined.at(-1)
    if (!before || before.last < range.first) joined.push(range)
    else if (before.last < range.last) joined[joined.length - 1] = { ...before, last: range.last }
  }
  return joined
}

/**
 * What applies to an IP family if all ranges of a Service are of the other family. Hosts `deny` its clients, because the
 * ranges are an allowlist. Kubernetes nodes `allow` them, as kube-proxy does.
 */
export type UnlistedFamily = 'allow' | 'deny'

/** The allowed client ranges of a family. Undefined if all clients are allowed. */
function clientsOf(
  texts: readonly string[],
  family: Family,
  unlisted: UnlistedFamily,
): readonly string[] | undefined {
  // An invalid range matches no client, but still restricts its family.
  const listed = texts.filter(text => (parseSourceRange(text)?.family ?? familyOf(text)) === family)
  if ((unlisted === 'allow' ? listed : texts).length === 0) return undefined
  const ranges = listed.flatMap(text => parseSourceRange(text) ?? [])
  if (ranges.some(allowsAll)) return undefined
  return mergeRanges(ranges).map(range =>
    [range.first, range.last].map(end => formatAddress(numberToAddress(end, family))).join('-'),
  )
}

/** The `loadBalancerSourceRanges` of the Services, per address. */
export function limitsOf(
  snapshot: Snapshot,
  addresses: readonly ServedAddress[],
  unlisted: UnlistedFamily = 'deny',
): readonly SourceRangeLimit[] {
  if (!hasSourceRanges(snapshot)) return []
  const services = servicesByKey(snapshot)
  return addresses.flatMap(({ address, services: keys }) =>
    keys.flatMap(key => {
      const service = services.get(key)
      const clients = clientsOf(service?.spec.loadBalancerSourceRanges ?? [], familyOf(address), unlisted)
      if (!service || !clients) return []
      return {
        address,
        ports: portsOf(service).map(port => `${port.protocol.toLowerCase()} . ${port.port}`),
        clients,
      }
    }),
  )
}

export const hasSourceRanges = ({ services }: Snapshot): boolean =>
  services.some(({ spec }) => spec.loadBalancerSourceRanges?.length)
