import type { SpeakerStatus } from '@carillon/core'
import { familyOf, type Link } from '@carillon/runtime'
import { type Finding, findingsOf } from './finding.ts'

const finding = findingsOf('routes')

type Status = Pick<SpeakerStatus, 'services'> & { readonly onInterface?: readonly string[] }

/** Finds the IPv4 VIPs whose interface has no IP. The kernel then takes the source address of `masquerade` and of its ARP requests from another interface. */
export function checkBareInterfaces(status: Status | undefined, links: readonly Link[]): readonly Finding[] {
  const isBare = (name: string): boolean =>
    links.some(link => link.name === name && link.addresses.every(({ address }) => familyOf(address) !== 4))
  const announcements = status?.services.flatMap(service => service.announcements) ?? []
  return announcements.flatMap(announcement => {
    if (announcement.protocol !== 'layer2' || announcement.interfaces === 'all') return []
    const { address, interfaces } = announcement
    const name = interfaces.find(isBare)
    if (name === undefined || familyOf(address) !== 4 || status?.onInterface?.includes(address)) return []
    return finding(
      address,
      'warning',
      `${name} has no IP of its own: masquerade uses the IP of another interface, a router with rp_filter ignores this host, and programs that bind to ${name} miss the VIP`,
      `set "onInterface: true" for ${address} in the configuration file, or give ${name} an IP`,
    )
  })
}
