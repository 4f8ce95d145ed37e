import { formatAddress, parseAddress, Reader, Writer } from '@carillon/runtime'
import { sumWords } from '@carillon/runtime/unstable'
import type { Protocol } from './protocol.ts'
import { linkLocalOf } from './subnets.ts'
import { type DhcpMessage, isReply, type MessageType } from './wire/message.ts'

const ipv6 = 0x86dd
const udp = 17
const serverPort = 547
const clientPort = 546
/** All_DHCP_Relay_Agents_and_Servers. */
const group = parseAddress('ff02::1:2')
const groupMac = Uint8Array.from([0x33, 0x33, ...group.subarray(12)])
/** DUID-LL (type 3) with the hardware type Ethernet. */
const duidOfMac = 0x00030001
/** The IAID. Each client has a single IA_NA. */
const iaid = 1

const solicit = 1
const advertise = 2
const request = 3
const rebind = 6
const reply = 7
const release = 8
const decline = 9

const options = { client: 1, server: 2, addresses: 3, address: 5, elapsed: 8, name: 39 } as const

/** The DHCPv4 equivalent of each DHCPv6 message type, so that one state machine serves both. */
const messageTypes: Readonly<Record<number, MessageType>> = {
  [solicit]: 'discover',
  [advertise]: 'offer',
  [request]: 'request',
  [rebind]: 'request',
  [reply]: 'ack',
  [release]: 'release',
  [decline]: 'decline',
}

function numberOf({ type, server }: DhcpMessage): number {
  if (type === 'discover') return solicit
  if (type === 'offer') return advertise
  if (type === 'request') return server === undefined ? rebind : request
  if (type === 'decline') return decline
  return type === 'release' ? release : reply
}

const option = (w: Writer, code: number, write: (inner: Writer) => unknown): Writer =>
  w.u16(code).sized(16, write)

function encodeMessage(message: DhcpMessage): Uint8Array {
  const { transaction, clientMac, server, hostName, leaseTime = 0 } = message
  const { renewalTime = 0, rebindingTime = 0, elapsed = 0, otherAddresses = [] } = message
  const address = message.address ?? message.requestedAddress ?? message.clientAddress
  const w = new Writer(128).u32(((numberOf(message) << 24) | transaction) >>> 0)
  option(w, options.client, inner => inner.u32(duidOfMac).bytes(clientMac))
  if (server !== undefined) option(w, options.server, inner => inner.bytes(Buffer.from(server, 'hex')))
  option(w, options.addresses, inner => {
    inner.u32(iaid).u32(renewalTime).u32(rebindingTime)
    for (const entry of address === undefined ? [] : [{ address, leaseTime }, ...otherAddresses])
      option(inner, options.address, value =>
        value.bytes(parseAddress(entry.address)).u32(entry.leaseTime).u32(entry.leaseTime),
      )
  })
  // Hundredths of a second (RFC 8415 section 21.9). A message to a specific server starts a new exchange.
  const hundredths = server === undefined ? Math.min(Math.round(100 * elapsed), 0xffff) : 0
  option(w, options.elapsed, inner => inner.u16(hundredths))
  if (hostName !== undefined)
    // Asks the server to register the name in DNS (RFC 4704).
    option(w, options.name, inner =>
      inner.u8(1).sized(8, label => label.bytes(new TextEncoder().encode(hostName))),
    )
  return w.finish()
}

/** Reads an IA_NA option. A valid lifetime of 0 withdraws an address; such addresses are listed last. */
function readAddresses(r: Reader): Partial<DhcpMessage> {
  r.skip(4)
  const [renewalTime, rebindingTime] = [r.u32(), r.u32()]
  const times = { ...(renewalTime > 0 && { renewalTime }), ...(rebindingTime > 0 && { rebindingTime }) }
  const all: { address: string; leaseTime: number }[] = []
  while (r.left > 0) {
    const code = r.u16()
    const value = r.slice(r.u16())
    if (code !== options.address) continue
    const address = formatAddress(value.take(16))
    value.skip(4)
    all.push({ address, leaseTime: value.u32() })
  }
  const [first, ...otherAddresses] = all.sort((a, b) => Number(a.leaseTime === 0) - Number(b.leaseTime === 0))
  return { ...times, ...first, ...(otherAddresses.length > 0 && { otherAddresses }) }
}

