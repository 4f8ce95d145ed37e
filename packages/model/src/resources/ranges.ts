import {
  type AddressBytes,
  CarillonError,
  type Family,
  familyOf,
  formatAddress,
  tryParseAddress,
} from '@carillon/runtime'
import { invalidValue } from './value-kinds.ts'

/** Addresses from `first` to `last`, both included, of one family, as 4- or 16-byte big-endian numbers. */
export interface AddressRange {
  readonly family: Family
  readonly first: bigint
  readonly last: bigint
}

/** One entry of `spec.addresses`, as the minimal CIDRs that cover it, low to high. */
export interface AddressEntry {
  readonly text: string
  readonly cidrs: readonly Cidr[]
}

/** A block of addresses: those that share the first `prefixLength` bits with `first`. */
export interface Cidr {
  readonly family: Family
  readonly first: bigint
  readonly prefixLength: number
}

const powers = Array.from({ length: 129 }, (_, i) => 1n << BigInt(i))
const power = (exponent: number): bigint => powers[exponent] as bigint

const bitsOf = (family: Family): number => (family === 4 ? 32 : 128)

/** The address as a big-endian number. */
export function addressToNumber(bytes: AddressBytes): bigint {
  let value = 0n
  for (let i = 0; i < bytes.length; i += 4) {
    const word =
      (bytes[i] as number) * 0x1000000 +
      (((bytes[i + 1] as number) << 16) | ((bytes[i + 2] as number) << 8) | (bytes[i + 3] as number))
    value = (value << 32n) | BigInt(word)
  }
  return value
}

/** The inverse of `addressToNumber`: 4 bytes or 16. */
export function numberToAddress(value: bigint, family: Family): AddressBytes {
  const bytes = new Uint8Array(family === 4 ? 4 : 16)
  let left = value
  for (let i = bytes.length - 4; i >= 0; i -= 4) {
    const word = Number(left & 0xffffffffn)
    bytes[i] = word >>> 24
    bytes[i + 1] = word >>> 16
    bytes[i + 2] = word >>> 8
    bytes[i + 3] = word
    left >>= 32n
  }
  return bytes
}

/** The last address of a block. */
export function lastOfCidr({ family, first, prefixLength }: Cidr): bigint {
  return first + power(bitsOf(family) - prefixLength) - 1n
}

/** The fewest CIDRs that cover exactly this range, low to high. */
export function summarise({ family, first, last }: AddressRange): readonly Cidr[] {
  const bits = bitsOf(family)
  const cidrs: Cidr[] = []
  let at = first
  // Blocks grow up to the widest and shrink after it, and `at` is always aligned to the size of the previous
  // block, so the search continues from that size.
  let size = 0
  while (at <= last) {
    while (size < bits && at % power(size + 1) === 0n && at + power(size + 1) - 1n <= last) size++
    while (at + power(size) - 1n > last) size--
    cidrs.push(Object.freeze({ family, first: at, prefixLength: bits - size }))
    at += power(size)
  }
  return Object.freeze(cidrs)
}

const bad = (text: string, message = invalidValue('addressBlock', text)): CarillonError =>
  new CarillonError('BAD_RANGE', message, { text })

function parseCidr(text: string): AddressEntry {
  const slash = text.indexOf('/')
  const address = text.slice(0, Math.max(slash, 0))
  const bytes = tryParseAddress(address)
  if (!bytes) throw bad(text)
  const family = familyOf(bytes)
  const bits = bitsOf(family)
  // An IPv4-mapped block is written with IPv6 lengths, but is an IPv4 block.
  const mapped = family === 4 && address.includes(':')
  const shift = mapped ? 96 : 0
  const length = text.slice(slash + 1)
  const prefixLength = /^\d{1,4}$/.test(length) ? Number(length) - shift : Number.NaN
  if (!(prefixLength >= 0 && prefixLength <= bits))
    throw bad(text, `"${text}" has a bad prefix length: it must be from ${shift} to ${bits + shift}`)
  const hostBits = BigInt(bits - prefixLength)
  return { text, cidrs: [{ family, first: (addressToNumber(bytes) >> hostBits) << hostBits, prefixLength }] }
}

function parseRange(text: string, dash: number): AddressEntry {
  const [first, last] = [text.slice(0, dash), text.slice(dash + 1)].map(end => {
    const bytes = tryParseAddress(end.trim())
    if (!bytes) throw bad(text)
    return bytes
  }) as [AddressBytes, AddressBytes]
  const family = familyOf(first)
  if (familyOf(last) !== family) {
    throw bad(text, `"${text}" mixes IPv4 and IPv6: give each family an entry of its own`)
  }
  const range = { family, first: addressToNumber(first), last: addressToNumber(last) }
  if (range.first > range.last) throw bad(text, `"${text}" ends before it starts: swap its ends`)
  return { text, cidrs: summarise(range) }
}

/**
 * Parses one entry of `spec.addresses`: a CIDR, whose host bits are ignored, or `first-last`. Throws
 * `BAD_RANGE` with a message that explains the correct form.
 */
export function parseAddressEntry(text: string): AddressEntry {
  const dash = text.indexOf('-')
  return dash < 0 ? parseCidr(text) : parseRange(text, dash)
}

/**
 * A warning for a CIDR with host bits set. As in MetalLB, the entry means the whole block, which starts
 * before the written address. Undefined for other entries.
 */
export function explainHostBits({ text, cidrs }: AddressEntry): string | undefined {
  const [block] = cidrs
  const slash = text.indexOf('/')
  const bytes = slash < 0 ? undefined : tryParseAddress(text.slice(0, slash))
  if (!bytes || !block || addressToNumber(bytes) === block.first) return undefined
  const { family, first, prefixLength } = block
  const [low, high] = [first, lastOfCidr(block)].map(value => formatAddress(numberToAddress(value, family)))
  const own = formatAddress(bytes)
  const rest = own === high ? `${own}/${bitsOf(family)}` : `${own}-${high}`
  return `${text} is the whole block from ${low} to ${high}: write ${low}/${prefixLength} if that is intended, or ${rest} if the pool starts there`
}

/** First and last address of an entry. */
export function rangeOf({ cidrs }: AddressEntry): AddressRange {
  const low = cidrs[0] as Cidr
  return { family: low.family, first: low.first, last: lastOfCidr(cidrs.at(-1) as Cidr) }
}

/** Joins adjacent ranges; the order stays. */
export function joinRanges(ranges: readonly AddressRange[]): readonly AddressRange[] {
  if (ranges.length < 2) return ranges
  const joined: AddressRange[] = []
  for (const range of ranges) {
    const before = joined.at(-1)
    if (before && before.family === range.family && before.last + 1n === range.first) {
      joined[joined.length - 1] = { ...before, last: range.last }
    } else joined.push(range)
  }
  return joined
}

/** Whether any of the ranges contains the address. False for an invalid address. */
export function rangesHave(ranges: readonly AddressRange[], address: string): boolean {
  const bytes = tryParseAddress(address)
  if (!bytes) return false
  const [family, value] = [familyOf(bytes), addressToNumber(bytes)]
  return ranges.some(range => range.family === family && range.first <= value && value <= range.last)
}
