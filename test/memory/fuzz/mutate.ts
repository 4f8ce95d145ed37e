import { Buffer } from 'node:buffer'
import { jsonOf } from './parser.ts'

type Random = () => number

const interestingBytes = [0, 1, 2, 0x7f, 0x80, 0xfe, 0xff, 0x20, 0x0a, 0x22, 0x5b, 0x7b]

/** Maximum input size, in bytes. */
const maxBytes = 8192

/** Returns a corpus input with a few random mutations, sometimes spliced with another input. */
export function mutate(random: Random, corpus: readonly Uint8Array[], words: readonly string[]): Uint8Array {
  const below = (n: number): number => Math.floor(random() * n)
  const any = (): Uint8Array => corpus[below(corpus.length)] ?? new Uint8Array(0)
  let bytes = any()
  const json = jsonOf(bytes)
  if (json !== undefined && below(2) === 0) return replaceValue(json, below).subarray(0, maxBytes)
  for (let changes = 1 + below(6); changes > 0; changes--) bytes = change(bytes, below, any, words)
  return bytes.length > maxBytes ? bytes.subarray(0, maxBytes) : bytes
}

/** The last one cannot be converted to a string or a number. */
const oddValues: readonly unknown[] = [
  null,
  undefined,
  true,
  -1,
  0.5,
  1e300,
  '',
  '__proto__',
  [],
  [null],
  {},
  { toString: 0 },
]

/** Replaces one value of a JSON document with a value of another type. Byte changes rarely leave JSON valid. */
function replaceValue(json: unknown, below: (n: number) => number): Uint8Array {
  let count = 0
  JSON.stringify(json, (_, value: unknown) => {
    count++
    return value
  })
  let skip = below(count)
  const text = JSON.stringify(json, (_, value: unknown) =>
    skip-- === 0 ? oddValues[below(oddValues.length)] : value,
  )
  return new TextEncoder().encode(text)
}

function change(
  bytes: Uint8Array,
  below: (n: number) => number,
  any: () => Uint8Array,
  words: readonly string[],
): Uint8Array {
  const at = below(bytes.length + 1)
  const to = Math.min(bytes.length, at + 1 + below(16))
  const join = (...parts: readonly Uint8Array[]): Uint8Array => new Uint8Array(Buffer.concat(parts))
  const [before, after] = [bytes.subarray(0, at), bytes.subarray(at)]
  const set = (value: (old: number) => number): Uint8Array => {
    const copy = bytes.slice()
    if (at < copy.length) copy[at] = value(copy[at] as number)
    return copy
  }
  const word = (): Uint8Array => Buffer.from(words[below(words.length)] ?? '0')
  switch (below(10)) {
    case 0:
      return set(old => old ^ (1 << below(8)))
    case 1:
      return set(() => interestingBytes[below(interestingBytes.length)] ?? 0)
    case 2:
      return set(old => old + below(7) - 3)
    case 3:
      return join(before, bytes.subarray(to))
    case 4:
      return join(
        before,
        Uint8Array.from({ length: 1 + below(8) }, () => below(256)),
        after,
      )
    case 5:
      return join(bytes.subarray(0, to), after)
    case 6: {
      const other = any()
      return join(before, other.subarray(below(other.length + 1)))
    }
    case 7:
      return before
    case 8:
      return join(before, word(), bytes.subarray(to))
    default:
      return join(before, word(), after)
  }
}
