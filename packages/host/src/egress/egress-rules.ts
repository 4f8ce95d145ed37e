import { familyOf } from '@carillon/runtime'
import { tunnelMask } from '@carillon/sockets/unstable'
import type { EgressPod } from './egress-pods.ts'
import { tunnelDevice, tunnelPort } from './tunnel.ts'

/** Inputs of `egressRules`. */
export interface EgressRulesOptions {
  /** This node. */
  readonly node: string
  readonly pods: readonly EgressPod[]
  /** The firewall mark that routes to each peer node, by name. */
  readonly marks: ReadonlyMap<string, number>
  /** The firewall mark of each local egress IP that has its own routing table. */
  readonly tables: ReadonlyMap<string, number>
  /** Destinations that are exempt from SNAT. */
  readonly inside: readonly string[]
  /** The node addresses that may send tunnel packets. */
  readonly nodeAddresses: readonly string[]
  /** How long the rules stay effective after they are loaded. */
  readonly validSeconds: number
}

export const egressTableName = 'carillon-egress'

/** The nftables table for egress, with its family. */
export const egressTable: string = `inet ${egressTableName}`

/**
 * Drops tunnel packets until the real rules are loaded. Otherwise an early packet, and with it the rest of
 * its connection, would leave without SNAT. Matches the device, because the tunnels of direct server return use
 * the same UDP port. Fails if the table exists.
 */
export const closedTunnel: string = [
  `create table ${egressTable}`,
  `add chain ${egressTable} closed { type filter hook prerouting priority raw; }`,
  `add rule ${egressTable} closed iifname "${tunnelDevice}" drop`,
  '',
].join('\n')

/** Input for `nft -f` that removes the table. */
export const noEgressRules: string = `add table ${egressTable}\ndelete table ${egressTable}\n`

/** Fails unless the rules are loaded. Unlike `listEgressTable`, it prints no set. */
export const egressPresenceCheck: string = `list chain ${egressTable} leaving\n`

/** Prints the table, including a packet counter for each local Pod. Each load resets the counters. */
export const listEgressTable: string = `list table ${egressTable}\n`

/** Parses the packet count of each Pod IP from the output of `listEgressTable`. */
export const packetsIn = (printed: string): ReadonlyMap<string, number> =>
  new Map(
    [...printed.matchAll(/([\da-f.:]+) [^,{}]*?counter packets (\d+)/g)].map(([, address = '', packets]) => [
      address,
      Number(packets),
    ]),
  )

const families = [
  { family: 4, ip: 'ip' },
  { family: 6, ip: 'ip6' },
] as const

/** Sets Carillon's bits of the firewall mark. The other bits belong to CNI plugins and kube-proxy. */
const markWith = (value: number): string =>
  `meta mark set meta mark & 0x${(0xffffffff - tunnelMask).toString(16)} | 0x${value.toString(16)}`

/**
 * Input for `nft -f` that replaces the egress rules in one transaction.
 *
 * A Pod's outbound packets are marked for the node that holds the egress IP, and routed there through the
 * tunnel. That node applies SNAT, and marks the replies for the Pod's node. The SNAT runs before the CNI
 * plugin's masquerading, which then skips the connection.
 */
