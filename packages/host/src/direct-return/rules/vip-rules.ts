import { createHash } from 'node:crypto'
import { listed } from '../../accept/nftables/nft-table.ts'
import type { TargetEndpoint } from '../../accept/targets.ts'
import { bucketCount, listBuckets } from '../buckets/bucket.ts'
import type { BucketTable } from '../buckets/bucket-table.ts'
import { connectionLabel } from '../buckets/own-bucket-claims.ts'
import type { DsrPort } from '../dsr-services.ts'
import { type Mesh, quotedDevices } from '../tunnels.ts'
import type { DetourRules } from './detour-rules.ts'
import { routeChain } from './node-rules.ts'
import { actionOf, flowOf, isNotSyn, isSyn, type RulesPart, syntaxOf } from './syntax.ts'

/** A port with everything that its rules depend on. */
export interface PortRouting {
  readonly port: DsrPort
  /** Undefined: kube-proxy takes new connections. */
  readonly table: BucketTable | undefined
  readonly detours: DetourRules
  /** The Pods on this node that take new connections. */
  readonly pods: readonly TargetEndpoint[]
  /** `pods` also take the connections that arrive from a client, whatever the table says. See `DsrPort.standbyPods`. */
  readonly isStandby?: boolean
}

/** Inputs of `vipRules`. */
export interface VipRouting {
  readonly address: string
  readonly ports: readonly PortRouting[]
  /** The peer that announces the VIP and relays replies. Undefined: replies always leave directly. */
  readonly relay: string | undefined
  /** The interfaces on which direct replies are known to pass. */
  readonly proven: readonly string[]
}

/** A bucket table in the kernel: a map and a chain. Both are named after the content, so a restarted speaker can reuse them. */
export interface TableMap {
  readonly name: string
  readonly rules: readonly string[]
  /** The elements of the map. Buckets of this node have none. */
  readonly elements: () => readonly string[]
}

/** The rules of a VIP, with the bucket tables and detours that they refer to. */
export interface VipRules extends RulesPart {
  readonly tables: readonly TableMap[]
  readonly detours: readonly DetourRules[]
}

export const tableMapPrefix = 'buckets-'

const protocolNumbers: Readonly<Record<string, number>> = { tcp: 6, udp: 17 }

function tableMapOf({ key, owned }: BucketTable, { peers }: Mesh): TableMap {
  const marks = [...owned.keys()].map(node => peers.get(node)?.mark)
  const name = tableMapPrefix + createHash('sha256').update(`${key} ${marks}`).digest('hex').slice(0, 16)
  return {
    name,
    rules: [
      `meta priority set ${actionOf('end')}`,
      `meta priority set meta mark & ${bucketCount - 1} map @${name}`,
      `goto ${routeChain}`,
    ],
    elements: () =>
      [...owned.values()].flatMap((buckets, i) => {
        const mark = marks[i]
        return mark === undefined
          ? []
          : listBuckets(buckets).map(one => `${one} : ${actionOf('chosen', mark)}`)
      }),
  }
}

/** Sets the packet's mark to its slot, and continues with the bucket table. An ICMP error has the bucket of the quoted packet. */
function hashRules(
  { port, detours, isStandby }: PortRouting,
  table: TableMap | undefined,
  { peers }: Mesh,
): readonly string[] {
  const { ip, error, inner } = syntaxOf(port.address)
  const then = table ? `goto ${table.name}` : `meta priority set ${actionOf('ignore')} goto ${routeChain}`
  const hash = (client: string, next = then): string =>
    `meta mark set jhash ${client} mod ${bucketCount} seed ${port.seed} offset ${detours.firstSlot} ${next}`
  const acceptHere = `meta priority set ${actionOf('end')} goto ${routeChain}`
  const fromClient = `tcp dport ${port.port} ${isSyn} iifname != ${listed(quotedDevices)}`
  // A peer that this node cannot reach may have the connection, and kube-proxy would get it reset at once.
  const dropsUnknown =
    !table && port.protocol === 'tcp' && port.endpoints.some(({ node = '' }) => peers.has(node))
  const midStream = `tcp dport ${port.port} ${isNotSyn} ${hash(`${ip} saddr . th sport`, acceptHere)}`
  return [
    ...(dropsUnknown ? [midStream] : []),
    ...(isStandby ? [`${fromClient} ${hash(`${ip} saddr . th sport`, acceptHere)}`] : []),
    `${port.protocol} dport ${port.port} ${hash(`${ip} saddr . th sport`)}`,
    `${error} ${inner.protocol} ${protocolNumbers[port.protocol]} ${inner.sport} ${port.port} ${hash(`${inner.daddr} . ${inner.dport}`)}`,
  ]
}

/** Translates a new connection to one of this node's Pods. Without a table or a local Pod, kube-proxy takes the connection. */
function podRules({ port, table, pods }: PortRouting): readonly string[] {
  const { address, protocol, clients } = port
  const { ip } = syntaxOf(address)
  const match = `${protocol} dport ${port.port}`
  // Such a packet gets here only if the `netdev` table is missing. Translating it would reset a connection of another node.
  const midStream = protocol === 'tcp' ? [`${match} ${isNotSyn} drop`] : []
  if (!table) return []
  // The sender has a different table. The tables usually agree by the time of the SYN's retransmission.
  const deferred = `${match} ${flowOf(ip)} != @deferred add @deferred { ${flowOf(ip)} } drop`
  if (pods.length === 0) return protocol === 'tcp' ? [...midStream, deferred] : []
  const choice = listed(pods.map((pod, i) => `${i} : ${pod.address} . ${pod.port}`))
  return [
    ...midStream,
    ...(clients ? [`${match}${clients.length > 0 ? ` ${ip} saddr != ${listed(clients)}` : ''} drop`] : []),
    `${match} ct label set ${connectionLabel} dnat ${ip} addr . port to numgen random mod ${pods.length} map ${choice}`,
  ]
}

/** The chains and map elements of one VIP. See `nodeChains` for the path of a packet. */
export function vipRules({ address, ports, relay, proven }: VipRouting, mesh: Mesh): VipRules {
  const { ip } = syntaxOf(address)
  const name = `vip-${address.replaceAll(':', '_')}`
  const tables = ports.map(({ table }) => table && tableMapOf(table, mesh))
  const relayMark = mesh.peers.get(relay ?? '')?.mark
  return {
    tables: tables.filter(table => table !== undefined),
    detours: ports.map(({ detours }) => detours),
    chains: [
      { table: 'netdev', name, rules: ports.flatMap((port, i) => hashRules(port, tables[i], mesh)) },
      { table: ip, name, rules: ports.flatMap(podRules) },
    ],
    elements: [
      { table: 'netdev', set: `vips-${ip}`, entries: [[address, `goto ${name}`]] },
      { table: 'netdev', set: `addresses-${ip}`, entries: [[address]] },
      { table: ip, set: 'vips', entries: [[address, `goto ${name}`]] },
      { table: ip, set: 'addresses', entries: [[address]] },
      { table: ip, set: 'announcers', entries: relayMark ? [[address, actionOf('last', relayMark)]] : [] },
      { table: ip, set: 'proven', entries: proven.map(link => [`${address} . "${link}"`]) },
    ],
  }
}
