import { parseAddress } from '../../address.ts'
import { sumWords } from '../../bytes.ts'
import type { Link } from '../../network.ts'

const parsed = new WeakMap<Link, readonly Uint8Array[]>()

/** Returns the address of the interface that is at this offset of the frame. */
function ownAddressAt(link: Link, frame: Uint8Array, offset: number, length: number): Uint8Array | undefined {
  if (!parsed.has(link))
    parsed.set(
      link,
      link.addresses.map(({ address }) => parseAddress(address)),
    )
  return parsed
    .get(link)
    ?.find(own => own.length === length && own.every((byte, i) => byte === frame[offset + i]))
}

/** The kernel's reply, if the frame is an ARP request for an address of the interface. */
export function arpReply(link: Link, request: Uint8Array): Uint8Array | undefined {
  const address = request[21] === 1 && ownAddressAt(link, request, 38, 4)
  if (!address) return undefined
  const reply = request.slice(0, 42).copyWithin(0, 6, 12).copyWithin(32, 22, 32)
  reply.set(link.mac, 6)
  reply.set([2, ...link.mac, ...address], 21)
  return reply
}

/** The kernel's advertisement, if the frame is a neighbour solicitation for an address of the interface. */
export function ndpReply(link: Link, request: Uint8Array): Uint8Array | undefined {
  const address = request[54] === 135 && ownAddressAt(link, request, 62, 16)
  if (!address) return undefined
  const reply = Uint8Array.of(
    ...[...request.subarray(6, 12), ...link.mac, 0x86, 0xdd],
    ...[0x60, 0, 0, 0, 0, 32, 58, 255, ...address, ...request.subarray(22, 38)],
    ...[136, 0, 0, 0, 0x60, 0, 0, 0, ...address, 2, 1, ...link.mac],
  )
  const checksum = ~sumWords(reply.subarray(22), Uint8Array.of(0, 32, 0, 58))
  reply.set([checksum >> 8, checksum], 56)
  return reply
}
