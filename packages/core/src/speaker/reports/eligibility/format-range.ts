import { type Plan, rangesHave } from '@carillon/model'
import { segmentsOf } from '@carillon/model/unstable'

const maxListed = 3

/** Formats a subnet, or a range (`a-b`) of gossip. Such a range spans unassigned addresses, so its VIPs are listed instead. */
export function formatRange(range: string, plan?: Partial<Pick<Plan, 'addresses'>>): string {
  const [first = '', last = first] = range.split('-')
  if (first === last) return first
  if (range === '0.0.0.0-255.255.255.255') return 'all IPv4 VIPs'
  if (first === '::' && /^(ffff:?){8}$/.test(last)) return 'all IPv6 VIPs'
  const ranges = segmentsOf([range])
  const vips: string[] = []
  for (const vip of plan?.addresses?.keys() ?? [])
    if (rangesHave(ranges, vip) && vips.push(vip) > maxListed) return `the VIPs from ${first} to ${last}`
  return vips.sort().join(', ') || range
}