/** Returns undefined for relay messages, and for clients whose DUID is not a DUID-LL. */
function decodeMessage(r: Reader): DhcpMessage | undefined {
  const first = r.u32()
  const type = messageTypes[first >>> 24]
  let clientMac: Uint8Array | undefined
  let server: string | undefined
  let elapsed = 0
  let found: Partial<DhcpMessage> = {}
  while (type !== undefined && r.left > 0) {
    const code = r.u16()
    const value = r.slice(r.u16())
    if (code === options.client && value.left === 10 && value.u32() === duidOfMac)
      clientMac = value.rest().slice()
    else if (code === options.server) server = Buffer.from(value.rest()).toString('hex')
    else if (code === options.addresses) found = readAddresses(value)
    else if (code === options.elapsed) elapsed = value.u16() / 100
  }
  if (type === undefined || !clientMac) return undefined
  const common = {
    transaction: first & 0xffffff,
    clientMac,
    ...(server !== undefined && { server }),
    ...(elapsed > 0 && { elapsed }),
  }
  const { address, ...times } = found
  const { otherAddresses } = found
  if (type === 'offer')
    return {
      ...common,
      type,
      ...(address !== undefined && { address }),
      ...(otherAddresses && { otherAddresses }),
    }
  if (type !== 'ack') return { ...common, type, ...(address !== undefined && { requestedAddress: address }) }
  if (address === undefined || !times.leaseTime) return { ...common, type: 'nak' }
  return { ...common, type, address, prefixLength: 128, ...times }
}

/** DHCP for IPv6 (RFC 8415), with single addresses (IA_NA). */
export const dhcp6: Protocol = {
  family: 6,
  etherType: ipv6,
  group: groupMac,
  filter: () => [
    { code: 0x30, jt: 0, jf: 0, k: 20 },
    { code: 0x15, jt: 0, jf: 4, k: udp },
    { code: 0x28, jt: 0, jf: 0, k: 56 },
    { code: 0x15, jt: 1, jf: 0, k: clientPort },
    { code: 0x15, jt: 0, jf: 1, k: serverPort },
    { code: 0x06, jt: 0, jf: 0, k: 0xffffffff },
    { code: 0x06, jt: 0, jf: 0, k: 0 },
  ],
  encode: (message, { mac, addresses }) => {
    const source = linkLocalOf({ addresses })
    if (!source) return undefined
    const [from, to] = isReply(message.type) ? [serverPort, clientPort] : [clientPort, serverPort]
    const content = encodeMessage(message)
    const length = 8 + content.length
    const ends = new Writer(32).bytes(parseAddress(source)).bytes(group).finish()
    const datagram = new Writer(length).u16(from).u16(to).u16(length).u16(0).bytes(content).finish()
    const checksum = ~sumWords(ends, new Writer(8).u32(length).u32(udp).finish(), datagram) & 0xffff || 0xffff
    datagram.set([checksum >>> 8, checksum & 0xff], 6)
    return new Writer(54 + length)
      .bytes(groupMac)
      .bytes(mac)
      .u16(ipv6)
      .u32(0x60000000)
      .u16(length)
      .u8(udp)
      .u8(1)
      .bytes(ends)
      .bytes(datagram)
      .finish()
  },
  decode: frame => {
    const r = new Reader(frame)
    r.skip(12)
    const isIpv6 = r.u16() === ipv6
    r.skip(6)
    const isUdp = r.u8() === udp
    r.skip(33)
    r.skip(2)
    const port = r.u16()
    const length = r.u16()
    r.skip(2)
    if (!isIpv6 || !isUdp || (port !== clientPort && port !== serverPort)) return undefined
    return decodeMessage(r.slice(Math.max(0, length - 8)))
  },
}
