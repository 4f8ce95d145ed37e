import { linux, littleEndian } from '../linux.ts'
import { type AttributeList, flags, request, writeAttributes } from './attributes.ts'
import { kinds } from './message.ts'

// linux/if_link.h
export const IFLA_MTU = 4
const IFLA_AF_SPEC = 26
const IFLA_INET_CONF = 1
const IPV4_DEVCONF_RP_FILTER = 8
const IFF_UP = 1
const LOOSE = 2

/** `struct ifinfomsg`. */
export function linkHead(index: number, up: boolean): Uint8Array {
  const head = new Uint8Array(16)
  const view = new DataView(head.buffer)
  view.setInt32(4, index, littleEndian)
  if (up) for (const at of [8, 12]) view.setUint32(at, IFF_UP, littleEndian)
  return head
}

/** Requests one interface. */
export const linkRequest = (index: number): Uint8Array =>
  request(kinds.getLink, flags.command, linkHead(index, false), [])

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
