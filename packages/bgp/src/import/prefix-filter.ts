import {
  type AddressBytes,
  CarillonError,
  compareAddresses,
  familyOf,
  maskAddress,
  tryParseAddress,
} from '@carillon/runtime'
import { checkArgument } from '@carillon/runtime/unstable'
import type { Prefix } from '../wire/message.ts'

interface Range {
  readonly address: AddressBytes
  readonly length: number
  /** Whether more specific prefixes match too. */
  readonly within: boolean
}

/** Parses `10.0.0.0/8`, or `10.0.0.0/8+` to include more specific prefixes. Throws `BAD_OPTIONS`. */
function readRange(text: string): Range {
  const [, address = '', bits = '', plus] = /^([^/]+)\/(\d{1,3})(\+?)$/.exec(text) ?? []
  const bytes = tryParseAddress(address)
  const length = Number(bits)
  const fits =
    bytes && length <= bytes.length * 8 && compareAddresses(maskAddress(bytes, length), bytes) === 0
  if (!fits || bits === '')
    throw new CarillonError(
      'BAD_OPTIONS',
      `a prefix to import is ${JSON.stringify(text)}: expected a prefix such as 0.0.0.0/0, or 10.0.0.0/8+ to include more specific prefixes`,
      { field: 'importRoutes.prefixes' },
    )
  return { address: bytes, length, within: plus === '+' }
}

/** Builds the predicate that decides whether a prefix is imported. Throws `BAD_OPTIONS`. */
export function prefixFilter(texts: readonly string[]): (prefix: Prefix) => boolean {
  checkArgument(Array.isArray(texts), 'importRoutes.prefixes', 'an array of prefixes')
  const ranges = texts.map(readRange)
  return ({ address, length }) =>
    ranges.some(
      range =>
        familyOf(range.address) === familyOf(address) &&
        (range.within ? length >= range.length : length === range.length) &&
        compareAddresses(maskAddress(address, range.length), range.address) === 0,
    )
}
