import { linux, littleEndian } from '../linux.ts'
import { flags, request, writeAttributes } from './attributes.ts'
import { IFLA_MTU, linkHead } from './link-request.ts'
import { copyOf, kinds, type NetlinkMessage, readAttributes } from './message.ts'

// linux/if_link.h
const IFLA_ADDRESS = 1
const IFLA_IFNAME = 3
const IFLA_LINKINFO = 18
const IFLA_INFO_KIND = 1
const IFLA_INFO_DATA = 2
const IFLA_VXLAN_ID = 1
const IFLA_VXLAN_LOCAL = 4
const IFLA_VXLAN_LEARNING = 7
const IFLA_VXLAN_PORT = 15
const IFLA_VXLAN_LOCAL6 = 17
// linux/neighbour.h
const NDA_DST = 1
const NDA_LLADDR = 2
const NUD_PERMANENT = 0x80
const NTF_SELF = 2
const AF_BRIDGE = 7

const text = (value: string): Uint8Array => new TextEncoder().encode(`${value}\0`)

/** Big endian, as on the wire. */
const port16 = (port: number): Uint8Array => Uint8Array.of(port >> 8, port & 0xff)

/** The configuration of a VXLAN device. */
export interface VxlanDevice {
  readonly name: string
  readonly id: number
  readonly port: number
  /** Address of this host, 4 or 16 bytes. */
  readonly local: Uint8Array
  readonly mac: Uint8Array
  readonly mtu: number
}

/** Creates a VXLAN device with MAC learning disabled, and sets it up. */
export function addVxlan({ name, id, port, local, mac, mtu }: VxlanDevice): Uint8Array {
  const data = writeAttributes([
    [IFLA_VXLAN_ID, id],
    [local.length === 4 ? IFLA_VXLAN_LOCAL : IFLA_VXLAN_LOCAL6, local],
    [IFLA_VXLAN_LEARNING, Uint8Array.of(0)],
    [IFLA_VXLAN_PORT, port16(port)],
  ])
  const info = writeAttributes([
    [IFLA_INFO_KIND, text('vxlan')],
    [IFLA_INFO_DATA, data],
  ])
  return request(kinds.newLink, flags.add, linkHead(0, true), [
    [IFLA_IFNAME, text(name)],
    [IFLA_ADDRESS, mac],
    [IFLA_MTU, mtu],
    [IFLA_LINKINFO, info],
  ])
}

/** Parses the MAC address and the local address of a VXLAN device. Undefined for any other message. */
export function readVxlan({ kind, body }: NetlinkMessage): Pick<VxlanDevice, 'local' | 'mac'> | undefined {
  if (kind !== kinds.newLink || body.byteLength < 16) return undefined
  const nested = (view: DataView | undefined): ReadonlyMap<number, DataView> | undefined =>
    view && readAttributes(view, 0)
  const attributes = readAttributes(body, 16)
  const info = nested(attributes.get(IFLA_LINKINFO))
  const type = info?.get(IFLA_INFO_KIND)
  if (!type || new TextDecoder().decode(copyOf(type)) !== 'vxlan\0') return undefined
  const data = nested(info?.get(IFLA_INFO_DATA))
  const local = data?.get(IFLA_VXLAN_LOCAL) ?? data?.get(IFLA_VXLAN_LOCAL6)
  const mac = attributes.get(IFLA_ADDRESS)
  return local && mac && { local: copyOf(local), mac: copyOf(mac) }
}

/** `struct ndmsg`. */
function neighbourHead(family: number, index: number, flag: number): Uint8Array {
  const head = new Uint8Array(12)
  const view = new DataView(head.buffer)
  head[0] = family
  view.setInt32(4, index, littleEndian)
  view.setUint16(8, NUD_PERMANENT, littleEndian)
  head[10] = flag
  return head
}

/** A remote VXLAN tunnel endpoint (VTEP). */
export interface RemoteVtep {
  readonly mac: Uint8Array
  /** The IPv4 and IPv6 gateway addresses that routes use for this endpoint. */
  readonly nextHops: readonly [Uint8Array, Uint8Array]
  /** The underlay address of the remote host. */
  readonly host: Uint8Array
}

/** Builds the FDB entry (MAC to host) and the neighbour entries (next hop to MAC) of a remote endpoint. */
export const putVtep = (index: number, { mac, nextHops, host }: RemoteVtep): readonly Uint8Array[] => [
  request(kinds.newNeighbour, flags.put, neighbourHead(AF_BRIDGE, index, NTF_SELF), [
    [NDA_LLADDR, mac],
    [NDA_DST, host],
  ]),
  ...nextHops.map(address =>
    request(
      kinds.newNeighbour,
      flags.put,
      neighbourHead(address.length === 4 ? linux.AF_INET : linux.AF_INET6, index, 0),
      [
        [NDA_DST, address],
        [NDA_LLADDR, mac],
      ],
    ),
  ),
]
