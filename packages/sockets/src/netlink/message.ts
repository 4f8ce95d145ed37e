import { CarillonError } from '@carillon/runtime'
import { littleEndian } from '../linux.ts'

const decoder = new TextDecoder()

/** Message types in use (linux/netlink.h, linux/rtnetlink.h). */
export const kinds = {
  error: 2,
  done: 3,
  overrun: 4,
  newLink: 16,
  deleteLink: 17,
  getLink: 18,
  setLink: 19,
  newAddress: 20,
  deleteAddress: 21,
  getAddress: 22,
  newRoute: 24,
  deleteRoute: 25,
  getRoute: 26,
  newNeighbour: 28,
  getNeighbour: 30,
  newRule: 32,
  deleteRule: 33,
  getRule: 34,
} as const

/** Size of `struct nlmsghdr`. */
export const HEADER = 16

/** One netlink message; `body` is a view. */
export interface NetlinkMessage {
  readonly kind: number
  readonly flags: number
  readonly sequence: number
  /** `nlmsg_pid`: port ID of the socket that sent the request or caused the change, usually its process ID. 0 for the kernel. */
  readonly port: number
  readonly body: DataView
}

/** NLM_F_DUMP_INTR: a concurrent change interrupted the dump, which must be repeated. */
export const DUMP_INTERRUPTED = 0x10

/** Messages and attributes are padded to four bytes. */
export const align = (length: number): number => (length + 3) & ~3

const truncated = (what: string, length: number, left: number): CarillonError =>
  new CarillonError('BAD_LENGTH', `a netlink ${what} claims ${length} bytes of ${left}`, {
    what,
    length,
    left,
  })

/**
 * Parses the messages of one netlink datagram: `struct nlmsghdr` is length (4), type (2), flags (2), sequence
 * (4), port (4), in the machine's byte order. Throws `BAD_LENGTH`.
 */
export function* readMessages(bytes: Uint8Array): Generator<NetlinkMessage> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  let at = 0
  while (at < bytes.length) {
    const left = bytes.length - at
    if (left < HEADER) throw truncated('message', HEADER, left)
    const length = view.getUint32(at, littleEndian)
    if (length < HEADER || length > left) throw truncated('message', length, left)
    yield {
      kind: view.getUint16(at + 4, littleEndian),
      flags: view.getUint16(at + 6, littleEndian),
      sequence: view.getUint32(at + 8, littleEndian),
      port: view.getUint32(at + 12, littleEndian),
      body: part(view, at + HEADER, length - HEADER),
    }
    at += align(length)
  }
}

/**
 * Parses attributes from `offset` on, in their order: `struct rtattr` is length (2), type (2), then the value,
 * padded to 4 bytes. Throws `BAD_LENGTH`.
 */
export function readAttributeList(body: DataView, offset: number): readonly (readonly [number, DataView])[] {
  const attributes: [number, DataView][] = []
  let at = offset
  while (at < body.byteLength) {
    const left = body.byteLength - at
    if (left < 4) throw truncated('attribute', 4, left)
    const length = body.getUint16(at, littleEndian)
    if (length < 4 || length > left) throw truncated('attribute', length, left)
    // The two highest bits are flags: nested, and in network byte order.
    attributes.push([body.getUint16(at + 2, littleEndian) & 0x3fff, part(body, at + 4, length - 4)])
    at += align(length)
  }
  return attributes
}

/** Parses attributes from `offset` on, by their type. The last of a type wins. Throws `BAD_LENGTH`. */
export function readAttributes(body: DataView, offset: number): ReadonlyMap<number, DataView> {
  return new Map(readAttributeList(body, offset))
}

/** Returns a message body or an attribute after checking that it has at least `size` bytes. Throws `SHORT_READ`. */
export function sized<View extends DataView | undefined>(view: View, size: number): View {
  if (view === undefined || view.byteLength >= size) return view
  const left = view.byteLength
  throw new CarillonError('SHORT_READ', `a netlink field has ${left} bytes instead of ${size}`, { left })
}

/** Throws `SHORT_READ` unless the body of a message has at least `size` bytes. `what` names the message, with its article. */
export function requireBody({ byteLength: left }: DataView, size: number, what: string): void {
  if (left < size) throw new CarillonError('SHORT_READ', `${what} has ${left} bytes`, { left })
}

/** The value of a 32-bit attribute, in the machine's byte order. Throws `SHORT_READ`. */
export const readU32 = (attribute: DataView | undefined): number | undefined =>
  sized(attribute, 4)?.getUint32(0, littleEndian)

/** The text of an attribute, up to its terminating NUL. */
export const textOf = (attribute: DataView): string => decoder.decode(attribute).replace(/\0.*/s, '')

/** The negative errno in an error or done message; 0: none. */
export function readErrno(message: NetlinkMessage): number {
  return message.body.byteLength < 4 ? 0 : message.body.getInt32(0, littleEndian)
}

/** Flags of an error message: the request is quoted without its body, and attributes follow it. */
const NLM_F_CAPPED = 0x100
const NLM_F_ACK_TLVS = 0x200
const NLMSGERR_ATTR_MSG = 1

/** The kernel's explanation in an error message (extended ACK), such as "Unknown device type". Throws `BAD_LENGTH`, `SHORT_READ`. */
export function readErrorText({ kind, flags, body }: NetlinkMessage): string | undefined {
  if (kind !== kinds.error || (flags & NLM_F_ACK_TLVS) === 0) return undefined
  const requestLength = flags & NLM_F_CAPPED ? HEADER : sized(body, 8).getUint32(4, littleEndian)
  const text = readAttributes(body, 4 + (align(requestLength) >>> 0)).get(NLMSGERR_ATTR_MSG)
  return text && textOf(text)
}

function part(view: DataView, offset: number, length: number): DataView {
  return new DataView(view.buffer, view.byteOffset + offset, length)
}

/** A copy of a view's bytes. */
export function copyOf(view: DataView): Uint8Array {
  return new Uint8Array(view.buffer, view.byteOffset, view.byteLength).slice()
}
