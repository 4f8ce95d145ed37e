import type { AddressRange, NodeConditions } from '@carillon/model'
import { addressToNumber, compareRanges, numberToAddress, segmentsOf } from '@carillon/model/unstable'
import { familyOf, formatAddress, parseAddress } from '@carillon/runtime'

/**
 * What a failing health check means for the election:
 *
 * - `failing`: the node ranks below the healthy nodes.
 * - `strict`: the node is ineligible.
 * - `kept`: the node is the last healthy owner, and ranks above the other failing nodes.
 */
export type HealthEffect = 'failing' | 'strict' | 'kept'

export interface HealthFailure {
  readonly effect: HealthEffect
  /** The result of the check. Empty if unknown. */
  readonly why: string
}

/** Addresses whose health check fails on a node. Lists of these ranges are sorted, and do not overlap. */
export interface HealthRange extends AddressRange, HealthFailure {}

export const rangeText = ({ family, first, last }: AddressRange): string =>
  [first, last].map(value => formatAddress(numberToAddress(value, family))).join('-')

/** The range of one address. */
export function rangeOf(address: string): AddressRange {
  const value = addressToNumber(parseAddress(address))
  return { family: familyOf(address), first: value, last: value }
}

/** Joins the neighbouring ranges of a family for which `mayJoin` is true. A joined range has the effect and the reason of its first part. */
export function joinHealthRanges(
  ranges: readonly HealthRange[],
  mayJoin: (left: HealthRange, right: HealthRange) => boolean,
): readonly HealthRange[] {
  const joined: HealthRange[] = []
  for (const right of ranges) {
    const left = joined.at(-1)
    if (left?.family === right.family && mayJoin(left, right))
      joined[joined.length - 1] = { ...left, last: right.last }
    else joined.push(right)
  }
  return joined
}

/** The ranges that contain these addresses and no others. */
export function exactRanges(byAddress: ReadonlyMap<string, HealthFailure>): readonly HealthRange[] {
  const singles = Array.from(byAddress, ([address, failure]) => ({ ...rangeOf(address), ...failure }))
  return joinHealthRanges(
    singles.sort(compareRanges),
    (left, right) => left.effect === right.effect && left.last + 1n === right.first,
  )
}

/**
 * The parts of a range that other ranges do not cover, as text.
 *
 * @param others sorted, and without overlaps
 */
export function partsOutside(text: string, others: readonly AddressRange[]): readonly string[] {
  const [range] = segmentsOf([text])
  if (!range) return [text]
  const { family, last } = range
  const parts: string[] = []
  let { first } = range
  for (const other of others) {
    if (other.family !== family || other.last < first || other.first > last) continue
    if (first < other.first) parts.push(rangeText({ family, first, last: other.first - 1n }))
    first = other.last + 1n
  }
  if (first <= last) parts.push(rangeText({ family, first, last }))
  return parts
}

const lastAddresses = { 4: 2n ** 32n - 1n, 6: 2n ** 128n - 1n } as const

/** Adds all other addresses to these ranges, as failing. */
export function withAllAddresses(ranges: readonly HealthRange[], why: string): readonly HealthRange[] {
  const all: HealthRange[] = []
  for (const family of [4, 6] as const) {
    let first = 0n
    for (const range of ranges.filter(each => each.family === family && each.effect !== 'failing')) {
      all.push({ family, first, last: range.first - 1n, effect: 'failing', why }, range)
      first = range.last + 1n
    }
    all.push({ family, first, last: lastAddresses[family], effect: 'failing', why })
  }
  return all.filter(({ first, last }) => first <= last)
}

export function healthRangesOf({ unserved, lost, strict }: NodeConditions): readonly HealthRange[] {
  const effectOf = (text: string): HealthEffect => {
    if (strict?.has(text)) return 'strict'
    return lost?.has(text) ? 'failing' : 'kept'
  }
  return segmentsOf(unserved?.keys() ?? [])
    .map(({ text, ...range }) => ({ ...range, effect: effectOf(text), why: unserved?.get(text) ?? '' }))
    .sort(compareRanges)
}

type HealthField = 'lost' | 'unserved' | 'strict'

/** Replaces the failing addresses of a node. The other causes in `lost` stay. */
export function withHealthRanges<Conditions extends NodeConditions>(
  conditions: Conditions,
  ranges: readonly HealthRange[],
): Omit<Conditions, HealthField> & Pick<NodeConditions, HealthField> {
  const { lost: oldLost = [], unserved: oldUnserved, strict: _, ...others } = conditions
  const lost = new Set([...oldLost].filter(text => !oldUnserved?.has(text)))
  const unserved = new Map<string, string>()
  const strict = new Set<string>()

  for (const range of ranges) {
    const text = rangeText(range)
    unserved.set(text, range.why)
    if (range.effect !== 'kept') lost.add(text)
    if (range.effect === 'strict') strict.add(text)
  }

  return {
    ...others,
    ...(lost.size > 0 && { lost }),
    ...(unserved.size > 0 && { unserved }),
    ...(strict.size > 0 && { strict }),
  }
}

/**
 * Joins the failing ranges between which there is no VIP. That is shorter for people, but it is true only for this
 * set of VIPs: an address that is added later would inherit the health of its neighbours.
 */
export function spanUnassigned(conditions: NodeConditions, vips: () => Iterable<string>): NodeConditions {
  if (!conditions.unserved || conditions.unserved.size < 2) return conditions

  // The ranges are visited in order, so one pass over the sorted VIPs serves all of them.
  const remaining = Array.from(vips(), rangeOf).sort(compareRanges).values()
  let nextVip = remaining.next().value
  const hasVipBetween = (left: HealthRange, right: HealthRange): boolean => {
    const leftEnd = { ...left, first: left.last }
    while (nextVip && compareRanges(nextVip, leftEnd) <= 0) nextVip = remaining.next().value
    return nextVip !== undefined && compareRanges(nextVip, right) < 0
  }

  const ranges = joinHealthRanges(
    healthRangesOf(conditions),
    (left, right) => left.effect === right.effect && !hasVipBetween(left, right),
  )
  return withHealthRanges(conditions, ranges)
}
