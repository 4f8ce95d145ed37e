import { parseAddress } from './address.ts'
import type { Link } from './network.ts'
import { areInOneSubnet } from './subnet.ts'

/** The interface and address of this host on the subnet of another address; undefined if there is none. */
export function localAddressFor(
  address: string,
  links: readonly Link[],
): { readonly address: string; readonly link: Link } | undefined {
  const bytes = parseAddress(address)
  for (const link of links) {
    if (link.loopback) continue
    for (const own of link.addresses)
      if (own.prefixLength > 0 && areInOneSubnet(parseAddress(own.address), bytes, own.prefixLength))
        return { address: own.address, link }
  }
  return undefined
}
