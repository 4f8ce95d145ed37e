import type { AddressRange, Plan } from '@carillon/model'
import { compareRanges, segmentsOf } from '@carillon/model/unstable'
import { lowerBound } from '@carillon/runtime/unstable'
import { rangeOf } from '../../inputs/eligibility/health-ranges.ts'

const maxListed = 3

type Vip = AddressRange & { readonly address: string }

/** A node can publish hundreds of ranges, so none of them may cost a visit of all VIPs. */
const sorted = new WeakMap<Plan['addresses'], readonly Vip[]>()

function sortedVips(addresses: Plan['addresses']): readonly Vip[] {
  const vipOf = (address: string): Vip => ({ ...rangeOf(address), address })
  const vips = sorted.get(addresses) ?? Array.from(addresses.keys(), vipOf).sort(compareRanges)
  sorted.set(addresses, vips)
  return vips
}

/** The lowest VIPs in a range, up to `limit`. */
function vipsIn(range: AddressRange, addresses: Plan['addresses'], limit: number): string[] {
  const vips = sortedVips(addresses)
  const start = { ...range, last: range.first }
  const from = lowerBound(vips.length, i => compareRanges(vips[i] as Vip, start) < 0)
  return vips
    .slice(from, from + limit)
    .filter(({ family, first }) => family === range.family && first <= range.last)
    .map(({ address }) => address)
}

/** Formats a subnet, or a range (`a-b`) of gossip. Such a range spans unassigned addresses, so its VIPs are listed instead. */
export function formatRange(range: string, plan?: Partial<Pick<Plan, 'addresses'>>): string {
  const [first = '', last = first] = range.split('-')
  if (first === last) return first
  if (range === '0.0.0.0-255.255.255.255') return 'all IPv4 VIPs'
  if (first === '::' && /^(ffff:?){8}$/.test(last)) return 'all IPv6 VIPs'
  const [segment] = segmentsOf([range])
  if (!segment || !plan?.addresses) return range

  const vips = vipsIn(segment, plan.addresses, maxListed + 1)
  if (vips.length > maxListed) return `the VIPs from ${first} to ${last}`
  return vips.sort().join(', ') || range
}
