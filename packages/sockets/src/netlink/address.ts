import { formatAddress, type LinkAddress } from '@carillon/runtime'
import { linux, littleEndian } from '../linux.ts'
import { copyOf, type NetlinkMessage, readAttributes, requireBody } from './message.ts'

/** An address and its link. */
export interface AddressEntry {
  readonly link: number
  /** Identifies an address among those of its link. */
  readonly key: string
  readonly address: LinkAddress
}

const IFA = { address: 1, local: 2, flags: 8, metric: 9 } as const
/** IFA_F_TEMPORARY. For IPv4, the same bit is IFA_F_SECONDARY. */
const TEMPORARY = 0x01
const DEPRECATED = 0x20
const TENTATIVE = 0x40
const PERMANENT = 0x80
const DAD_FAILED = 0x08

/** A VIP on an interface has this metric, plus the gossip port of its speaker. */
export const interfaceVipMetric = 746_000_000

function isInterfaceVip(metric: DataView | undefined): boolean {
  const port = metric?.byteLength === 4 ? metric.getUint32(0, littleEndian) - interfaceVipMetric : -1
  return port >= 0 && port <= 0xffff
}

function scopeOf(scope: number): LinkAddress['scope'] {
  if (scope < 200) return 'global'
  if (scope < 253) return 'site'
  return scope === 253 ? 'link' : 'host'
}

/**
 * Parses RTM_NEWADDR and RTM_DELADDR: `struct ifaddrmsg` is family (1), prefix length (1), flags (1), scope
 * (1), link (4), then attributes. Returns undefined for non-IP addresses, and for a VIP, which is no address of
 * the host's own. Throws `SHORT_READ`, `BAD_LENGTH`.
 */
export function readAddress({ body }: NetlinkMessage): AddressEntry | undefined {
  requireBody(body, 8, 'an address message')
  const family = body.getUint8(0)
  const size = family === linux.AF_INET ? 4 : family === linux.AF_INET6 ? 16 : 0
  const attributes = readAttributes(body, 8)
  // On a point-to-point link, IFA_ADDRESS is the peer's address and IFA_LOCAL the local address.
  const remote = attributes.get(IFA.address)
  const local = attributes.get(IFA.local) ?? remote
  if (size === 0 || local?.byteLength !== size) return undefined
  if (isInterfaceVip(attributes.get(IFA.metric))) return undefined
  const wide = attributes.get(IFA.flags)
  const flags = wide && wide.byteLength >= 4 ? wide.getUint32(0, littleEndian) : body.getUint8(2)
  const transient = flags & (size === 16 ? DEPRECATED | TEMPORARY : DEPRECATED)
  const address = formatAddress(copyOf(local))
  const prefixLength = body.getUint8(1)
  const other = remote?.byteLength === size ? formatAddress(copyOf(remote)) : ''
  return {
    link: body.getInt32(4, littleEndian),
    key: `${address}/${prefixLength} ${other}`,
    address: {
      address,
      prefixLength,
      scope: scopeOf(body.getUint8(3)),
      usable: (flags & (TENTATIVE | DAD_FAILED)) === 0,
      ...(transient ? { transient: true } : {}),
      ...(size === 16 && (flags & PERMANENT) === 0 ? { dynamic: true } : {}),
    },
  }
}
