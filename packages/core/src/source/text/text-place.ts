import { lowerBound } from '@carillon/runtime/unstable'

/** A location in a text. Lines and columns start at 1. */
export interface TextPlace {
  readonly line: number
  readonly column: number
}

/** Converts an offset to a line and column. */
export function placeAt(text: string, offset: number): TextPlace {
  let [line, start] = [1, 0]
  for (let at = text.indexOf('\n'); at >= 0 && at < offset; at = text.indexOf('\n', at + 1)) {
    line++
    start = at + 1
  }
  return { line, column: offset - start + 1 }
}

/** Like `placeAt`, for many offsets in one text: each call takes logarithmic time. */
export function placesIn(text: string): (offset: number) => TextPlace {
  const starts = [0]
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) starts.push(at + 1)
  return offset => {
    const startsUpToOffset = lowerBound(starts.length, i => (starts[i] as number) <= offset)
    const line = Math.max(1, startsUpToOffset)
    return { line, column: offset - (starts[line - 1] as number) + 1 }
  }
}
