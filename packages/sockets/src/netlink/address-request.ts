import { linux, littleEndian } from '../linux.ts'
import { type AttributeList, concat, flags, request, u32 } from './attributes.ts'
import { kinds } from './message.ts'

/** A host address (/32 or /128) to add to or remove from an interface. */
export interface AddressChange {
  readonly add: boolean
  /** 4 or 16 bytes. */
  readonly address: Uint8Array
  /** Index of the interface. */
  readonly link: number
  /** The metric of the address's route (IFA_RT_PRIORITY), by which the address can be recognised later. */
  readonly metric?: number
  /** The kernel removes the address after this time. @default never */
  readonly lifetimeSeconds?: number
  /** Updates an existing address instead of failing with `EEXIST`. */
  readonly replace?: boolean
  /** The host may choose the address as a source, as `masquerade` does. */
  readonly isSource?: boolean
  /** An IPv6 address is usable at once, without duplicate address detection. */
  readonly skipsDad?: boolean
}

/** IFA_* attributes (linux/if_addr.h). */
const attribute = { address: 1, local: 2, cacheInfo: 6, metric: 9 } as const

const SCOPE_HOST = 254
const IFA_F_NODAD = 2
const FOREVER = 0xffffffff

/**
 * RTM_NEWADDR or RTM_DELADDR: `struct nlmsghdr` (16 bytes), `struct ifaddrmsg` (8), attributes. Without `isSource`,
 * the host does not use a new address as the source of its own connections: IPv4 has scope "host", IPv6 is deprecated.
 */
export function addressRequest(change: AddressChange, sequence: number): Uint8Array {
  const { add, address, link, metric, lifetimeSeconds, replace, isSource, skipsDad } = change
  const isIPv4 = address.length === 4
  const head = new Uint8Array(8)
  const addressFlags = skipsDad && !isIPv4 ? IFA_F_NODAD : 0
  const scope = isIPv4 && !isSource ? SCOPE_HOST : 0
  head.set([isIPv4 ? linux.AF_INET : linux.AF_INET6, address.length * 8, addressFlags, scope])
  new DataView(head.buffer).setInt32(4, link, littleEndian)
  const valid = lifetimeSeconds ?? FOREVER
  const preferred = isIPv4 || isSource ? valid : 0
  const attributes: AttributeList = [
    [attribute.local, address],
    [attribute.address, address],
    ...(add && metric !== undefined ? [[attribute.metric, metric] as const] : []),
    ...(add && preferred !== FOREVER
      ? [[attribute.cacheInfo, concat([preferred, valid, 0, 0].map(u32))] as const]
      : []),
  ]
  return add
    ? request(kinds.newAddress, replace ? flags.put : flags.add, head, attributes, sequence)
    : request(kinds.deleteAddress, flags.command, head, attributes, sequence)
}
