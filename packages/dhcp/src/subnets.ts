import type { Family, Link, LinkAddress } from '@carillon/runtime'
import { familyOf, formatAddress, maskAddress, parseAddress } from '@carillon/runtime'
import { areInOneSubnet } from '@carillon/runtime/unstable'

/** Deprecated IPv6 addresses outlive the router that advertised their prefix. */
const currentAddresses = (link: Link, family: Family): readonly LinkAddress[] =>
  link.addresses.filter(
    ({ address, usable, transient }) => usable && !transient && familyOf(address) === family,
  )

/** DHCPv6 assigns /128 addresses out of a /64. */
const subnetLength = ({ address, prefixLength }: LinkAddress): number =>
  familyOf(address) === 6 ? Math.min(prefixLength, 64) : prefixLength

/** Whether the interface has another address in the subnet of `address`. */
export const isOnLink = (address: string, link: Link): boolean =>
  currentAddresses(link, familyOf(address)).some(
    own =>
      own.address !== address &&
      areInOneSubnet(parseAddress(own.address), parseAddress(address), subnetLength(own)),
  )

/** The subnets of an interface, as text for comparison. */
export function subnetsOf(link: Link, family: Family): string {
  const subnets = currentAddresses(link, family).map(own =>
    formatAddress(maskAddress(parseAddress(own.address), subnetLength(own))),
  )
  return [...new Set(subnets)].sort().join()
}

/** The source address of DHCPv6 messages. */
export const linkLocalOf = ({ addresses }: Pick<Link, 'addresses'>): string | undefined =>
  addresses.find(({ address, usable }) => usable && address.startsWith('fe80:'))?.address
