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
  const { unserved: unhealthy, lost: deprioritized, strict, ...others } = conditions
  if (!unhealthy || [...unhealthy.keys()].join('').length <= maxTextLength) return { compacted: conditions }
  const isKept = (range: string): boolean => !deprioritized?.has(range)
  const all = segmentsOf([...unhealthy.keys()].filter(range => !isKept(range)))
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
  const itemOf = ([range, why]: readonly [string, string]): object => {
    // Version 0.2.0 skips an item that is not an array, and so agrees that this range is not in `lost`.
    if (isKept(range)) return { kept: range, why }
    return strict?.has(range) ? [range, why, 'strict'] : [range, why]
  }
  const items = [...otherRanges.map(range => [range]), ...[...unhealthy].map(itemOf)].map(item =>
    JSON.stringify(item),
  )
  return {
    compacted: { ...others, lost: new Set([...otherRanges, ...short.keys()]), unserved: short },
    details: { digest: digestOfItems(items), items },
  }
}

/** A range of `details`. It has a reason if it is unhealthy. */
interface Item {
  readonly range: string
  readonly why: string | undefined
  readonly isLost: boolean
  readonly isStrict: boolean
}

/** Returns undefined for an unknown format. */
function readItem(text: string): Item | undefined {
  try {
    const item = JSON.parse(text)
    const isLost = Array.isArray(item)
    const [range, why, mark] = isLost ? item : [item.kept, item.why]
    if (typeof range !== 'string') return undefined
    return { range, why: typeof why === 'string' ? why : undefined, isLost, isStrict: mark === 'strict' }
  } catch {
    return undefined
  }
}

/** Reverses `compactRanges` with the `details` fetched from the peer. */
export function expandRanges(conditions: NodeConditions, { items }: ElectionConfig): NodeConditions {
  const all = items.map(readItem).filter(item => item !== undefined)
  const strict = all.filter(({ isStrict }) => isStrict).map(({ range }) => range)
  const unserved = new Map<string, string>()
  for (const { range, why } of all) if (why !== undefined) unserved.set(range, why)
  return {
    ...conditions,
    lost: new Set(all.filter(({ isLost }) => isLost).map(({ range }) => range)),
    unserved,
    ...(strict.length > 0 && { strict: new Set(strict) }),
  }
}
