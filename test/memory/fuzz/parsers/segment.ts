import { decodeArp, decodeEthernet, decodeIpv6, decodeNdp, etherTypes } from '@carillon/arp'
import { parseAddress } from '@carillon/runtime'
import { icmp6Checksum } from '../../../../packages/arp/src/wire/icmp6.ts'
import { dhcp4 } from '../../../../packages/dhcp/src/dhcp4.ts'
import { dhcp6 } from '../../../../packages/dhcp/src/dhcp6.ts'
import type { Protocol } from '../../../../packages/dhcp/src/protocol.ts'
import { decodePacket } from '../../../../packages/vrrp/src/wire/packet.ts'
import { coded, kindsOf, type Parser } from '../parser.ts'

const dhcp = (name: string, protocol: Protocol): Parser => ({
  name,
  read: bytes =>
    coded(() => {
      const message = protocol.decode(bytes)
      if (!message) return 'another protocol'
      const { type, transaction, clientMac, ...options } = message
      return `${type} with ${Object.keys(options).join(' ')}`
    }),
})

/** Frames of the local segment. */
export const segmentParsers: readonly Parser[] = [
  {
    name: 'arp-frame',
    read: bytes =>
      coded(() => {
        const { etherType, payload } = decodeEthernet(bytes)
        if (etherType !== etherTypes.arp) return 'another type'
        const { operation } = decodeArp(payload)
        return operation < 3 ? `operation ${operation}` : 'another operation'
      }),
  },
  {
    name: 'ndp-frame',
    read: bytes =>
      coded(() => {
        const { payload, source, destination } = decodeIpv6(decodeEthernet(bytes).payload)
        const { message, options } = decodeNdp(payload, source, destination)
        return `${message} with ${options.length} options`
      }),
  },
  {
    name: 'ndp-message',
    // The checksum is repaired: otherwise hardly any mutation would reach the options.
    read: bytes =>
      coded(() => {
        const [source, destination] = [parseAddress('fe80::1'), parseAddress('ff02::1:ff00:2')]
        const checksum = icmp6Checksum(source, destination, bytes)
        const repaired = bytes.map((byte, i) => (i === 2 ? checksum >> 8 : i === 3 ? checksum : byte))
        const { message, options } = decodeNdp(repaired, source, destination)
        return `${message} with ${kindsOf(options.map(({ option }) => (typeof option === 'string' ? option : 'unknown')))}`
      }),
  },
  dhcp('dhcp-frame', dhcp4),
  dhcp('dhcp6-frame', dhcp6),
  {
    name: 'vrrp-frame',
    // Not `coded`: it never throws.
    read: bytes => {
      const read = decodePacket(bytes)
      return typeof read === 'string' ? read : `version ${read.version} from ${read.source.length} bytes`
    },
  },
]
