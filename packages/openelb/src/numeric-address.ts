import type { AddressRange } from '@carillon/model'
import { addressToNumber, numberToAddress } from '@carillon/model/unstable'
import { type Family, familyOf, formatAddress, tryParseAddress } from '@carillon/runtime'

/** An IP address as an integer, for fast range checks. */
export interface NumericAddress {
  readonly family: Family
  readonly value: bigint
}

/** Returns undefined for an invalid address. */
export function parseNumericAddress(text: string): NumericAddress | undefined {
  const bytes = tryParseAddress(text)
  return bytes && { family: familyOf(bytes), value: addressToNumber(bytes) }
}

/** The address as text, in its canonical form. */
export const textOf = ({ family, value }: NumericAddress): string =>
  formatAddress(numberToAddress(value, family))

export const contains = ({ family, first, last }: AddressRange, numeric: NumericAddress): boolean =>
  family === numeric.family && first <= numeric.value && numeric.value <= last
