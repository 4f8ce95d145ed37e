import { socketsIn } from '../../../../packages/host/src/health/listeners.ts'
import { isRedirected } from '../../../../packages/host/src/health/redirections.ts'
import { parseConnections } from '../../../../packages/sockets/src/connections/proc-connections.ts'
import { nftablesEvent, routingChange } from '../../../../packages/sockets/src/kernel-changes.ts'
import { readMarkedAddress } from '../../../../packages/sockets/src/loopback-addresses.ts'
import { readConnection } from '../../../../packages/sockets/src/netlink/connection.ts'
import { readConntrackEntry } from '../../../../packages/sockets/src/netlink/conntrack.ts'
import { readMark } from '../../../../packages/sockets/src/netlink/mark-rule.ts'
import {
  type NetlinkMessage,
  readErrno,
  readErrorText,
  readMessages,
} from '../../../../packages/sockets/src/netlink/message.ts'
import { readNeighbour } from '../../../../packages/sockets/src/netlink/neighbour.ts'
import { linkOf, readReplaceableRoute, tableOf } from '../../../../packages/sockets/src/netlink/route.ts'
import { LinkTable } from '../../../../packages/sockets/src/netlink/table.ts'
import { readVxlan } from '../../../../packages/sockets/src/netlink/vxlan.ts'
import { defaultLink4, defaultLink6 } from '../../../../packages/sockets/src/routing/default-route.ts'
import { coded, kindsOf, type Parser, textOf } from '../parser.ts'

const zones = { interfaceIndex: () => 2, interfaceName: () => 'eth0' }

/** The keys of an object or the type of another value: an outcome that does not depend on addresses. */
const shapeOf = (value: unknown): string =>
  typeof value === 'object' && value !== null ? Object.keys(value).join('+') : typeof value

/** A parser that passes every message of a netlink datagram to each reader. The corpus is little-endian. */
const netlink = (name: string, ...readers: readonly ((message: NetlinkMessage) => unknown)[]): Parser => ({
  name: `netlink-${name}`,
  async read(bytes) {
    const outcomes: string[] = []
    for (const read of readers)
      outcomes.push(
        await coded(() => kindsOf(Array.from(readMessages(bytes), message => shapeOf(read(message))))),
      )
    return outcomes.join(', ')
  },
})

const linkTable = (bytes: Uint8Array): Promise<string> =>
  coded(() => {
    const table = new LinkTable()
    for (const message of readMessages(bytes)) table.apply(message)
    return kindsOf(table.current().flatMap(link => [link, ...link.addresses].map(shapeOf)))
  })

/** Netlink messages, the tables in /proc/net, and firewall rule listings. */
export const kernelParsers: readonly Parser[] = [
  { name: 'netlink-link-table', read: linkTable },
  netlink('address', message => readMarkedAddress(message, 1)),
  netlink('route', tableOf, linkOf, message => readReplaceableRoute(message, 100), readErrno, readErrorText),
  netlink('rule', message => readMark(message, 100, 0xff00)),
  netlink('vxlan', readVxlan),
  netlink('neighbour', readNeighbour),
  netlink('socket', message => readConnection(message, zones)),
  netlink('conntrack', readConntrackEntry),
  netlink('routing-event', routingChange),
  netlink('nftables-event', nftablesEvent),
  {
    name: 'proc-sockets',
    read: async bytes => {
      const table = textOf(bytes)
      const connections = await coded(() => `${parseConnections(table, true).length > 0}`)
      return `${connections}, ${await coded(() => `${socketsIn(table, '0A').length > 0}`)}`
    },
    words: [' 01 ', ' 0A ', ':', '\n'],
  },
  {
    name: 'proc-routes',
    read: bytes => `${typeof defaultLink4(textOf(bytes))}, ${typeof defaultLink6(textOf(bytes))}`,
  },
  {
    name: 'firewall-rules',
    read: bytes => `${isRedirected(textOf(bytes), 80)}`,
    words: ['dnat ', 'dport ', '{', '}', ',', '-', ':'],
  },
]
