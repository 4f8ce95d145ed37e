import type { AddressEntry, AddressRange, Cidr } from '@carillon/model'
import { numberToAddress, parseAddressEntry, rangeOf } from '@carillon/model/unstable'
import { canonicalAddress, formatAddress } from '@carillon/runtime'

const cidrText = ({ first, family, prefixLength }: Cidr): string =>
  `${formatAddress(numberToAddress(first, family))}/${prefixLength}`

/** Whether a block is a range, as opposed to a CIDR. */
export const isRange = (block: string): boolean => block.includes('-')

/** A pool entry in the canonical text that an IPAM uses: `10.0.0.0/24`, or `10.0.0.5-10.0.0.9`. */
export function blockOf({ text, cidrs: [cidr] }: AddressEntry): string {
  if (cidr && !isRange(text)) return cidrText(cidr)
  return text
    .split('-')
    .map(end => canonicalAddress(end.trim()))
    .join('-')
}

/** The addresses of a block. */
export const rangeOfBlock = (block: string): AddressRange => rangeOf(parseAddressEntry(block))

/** The smallest CIDR that contains a block. */
export function coveringCidr(block: string): string {
  const { family, first, last } = rangeOfBlock(block)
  const hostBits = first === last ? 0 : (first ^ last).toString(2).length
  const prefixLength = (family === 4 ? 32 : 128) - hostBits
  return cidrText({ family, first: (first >> BigInt(hostBits)) << BigInt(hostBits), prefixLength })
}
