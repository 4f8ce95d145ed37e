// The wire format of `NodeMetadata.packed`: a sequence of Exp-Golomb numbers, in base64.
//
// For IPv4 and then for IPv6, it has the number of ranges, and for each range its distance from the previous one, its size less one,
// and the index of its effect. A small number takes few bits, so a range among the VIPs of one subnet takes about one character.
import type { Family } from '@carillon/runtime'
import type { HealthEffect, HealthRange } from '../../inputs/eligibility/health-ranges.ts'

const effects: readonly HealthEffect[] = ['failing', 'strict', 'kept']
const families: readonly Family[] = [4, 6]
const addressCounts: Readonly<Record<Family, bigint>> = { 4: 1n << 32n, 6: 1n << 128n }

/** Each number is written as its successor in binary, after one zero for each digit but the first. */
function writeNumbers(numbers: readonly bigint[]): string {
  let bits = ''
  for (const number of numbers) {
    const digits = (number + 1n).toString(2)
    bits += digits.padStart(2 * digits.length - 1, '0')
  }

  const bytes = (bits.match(/.{1,8}/g) ?? []).map(byte => Number.parseInt(byte.padEnd(8, '0'), 2))
  return Buffer.from(bytes).toString('base64url')
}

function readNumbers(text: string): bigint[] {
  const bits = Array.from(Buffer.from(text, 'base64url'), byte => byte.toString(2).padStart(8, '0')).join('')
  const numbers: bigint[] = []
  let position = 0
  while (bits.includes('1', position)) {
    const start = bits.indexOf('1', position)
    const end = start + (start - position) + 1
    if (end > bits.length) break
    numbers.push(BigInt(`0b${bits.slice(start, end)}`) - 1n)
    position = end
  }
  return numbers
}

export function packRanges(ranges: readonly HealthRange[]): string {
  const numbers: bigint[] = []
  for (const family of families) {
    const own = ranges.filter(range => range.family === family)
    numbers.push(BigInt(own.length))

    let next = 0n
    for (const { first, last, effect } of own) {
      numbers.push(first - next, last - first, BigInt(effects.indexOf(effect)))
      next = last + 1n
    }
  }
  return writeNumbers(numbers)
}

/** Reverses `packRanges`, with empty reasons. Returns undefined for a malformed text. */
export function unpackRanges(text: string): readonly HealthRange[] | undefined {
  const numbers = readNumbers(text)
  const ranges: HealthRange[] = []
  for (const family of families) {
    const count = numbers.shift()
    if (count === undefined) return undefined

    let next = 0n
    for (let i = 0; i < count; i++) {
      const [distance = 0n, extent = 0n, index] = numbers.splice(0, 3)
      const effect = effects[Number(index)]
      const first = next + distance
      const last = first + extent
      if (effect === undefined || last >= addressCounts[family]) return undefined
      ranges.push({ family, first, last, effect, why: '' })
      next = last + 1n
    }
  }
  return ranges
}
