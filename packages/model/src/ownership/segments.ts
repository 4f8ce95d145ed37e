import { formatAddress } from '@carillon/runtime'
import type { AddressRange, Pool } from '../config/config.ts'
import { poolHasSomeOf } from '../config/pools/pool-addresses.ts'
import { joinRanges, numberToAddress, parseAddressEntry, rangeOf } from '../resources/ranges.ts'

/** A prefix or range with its text. */
export interface Segment extends AddressRange {
  readonly text: string
}

/** Orders ranges by family, and then by their first address. */
export const compareRanges = (a: AddressRange, b: AddressRange): number =>
  a.family - b.family || Number(a.first - b.first)

/** Parses prefixes and ranges, skipping invalid entries. */
export function segmentsOf(texts: Iterable<string>): readonly Segment[] {
  return [...texts].flatMap(text => {
    try {
      return [{ text, ...rangeOf(parseAddressEntry(text)) }]
    } catch {
      return []
    }
  })
}

/** Merges adjacent prefixes into ranges (`a-b`). The result is in numeric order. */
export function joinSegments(texts: readonly string[]): readonly string[] {
  const segments = segmentsOf(texts).toSorted(compareRanges)
  return joinRanges(segments).map(({ family, first, last }) => {
    const same = segments.find(
      segment => segment.family === family && segment.first === first && segment.last === last,
    )
    const ends = [first, last].map(value => formatAddress(numberToAddress(value, family)))
    return same?.text ?? ends.join('-')
  })
}

/** The prefixes that contain addresses of these pools. */
export function withAddressesOf(
  pools: readonly Pick<Pool, 'ranges' | 'prefixOf'>[],
  prefixes: Iterable<string>,
): readonly string[] {
  return segmentsOf(prefixes)
    .filter(segment => pools.some(pool => poolHasSomeOf(pool, segment)))
    .map(({ text }) => text)
}
