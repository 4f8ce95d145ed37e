import { linux, littleEndian } from '../linux.ts'
import { type AttributeList, flags, request, writeAttributes } from './attributes.ts'
import { copyOf, kinds, type NetlinkMessage, readAttributes, readU32 } from './message.ts'

// linux/if_link.h
const IFLA_ADDRESS = 1
const IFLA_IFNAME = 3
const IFLA_MTU = 4
const IFLA_LINKINFO = 18
const IFLA_AF_SPEC = 26
const IFLA_INFO_KIND = 1
const IFLA_INFO_DATA = 2
const IFLA_VXLAN_ID = 1
const IFLA_VXLAN_LOCAL = 4
const IFLA_VXLAN_LEARNING = 7
const IFLA_VXLAN_PORT = 15
const IFLA_VXLAN_LOCAL6 = 17
const IFLA_INET_CONF = 1
const IPV4_DEVCONF_RP_FILTER = 8
const IFF_UP = 1
const LOOSE = 2
// linux/neighbour.h
const NDA_DST = 1
const NDA_LLADDR = 2
const NUD_PERMANENT = 0x80
const NTF_SELF = 2
const AF_BRIDGE = 7
// linux/if_addr.h
const IFA_ADDRESS = 1
const IFA_LOCAL = 2
const IFA_F_NODAD = 2
const SCOPE_LINK = 253
// linux/fib_rules.h
const FRA_PRIORITY = 6
const FRA_FWMARK = 10
const FRA_TABLE = 15
const FRA_FWMASK = 16
const FR_ACT_TO_TBL = 1

const text = (value: string): Uint8Array => new TextEncoder().encode(`${value}\0`)

/** Big endian, as on the wire. */
const port16 = (port: number): Uint8Array => Uint8Array.of(port >> 8, port & 0xff)

/** `struct ifinfomsg`. */
function linkHead(index: number, up: boolean): Uint8Array {
  const head = new Uint8Array(16)
  const view = new DataView(head.buffer)
  view.setInt32(4, index, littleEndian)
  if (up) for (const at of [8, 12]) view.setUint32(at, IFF_UP, littleEndian)
  return head
}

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

/** Requests one interface. */
export const linkRequest = (index: number): Uint8Array =>
  request(kinds.getLink, flags.command, linkHead(index, false), [])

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

/** Removes a device with its routes, neighbours and addresses. */
export const removeLink = (index: number): Uint8Array =>
  request(kinds.deleteLink, flags.command, linkHead(index, false), [])

/** Sets an interface up, with this MTU. */
export const setUp = (index: number, mtu: number): Uint8Array =>
  request(kinds.newLink, flags.command, linkHead(index, true), [[IFLA_MTU, mtu]])

/** Changes IPv4 settings of an interface, by their IPV4_DEVCONF_* numbers. */
export function setInetConf(index: number, settings: AttributeList): Uint8Array {
  const inet = writeAttributes([[IFLA_INET_CONF, writeAttributes(settings)]])
  const spec = writeAttributes([[linux.AF_INET, inet]])
  return request(kinds.setLink, flags.command, linkHead(index, false), [[IFLA_AF_SPEC, spec]])
}

/** Sets loose reverse path filtering (rp_filter 2) on an interface. */
export const setLooseRpFilter = (index: number): Uint8Array =>
  setInetConf(index, [[IPV4_DEVCONF_RP_FILTER, LOOSE]])

/** Adds a link-scoped address, without duplicate address detection. */
export function addLinkAddress(index: number, address: Uint8Array, prefixLength: number): Uint8Array {
  const isIPv4 = address.length === 4
  const head = new Uint8Array(8)
  head.set([isIPv4 ? linux.AF_INET : linux.AF_INET6, prefixLength, isIPv4 ? 0 : IFA_F_NODAD, SCOPE_LINK])
  new DataView(head.buffer).setInt32(4, index, littleEndian)
  return request(kinds.newAddress, flags.add, head, [
    [IFA_LOCAL, address],
    [IFA_ADDRESS, address],
  ])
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

/** An fwmark policy rule. Every rule with Carillon's priority and mask is assumed to be Carillon's. */
export interface MarkRule {
  readonly family: 4 | 6
  readonly priority: number
  readonly mark: number
  readonly mask: number
  readonly table: number
}

const ruleHead = (family: 4 | 6): Uint8Array =>
  Uint8Array.of(
    family === 4 ? linux.AF_INET : linux.AF_INET6,
    ...[0, 0, 0, 0, 0, 0],
    FR_ACT_TO_TBL,
    0,
    0,
    0,
    0,
  )

const ruleAttributes = ({ priority, mark, mask }: Omit<MarkRule, 'table'>): AttributeList => [
  [FRA_PRIORITY, priority],
  [FRA_FWMARK, mark],
  [FRA_FWMASK, mask],
]

export const addMarkRule = (rule: MarkRule): Uint8Array =>
  request(kinds.newRule, flags.add, ruleHead(rule.family), [...ruleAttributes(rule), [FRA_TABLE, rule.table]])

/** Removes the rule for a mark, whatever its table is. */
export const removeMarkRule = (rule: Omit<MarkRule, 'table'>): Uint8Array =>
  request(kinds.deleteRule, flags.command, ruleHead(rule.family), ruleAttributes(rule))

/** Requests the rules of a family. */
export const rulesRequest = (family: 4 | 6): Uint8Array =>
  request(kinds.getRule, flags.dump, ruleHead(family).fill(0, 1), [])

/** The mark of a rule with this priority and mask. */
export function readMark({ kind, body }: NetlinkMessage, priority: number, mask: number): number | undefined {
  if (kind !== kinds.newRule || body.byteLength < 12) return undefined
  const attributes = readAttributes(body, 12)
  const number = (type: number): number | undefined => readU32(attributes.get(type))
  return number(FRA_PRIORITY) === priority && number(FRA_FWMASK) === mask ? number(FRA_FWMARK) : undefined
}
