import { linux, littleEndian } from '../linux.ts'
import { flags, request } from './attributes.ts'
import { kinds } from './message.ts'

// linux/if_addr.h
const IFA_ADDRESS = 1
const IFA_LOCAL = 2
const IFA_F_NODAD = 2
const SCOPE_LINK = 253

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
