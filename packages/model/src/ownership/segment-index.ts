import { familyOf, tryParseAddress } from '@carillon/runtime'
import type { AddressRange } from '../config/config.ts'
import { addressToNumber } from '../resources/ranges.ts'
import { compareRanges, type Segment, segmentsOf } from './segments.ts'

/** Finds the prefixes and ranges that contain an address. A node can publish thousands, so a search must not visit all of them. */
export class SegmentIndex {
  /** Each layer is sorted, and its segments do not overlap. */
  readonly #layers: Segment[][] = []

  constructor(texts: Iterable<string> = []) {
    for (const segment of segmentsOf(texts).toSorted(compareRanges)) {
      const layer = this.#layers.find(segments => !reaches(segments.at(-1), segment))
      if (layer) layer.push(segment)
      else this.#layers.push([segment])
    }
  }

  /** The texts of the segments that contain an address. */
  containing(address: string): readonly string[] {
    const texts: string[] = []
    if (this.#layers.length === 0) return texts

    // The bounds of a peer's range may be malformed.
    const bytes = tryParseAddress(address)
    if (!bytes) return texts

    const value = addressToNumber(bytes)
    const point = { family: familyOf(address), first: value, last: value }
    for (const layer of this.#layers) {
      const segment = lastStartingBy(layer, point)
      if (segment && reaches(segment, point)) texts.push(segment.text)
    }
    return texts
  }

  has(address: string): boolean {
    return this.containing(address).length > 0
  }
}

/** Whether a range that starts no later than `later` extends into it. */
const reaches = (earlier: AddressRange | undefined, later: AddressRange): boolean =>
  earlier?.family === later.family && earlier.last >= later.first

function lastStartingBy(sorted: readonly Segment[], point: AddressRange): Segment | undefined {
  let low = 0
  let high = sorted.length
  while (low < high) {
    const middle = (low + high) >> 1
    if (compareRanges(sorted[middle] as Segment, point) <= 0) low = middle + 1
    else high = middle
  }
  return sorted[low - 1]
}
