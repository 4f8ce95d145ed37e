import { type BpfInstruction, parseAddress, Reader, Writer } from '@carillon/runtime'
import { sumWords } from '@carillon/runtime/unstable'

/** The frames that detect whether an address is in use. */
export interface Probe {
  readonly etherType: number
  /** The request. It has no sender address, so it changes no neighbour cache. */
  readonly frame: Uint8Array
  /** Passes exactly the frames in which a device claims the address. */
  readonly filter: readonly BpfInstruction[]
}

const arp = 0x0806
const ipv6 = 0x86dd
const icmp6 = 58
const neighbourSolicitation = 135
const neighbourAdvertisement = 136

const loadWord = 0x20
const loadByte = 0x30
const isEqual = 0x15
const keep = 0x06

type Field = readonly [load: number, offset: number, value: number]

/** A filter that passes a frame if all fields have their values. */
const matchAll = (fields: readonly Field[]): readonly BpfInstruction[] => [
  ...fields.flatMap(([load, offset, value], i) => [
    { code: load, jt: 0, jf: 0, k: offset },
    { code: isEqual, jt: 0, jf: 2 * (fields.length - i) - 1, k: value },
  ]),
  { code: keep, jt: 0, jf: 0, k: 0xffffffff },
  { code: keep, jt: 0, jf: 0, k: 0 },
]

function addressAt(offset: number, address: Uint8Array): readonly Field[] {
  const r = new Reader(address)
  return Array.from({ length: address.length / 4 }, (_, i) => [loadWord, offset + 4 * i, r.u32()])
}

/** An ARP probe (RFC 5227 section 2.1.1). Any ARP packet with the target as its sender address is a foreign claim. */
function arpProbe(target: Uint8Array, mac: Uint8Array): Probe {
  const frame = new Writer(42)
    .bytes(new Uint8Array(6).fill(0xff))
    .bytes(mac)
    .u16(arp)
    // Ethernet, IPv4, the lengths of their addresses, request.
    .bytes(Uint8Array.of(0, 1, 8, 0, 6, 4, 0, 1))
    .bytes(mac)
    .bytes(new Uint8Array(4 + 6))
    .bytes(target)
    .finish()
  return { etherType: arp, frame, filter: matchAll(addressAt(28, target)) }
}

/** Duplicate address detection (RFC 4862 section 5.4.2). A neighbour advertisement for the target is a foreign claim. */
function dadProbe(target: Uint8Array, mac: Uint8Array): Probe {
  const group = parseAddress('ff02::1:ff00:0').slice()
  group.set(target.subarray(13), 13)
  const ends = new Writer(32).bytes(new Uint8Array(16)).bytes(group).finish()
  const message = new Writer(24).u8(neighbourSolicitation).bytes(new Uint8Array(7)).bytes(target).finish()
  const checksum = ~sumWords(ends, new Writer(8).u32(message.length).u32(icmp6).finish(), message) & 0xffff
  message.set([checksum >>> 8, checksum & 0xff], 2)
  const frame = new Writer(78)
    .u16(0x3333)
    .bytes(group.subarray(12))
    .bytes(mac)
    .u16(ipv6)
    .u32(0x60000000)
    .u16(message.length)
    .u8(icmp6)
    .u8(255)
    .bytes(ends)
    .bytes(message)
    .finish()
  const filter = matchAll([
    [loadByte, 20, icmp6],
    [loadByte, 21, 255],
    [loadByte, 54, neighbourAdvertisement],
    ...addressAt(62, target),
  ])
  return { etherType: ipv6, frame, filter }
}

/** The probe for an IPv4 or IPv6 address, from the interface with this MAC address. */
export function probeFor(address: string, mac: Uint8Array): Probe {
  const target = parseAddress(address)
  return target.length === 4 ? arpProbe(target, mac) : dadProbe(target, mac)
}
