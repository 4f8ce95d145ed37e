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

  // A merged range starts after each of the widest gaps. The sort is stable, so of equal gaps the lowest stays.
  const gapBefore = (index: number): number =>
    (ranges[index] as Range).first - (ranges[index - 1] as Range).last
  const widestFirst = [...ranges.keys()].slice(1).sort((a, b) => gapBefore(b) - gapBefore(a))
  const starts = [0, ...widestFirst.slice(0, limit - 1)].sort((a, b) => a - b)

  return starts.map((start, i) => ({
    first: (ranges[start] as Range).first,
    last: (ranges[(starts[i + 1] ?? ranges.length) - 1] as Range).last,
  }))
}
