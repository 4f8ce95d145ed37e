import type { Link } from '@carillon/runtime'
import type { Layer2Settings } from './options.ts'

type InterfaceSelection = Pick<Layer2Settings, 'interfaces' | 'excluded'>

/** Carillon's tunnels for egress and DSR. They have no clients, whichever interfaces the options exclude. */
const ownTunnels = /^carillon\d$/

/** Why the options exclude an interface, as a phrase after its name; undefined when they do not. */
export function exclusionReason(link: Link, settings: InterfaceSelection): string | undefined {
  if (settings.interfaces !== 'all' && !settings.interfaces.has(link.name))
    return "is not in the announcer's interface list"
  const match = settings.excluded.find(pattern => pattern.test(link.name))
  if (match) return `is excluded by ${match.source}`
  if (ownTunnels.test(link.name)) return 'is a tunnel of Carillon'
  return link.loopback ? 'is the loopback' : undefined
}

/**
 * Whether the interface is a port of a bridge or bond, which represents it on the segment. A VRF master does
 * not count: it only affects routing.
 */
export function isPort({ master, masterKind }: Link): boolean {
  return master !== undefined && masterKind !== 'vrf'
}

/** Why an interface cannot be used, as a phrase after its name; undefined when it can. */
export function unusable(link: Link, settings: InterfaceSelection): string | undefined {
  const why = exclusionReason(link, settings)
  if (why !== undefined) return why
  if (!link.up) return 'is down'
  if (isPort(link)) return 'belongs to a bridge or bond'
  if (link.noArp) return 'has address resolution disabled (NOARP)'
  if (link.mac.length !== 6) return 'has no Ethernet address'
  return undefined
}

/** Whether the interface has a link-local address that passed duplicate address detection, as NDP requires. */
export function hasLinkLocalAddress(link: Link): boolean {
  return link.addresses.some(entry => entry.usable && entry.scope === 'link' && entry.address.includes(':'))
}
