import { type BpfInstruction, type Family, familyOf, parseAddress } from '@carillon/runtime'
import { sumWords } from '@carillon/runtime/unstable'

/** The first word in the payload of a probe, by which the rules recognise the response. */
export const probeMagic = 0xca_d5_12_01

export const etherTypes: Readonly<Record<Family, number>> = { 4: 0x0800, 6: 0x86dd }

/** An ICMP echo message in an Ethernet frame. */
export interface Probe {
  readonly kind: 'request' | 'reply'
  readonly fromMac: Uint8Array
  readonly toMac: Uint8Array
  readonly from: string
  readonly to: string
  /** The mark of the probing node. Any DSR node that receives an echo reply tunnels it to that node. */
  readonly mark: number
  /** Identifies the probe. */
  readonly token: number
}

const icmp = {
  4: { protocol: 1, request: 8, reply: 0, ipHeader: 20 },
  6: { protocol: 58, request: 128, reply: 129, ipHeader: 40 },
} as const
const ethernetHeader = 14
/** The echo header, the magic word and the token. */
const messageLength = 16
const hopLimit = 64

const checksumOf = (...parts: readonly Uint8Array[]): number => ~sumWords(...parts) & 0xffff

export function encodeProbe({ kind, mark, token, ...ends }: Probe): Uint8Array {
  const types = icmp[familyOf(ends.from)]
  const message = Buffer.alloc(messageLength)
  message[0] = types[kind]
  message.writeUint16BE(mark, 4)
  message.writeUint32BE(probeMagic, 8)
  message.writeUint32BE(token, 12)
  return encodeFrame(ends, types.protocol, message, 2)
}

/** Adds the Ethernet and IP headers to a payload of fewer than 200 bytes, and fills in its checksum. */
export function encodeFrame(
  { fromMac, toMac, from, to }: Pick<Probe, 'fromMac' | 'toMac' | 'from' | 'to'>,
  protocol: number,
  payload: Uint8Array,
  checksumAt: number,
): Uint8Array {
  const family = familyOf(from)
  const { ipHeader } = icmp[family]
  const addresses = Buffer.concat([parseAddress(from), parseAddress(to)])
  const message = Buffer.from(payload)
  const pseudoHeader =
    protocol === icmp[4].protocol ? [] : [addresses, Uint8Array.of(0, message.length, 0, protocol)]
  message.writeUint16BE(checksumOf(...pseudoHeader, message), checksumAt)
  const header = Buffer.alloc(ipHeader)
  header.set(addresses, ipHeader - addresses.length)
  if (family === 4) {
    header.set([0x45, 0, 0, ipHeader + message.length, 0, 0, 0x40, 0, hopLimit, protocol])
    header.writeUint16BE(checksumOf(header), 10)
  } else header.set([0x60, 0, 0, 0, 0, message.length, protocol, hopLimit])
  const etherType = Uint8Array.of(etherTypes[family] >> 8, etherTypes[family] & 0xff)
  return Buffer.concat([toMac, fromMac, etherType, header, message])
}

export const payloadOffset = (family: Family): number => ethernetHeader + icmp[family].ipHeader

const magicOffset = (family: Family): number => payloadOffset(family) + 8

/** The token of an echo reply to a probe. Undefined for any other frame. */
export function tokenIn(frame: Uint8Array, family: Family): number | undefined {
  const at = magicOffset(family)
  if (frame.length < at + 8 || frame[at - 8] !== icmp[family].reply) return undefined
  const view = new DataView(frame.buffer, frame.byteOffset, frame.length)
  return view.getUint32(at) === probeMagic ? view.getUint32(at + 4) : undefined
}

const [loadWord, jumpIfEqual, returnConstant] = [0x20, 0x15, 0x06]

/** A socket filter that passes only the frames with the magic word. */
export const probeFilter = (family: Family, magic: number = probeMagic): readonly BpfInstruction[] => [
  { code: loadWord, jt: 0, jf: 0, k: magicOffset(family) },
  { code: jumpIfEqual, jt: 0, jf: 1, k: magic },
  { code: returnConstant, jt: 0, jf: 0, k: 0xffff },
  { code: returnConstant, jt: 0, jf: 0, k: 0 },
]
