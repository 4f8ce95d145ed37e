/** An inclusive range of unsigned 32-bit numbers. */
export interface Range {
  readonly first: number
  readonly last: number
}

/** The fewest ranges that hold exactly these numbers, in ascending order. */
export function toRanges(values: readonly number[]): Range[] {
  const ranges: { first: number; last: number }[] = []
  let open: { first: number; last: number } | undefined
  for (const value of new Uint32Array(values).sort()) {
    if (open && value <= open.last + 1) {
      open.last = value
      continue
    }
    open = { first: value, last: value }
    ranges.push(open)
  }
  return ranges
}

/** Reduces ascending `ranges` to at most `limit` by merging across the smallest gaps. */
export function mergeNearest(ranges: readonly Range[], limit: number): readonly Range[] {
  if (ranges.length <= limit) return ranges
  // Each key holds the width of a gap and its index, so that a native sort puts the widest first, and of equal gaps the lowest.
  const keys = new Float64Array(ranges.length - 1)
  for (let at = 1; at < ranges.length; at++) {
    const width = (ranges[at] as Range).first - (ranges[at - 1] as Range).last
    keys[at - 1] = (2 ** 32 - width) * ranges.length + at
  }
  const splits = keys.sort().subarray(0, limit - 1)
  const starts = [0, ...splits.map(key => key % ranges.length).sort()]
  return starts.map((start, i) => ({
    first: (ranges[start] as Range).first,
    last: (ranges[(starts[i + 1] ?? ranges.length) - 1] as Range).last,
  }))
}
