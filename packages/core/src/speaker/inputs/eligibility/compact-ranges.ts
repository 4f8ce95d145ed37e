import { type AddressRange, type NodeConditions, numberToAddress } from '@carillon/model'
import { segmentsOf } from '@carillon/model/unstable'
import { formatAddress } from '@carillon/runtime'
import type { ElectionConfig } from '../../election/election-config.ts'
import { digestOfItems } from '../../election/item-sum.ts'

/** Budget for unhealthy ranges in a member's gossip metadata, in characters. */
const maxTextLength = 240

interface UnhealthyRange extends AddressRange {
  readonly why: string
}

const textOf = ({ family, first, last }: AddressRange): string =>
  [first, last].map(value => formatAddress(numberToAddress(value, family))).join('-')

/** Merges sorted ranges that are separated by at most `gap` addresses. */
function mergeRanges(ranges: readonly UnhealthyRange[], gap: bigint): readonly UnhealthyRange[] {
  const found: UnhealthyRange[] = []
  for (const range of ranges) {
    const before = found.at(-1)
    if (before?.family === range.family && range.first - before.last - 1n <= gap)
      found[found.length - 1] = { ...before, last: range.last }
    else found.push(range)
  }
  return found
}

/**
 * Compacts the unhealthy ranges (`unserved`) of a node so that they fit into its gossip metadata.
 *
 * Neighbouring ranges are merged across ever larger gaps, so the result may cover healthy addresses too. A
 * peer that does not fetch the exact ranges then moves these healthy addresses away as well, which is safer
 * than sending clients to an address that fails its health check.
 *
 * @returns the compacted conditions and, if they are inexact, the exact ranges as `details` for peers to
 * fetch
 */
export function compactRanges(conditions: NodeConditions): {
  readonly compacted: NodeConditions
  readonly details?: ElectionConfig
} {
  const { unserved: unhealthy, lost: deprioritized } = conditions
  if (!unhealthy || [...unhealthy.keys()].join('').length <= maxTextLength) return { compacted: conditions }
  const all = segmentsOf(unhealthy.keys())
    .map(
      ({ text, family, first, last }): UnhealthyRange => ({
        family,
        first,
        last,
        why: unhealthy.get(text) ?? '',
      }),
    )
    .sort((a, b) => a.family - b.family || (a.first < b.first ? -1 : 1))
  let ranges = all
  for (let gap = 1n; ranges.map(textOf).join('').length > maxTextLength; gap = 2n * gap + 1n)
    ranges = [...mergeRanges(ranges, gap)]
  const short = new Map(ranges.map(range => [textOf(range), range.why]))
  const otherRanges = [...(deprioritized ?? [])].filter(range => !unhealthy.has(range))
  const items = [...otherRanges.map(range => [range]), ...unhealthy].map(item => JSON.stringify(item))
  return {
    compacted: { ...conditions, lost: new Set([...otherRanges, ...short.keys()]), unserved: short },
    details: { digest: digestOfItems(items), items },
  }
}

/** Parses one item of `details`: a range, with a reason if the range is unhealthy. Unknown formats are skipped. */
function readItem(text: string): readonly (readonly [range: string, why: string | undefined])[] {
  try {
    const [range, why] = JSON.parse(text)
    return typeof range === 'string' ? [[range, typeof why === 'string' ? why : undefined]] : []
  } catch {
    return []
  }
}

/** Reverses `compactRanges` with the `details` fetched from the peer. */
export function expandRanges(conditions: NodeConditions, { items }: ElectionConfig): NodeConditions {
  const all = items.flatMap(readItem)
  return {
    ...conditions,
    lost: new Set(all.map(([range]) => range)),
    unserved: new Map(all.flatMap(([range, why]) => (why === undefined ? [] : [[range, why]]))),
  }
}