export function egressRules(options: EgressRulesOptions): string {
  const { node, pods, marks, tables, inside, nodeAddresses, validSeconds } = options
  const lines: string[] = []
  const leaving: string[] = []
  const sources: string[] = []
  const tunnel: string[] = []
  for (const { family, ip } of families) {
    // With `type` instead of `typeof`, nft 1.1 creates sets that crash nft 1.0, and so any kube-proxy that
    // ships it.
    const key = `typeof ${ip} saddr`
    const own = pods.filter(({ address }) => familyOf(address) === family)
    const map = (name: string, entries: readonly (readonly [string, string])[]): void => {
      const elements = entries.map(([pod, value]) => `${pod} timeout ${validSeconds}s : ${value}`).join(', ')
      lines.push(
        `  map ${name}${family} { ${key} : ${ip} saddr; flags timeout;${elements && ` elements = { ${elements} };`} }`,
      )
    }
    const set = (name: string, flags: string, elements: readonly string[]): void => {
      lines.push(
        `  set ${name}${family} { ${key}; flags ${flags};${elements.length > 0 ? ` elements = { ${elements.join(', ')} };` : ''} }`,
      )
    }
    const timed = (name: string, addresses: Iterable<string>, more = ''): void =>
      set(
        name,
        `timeout${more}`,
        [...new Set(addresses)].map(address => `${address} timeout ${validSeconds}s`),
      )
    /** Declares one address set per mark, and returns the rules that set the marks. */
    const marked = (
      name: string,
      match: string,
      entries: readonly (readonly [address: string, mark: number | undefined])[],
    ): readonly string[] =>
      [...new Set(entries.flatMap(([, mark]) => mark ?? []))].map(mark => {
        timed(
          `${name}${mark}-`,
          entries.flatMap(([address, of]) => (of === mark ? address : [])),
        )
        return `    ${match} @${name}${mark}-${family} ${markWith(mark)}`
      })
    map(
      'source',
      own.flatMap(pod => (pod.owner === undefined ? [] : [[pod.address, pod.source]])),
    )
    // SNAT to the Pod's own IP keeps later chains from masquerading tunnelled packets.
    map(
      'self',
      own.map(({ address }) => [address, address]),
    )
    const addresses = own.filter(({ owner }) => owner === node).map(({ source }) => source)
    timed(
      'seen',
      own.flatMap(pod => (pod.node === node ? pod.address : [])),
      '; counter',
    )
    timed(
      'lost',
      own.flatMap(pod => (pod.owner === undefined ? pod.address : [])),
    )
    timed(
      'pod',
      own.flatMap(pod => (pod.owner === undefined ? [] : pod.address)),
    )
    timed('address', addresses)
    set(
      'inside',
      'interval; auto-merge',
      inside.filter(prefix => familyOf(prefix.replace(/\/.*/, '')) === family),
    )
    set(
      'end',
      'interval',
      nodeAddresses.filter(address => familyOf(address) === family),
    )
    const original = `ct direction original ${ip} daddr != @inside${family} fib daddr type unicast ${ip} saddr`
    const outside = `iifname != "${tunnelDevice}" ${original}`
    leaving.push(
      `    ${ip} saddr @seen${family}`,
      `    iifname "${tunnelDevice}" ct direction original ${ip} saddr != @pod${family} drop`,
      `    ${outside} @lost${family} drop`,
      ...marked(
        'owner',
        outside,
        own.map(pod => [pod.address, marks.get(pod.owner ?? '')]),
      ),
      ...marked(
        'table',
        original,
        own.map(pod => [pod.address, pod.owner === node ? tables.get(pod.source) : undefined]),
      ),
      ...marked(
        'home',
        `ct direction reply ct reply ${ip} daddr @address${family} ${ip} daddr`,
        own.map(pod => [pod.address, marks.get(pod.node)]),
      ),
    )
    tunnel.push(`    udp dport ${tunnelPort} ${ip} saddr != @end${family} drop`)
    sources.push(
      `    oifname "${tunnelDevice}" snat ${ip} to ${ip} saddr map @self${family}`,
      `    ${ip} daddr != @inside${family} snat ${ip} to ${ip} saddr map @source${family}`,
    )
  }
  const chain = (name: string, hook: string, rules: readonly string[]): readonly string[] => [
    `  chain ${name} {`,
    `    type ${hook}; policy accept;`,
    ...rules,
    '  }',
  ]
  return [
    noEgressRules.trimEnd(),
    `table ${egressTable} {`,
    ...lines,
    // Runs after DNAT, so that traffic to cluster Services is recognised as internal.
    ...chain('leaving', 'filter hook prerouting priority -90', leaving),
    ...chain('sources', 'nat hook postrouting priority 99', sources),
    ...chain('arriving', 'filter hook input priority filter', tunnel),
    ...chain('sizes', 'filter hook forward priority -150', [
      `    oifname "${tunnelDevice}" tcp flags & (syn | rst) == syn tcp option maxseg size set rt mtu`,
    ]),
    // Clear the mark, which the encapsulating packet would inherit.
    ...chain('marks', 'filter hook postrouting priority 110', [
      `    oifname "${tunnelDevice}" meta mark set meta mark and ${0xffffffff - tunnelMask}`,
    ]),
    '}',
    '',
  ].join('\n')
}
