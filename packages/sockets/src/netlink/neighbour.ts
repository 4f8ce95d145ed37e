import type { Neighbour, NeighbourState } from '@carillon/runtime'
import { formatAddress, formatMac } from '@carillon/runtime'
import { linux, littleEndian } from '../linux.ts'
import { copyOf, type NetlinkMessage, readAttributes, requireBody } from './message.ts'

const NDA_DST = 1
const NDA_LLADDR = 2

/** NUD_* of linux/neighbour.h. */
const states = new Map<number, NeighbourState>([
  [0x01, 'incomplete'],
  [0x02, 'reachable'],
  [0x04, 'stale'],
  [0x08, 'delay'],
  [0x10, 'probe'],
  [0x20, 'failed'],
  [0x40, 'noarp'],
  [0x80, 'permanent'],
])

/**
 * Parses RTM_NEWNEIGH: `struct ndmsg` is family (1), padding (3), link (4), state (2), flags (1), type (1),
 * then attributes. Returns undefined for non-IP entries, such as a bridge's FDB. Throws `SHORT_READ`,
 * `BAD_LENGTH`.
 */
export function readNeighbour({ body }: NetlinkMessage): Neighbour | undefined {
  requireBody(body, 12, 'a neighbour message')
  const family = body.getUint8(0)
  const size = family === linux.AF_INET ? 4 : family === linux.AF_INET6 ? 16 : 0
  const attributes = readAttributes(body, 12)
  const address = attributes.get(NDA_DST)
  const mac = attributes.get(NDA_LLADDR)
  if (size === 0 || address?.byteLength !== size) return undefined
  return {
    link: body.getInt32(4, littleEndian),
    address: formatAddress(copyOf(address)),
    state: states.get(body.getUint16(8, littleEndian)) ?? 'none',
    ...(mac?.byteLength === 6 && { mac: formatMac(copyOf(mac)) }),
  }
}
