import { familyOf, formatMac } from '@carillon/runtime'
import { nextHopTo, tunnelMacOf } from '@carillon/sockets/unstable'
import { listed } from '../../accept/nftables/nft-table.ts'
import { tunnelPort } from '../../egress/tunnel.ts'
import { bucketCount } from '../buckets/bucket.ts'
import { connectionLabel } from '../buckets/own-bucket-claims.ts'
import type { Search } from '../dsr-peers.ts'
import { forwardProbeChains } from '../paths/forward-probe.ts'
import { probeMagic } from '../return-path/probe-frame.ts'
import { type Mesh, quotedDevices, type TunnelKind, tunnelKinds, tunnels } from '../tunnels.ts'
import { expiryChain, isExpired, renewedSet } from './expiry.ts'
import { isOverdue, lateResetChains, lateResetSets } from './late-reset.ts'
import {
  type Action,
  actionOf,
  type Chain,
  type Elements,
  type FamilySyntax,
  isNotSyn,
  isSyn,
  syntaxes,
  type TableFamily,
} from './syntax.ts'

/** Inputs of `nodeChains`. */
export interface NodeRulesOptions {
  readonly mesh: Mesh
  /** The interfaces on which client traffic arrives. */
  readonly links: readonly string[]
  /** The largest packet that fits into a tunnel without fragmentation. */
  readonly mtu: number
  readonly search: Search
  /** Whether the kernel can redirect outgoing packets, as replies through the tunnel need. */
  readonly hasEgressHook: boolean
  /** Whether this process renews the rules, so that they may expire without it. */
  readonly expires?: boolean
}

/**
 * - `opened`: TCP connections opened to Pods on this node.
 * - `heard`: ACKs from clients on established connections.
 * - `detours`: packets passed on to another node because their connection is unknown here.
 * - `drops`: TCP packets dropped because no node on their detour has their connection.
 * - `resets`: connections reset because that has lasted.
 */
export const counterNames = ['opened', 'heard', 'detours', 'drops', 'resets'] as const

export type CounterName = (typeof counterNames)[number]

/** The chain with the counters, each named by a comment. To list a named counter, nft 1.0 would read all elements of all maps. */
export const countedChain = 'arriving'

/** The chain in which the `netdev` rules continue once the packet's mark is its slot and its priority is the table's choice. */
export const routeChain = 'route'

const families = Object.values(syntaxes)
const device = (kind: TunnelKind): string => `"${tunnels[kind].device}"`
const quoted = (names: readonly string[]): readonly string[] => names.map(name => `"${name}"`)
const decide = (action: Action): string => `meta priority set ${actionOf(action)}`
const isAction = (action: Action): string => `meta priority ${actionOf(action)}`
/** QUIC packets that cannot start a connection (RFC 9000 section 17.2, RFC 9369 section 3.2). */
const isLaterQuic = 'udp dport 443 @th,64,8 & 0xa0 != 0x80'
const isProbe = ({ icmp }: FamilySyntax): string => `${icmp} type echo-reply @th,64,32 ${probeMagic}`

/** The declarations of all sets and maps, other than the bucket tables. Names avoid words that some version of nft reserves. */
export const declarations: readonly (readonly [TableFamily, kind: string, name: string, spec: string])[] = [
  renewedSet,
  ['netdev', 'map', 'first-hop', 'type mark : classid;'],
  ['netdev', 'map', 'next-hop', 'type mark : classid;'],
  ['netdev', 'set', 'kept', 'type mark;'],
  ['netdev', 'set', 'unscanned', 'type mark;'],
  // The keys of `as-last`. Before Linux 6.5, a rule cannot test a key against a map.
  ['netdev', 'set', 'peers', 'type classid;'],
  ['netdev', 'map', 'as-last', 'type classid : classid;'],
  ['netdev', 'map', 'as-detour', 'type classid : classid;'],
  ['netdev', 'set', 'senders', 'type classid . ether_addr;'],
  ...families.flatMap(syntax => {
    const { ip, icmp, type } = syntax
    const flows = `type ${type} . inet_service . ${type}; flags dynamic, timeout; size 65535;`
    return [
      ['netdev', 'map', `vips-${ip}`, `type ${type} : verdict;`],
      ['netdev', 'set', `addresses-${ip}`, `type ${type};`],
      ['netdev', 'map', `chosen-${ip}`, `type classid : ${type};`],
      ['netdev', 'map', `last-${ip}`, `type classid : ${type};`],
      ['netdev', 'map', `probers-${ip}`, `typeof ${icmp} id : ${ip} daddr;`],
      ...tunnelKinds.map(kind => [ip, 'map', `to-${kind}`, `type classid : ${type};`] as const),
      [ip, 'set', 'addresses', `type ${type};`],
      [ip, 'set', 'nodes', `type ${type};`],
      [ip, 'map', 'vips', `type ${type} : verdict;`],
      [ip, 'map', 'announcers', `type ${type} : classid;`],
      [ip, 'set', 'proven', `type ${type} . ifname;`],
      [ip, 'set', 'deferred', `${flows} timeout 10s;`],
      ...lateResetSets(syntax).map(([name, spec]) => [ip, 'set', name, spec] as const),
    ] as const
  }),
]

/** The chains that decide, from the bucket alone, where a packet of an unknown connection goes. */
function routingChains({ search, expires }: NodeRulesOptions): readonly Chain[] {
  const ifExpired = (match: string, then = ''): readonly string[] =>
    expires ? [`${match} ${isExpired} ${decide('expired')} ${then}`] : []
  const whileUnsure = (action: Action): readonly string[] =>
    search === 'flood' ? [isNotSyn, isLaterQuic].map(match => `${match} ${decide(action)} goto receive`) : []
  const chains: Readonly<Record<string, readonly string[]>> = {
    [routeChain]: [
      ...tunnelKinds.map(kind => `iifname ${device(kind)} goto from-${kind}`),
      ...ifExpired('', 'goto receive'),
      'meta priority != @peers goto from-chosen',
      // Fragments need reassembly, and this node may have the connection itself.
      ...families.map(({ fragment }) => `${fragment} goto receive`),
      'meta mark @kept goto receive',
      `meta mark & ${2 ** 32 - bucketCount} @unscanned goto receive`,
      'meta mark set 0',
      ...families.map(
        ({ ip }) =>
          `meta protocol ${ip} fwd ${ip} to meta priority map @chosen-${ip} device ${device('chosen')}`,
      ),
    ],
    // If the table selects another node here, the sender has a different table.
    'from-chosen': [
      ...whileUnsure('flood'),
      // Accept it if all nodes know this node's claim. They may not know the new choice yet.
      `${isSyn} meta priority @peers meta mark @kept ${decide('end')}`,
      `${isSyn} meta priority set meta priority map @as-last`,
      `${isSyn} goto receive`,
      'meta priority set meta priority map @as-detour',
      'meta priority set meta mark map @first-hop',
      'goto receive',
    ],
    'from-detour': [
      ...whileUnsure('flood'),
      `${isAction('ignore')} ${decide('end')}`,
      'meta priority set meta priority map @as-last',
      'meta priority set meta mark map @next-hop',
      `meta priority . ether saddr @senders ${decide('end')}`,
      'goto receive',
    ],
    'from-last': [
      ...whileUnsure('drop'),
      ...(search === 'settling' ? [`${isLaterQuic} ${decide('drop')} goto receive`] : []),
      decide('end'),
      `${isNotSyn} ${decide('drop')}`,
      'goto receive',
    ],
    receive: [
      // Expired rules still pass on detours, which belong to established connections.
      ...ifExpired(isSyn),
      ...ifExpired(`meta l4proto udp ${isAction('end')}`),
      'meta mark set 0 accept',
    ],
  }
  return Object.entries(chains).map(([name, rules]) => ({ table: 'netdev', name, rules }))
}

function deviceChains({ links, hasEgressHook }: NodeRulesOptions): readonly Chain[] {
  const ingress: Chain = {
    table: 'netdev',
    name: 'from-links',
    hook: `filter hook ingress devices = ${listed([...quoted(links), ...quotedDevices])} priority 0`,
    rules: [
      // The chain sees the packet again on the VLAN interface, without the tag.
      'ether type vlan accept',
      ...families.flatMap(syntax => [
        `${isProbe(syntax)} fwd ${syntax.ip} to ${syntax.icmp} id map @probers-${syntax.ip} device ${device('last')}`,
        `${syntax.ip} daddr vmap @vips-${syntax.ip}`,
      ]),
    ],
  }
  if (!hasEgressHook || links.length === 0) return [ingress]
  const rules = families.map(
    ({ ip }) =>
      `${ip} saddr @addresses-${ip} fwd ${ip} to meta priority map @last-${ip} device ${device('last')}`,
  )
  const hook = `filter hook egress devices = ${listed(quoted(links))} priority 0`
  return [ingress, { table: 'netdev', name: 'to-links', hook, rules }]
}

/** The chains that run after conntrack. They carry out the decision of `routingChains` if the connection is unknown. */
function ipChains(syntax: FamilySyntax, options: NodeRulesOptions): readonly Chain[] {
  const { mesh, links, mtu, search } = options
  const { family, ip, error, headers } = syntax
  const isElsewhere = `iifname != ${listed([...quoted(links), ...quotedDevices])} accept`
  const count = (name: CounterName, verdict = ''): string => `counter ${verdict} comment "${name}"`
  const pass = (kind: TunnelKind): string => `dup to meta priority map @to-${kind} device ${device(kind)}`
  const clamp = `tcp option maxseg size > ${mtu - headers} tcp option maxseg size set ${mtu - headers}`
  const label = `ct label set ${connectionLabel}`
  const isTunnel = `${ip} saddr @nodes ${ip} daddr @nodes udp dport ${tunnelPort}`
  const chain = (name: string, hook: string | undefined, ...rules: readonly string[]): Chain => ({
    table: ip,
    name,
    rules,
    ...(hook !== undefined && { hook }),
  })
  const copies = Array.from(
    mesh.peers.values(),
    peer => `dup to ${nextHopTo(peer, family, tunnels.last.range)} device ${device('last')}`,
  )
  return [
    // Before reassembly. `dup` sends a reply on without the checks of the forward path, which has never seen its connection.
    chain(
      'relay',
      'filter hook prerouting priority -450',
      `${isProbe(syntax)} drop`,
      `iifname ${device('last')} ${ip} saddr @addresses ${ip} daddr != @addresses dup to ${ip} daddr drop`,
    ),
    // After the conntrack lookup and before any DNAT.
    chain(
      countedChain,
      'filter hook prerouting priority -150',
      `${ip} daddr != @addresses accept`,
      isElsewhere,
      `tcp flags & syn == syn ${clamp}`,
      `iifname ${listed(quotedDevices)} ${label}`,
      `ct state established tcp flags & (syn | ack) == ack ${count('heard', 'accept')}`,
      'ct state { established, related } accept',
      'ct status dnat accept',
      `${pass('chosen')} drop`,
      `${pass('detour')} ${count('detours', 'drop')}`,
      `${pass('last')} ${count('detours', 'drop')}`,
      `${isAction('flood')} ${count('detours', 'goto flood')}`,
      `${isAction('drop')} drop`,
      `meta priority != ${actionOf('end')} accept`,
      `${isSyn} ${count('opened', 'accept')}`,
      // An `invalid` packet may be a late segment of a live connection, which must not be reset.
      `${isNotSyn} ct state new jump remember`,
      `${isNotSyn} ct state new ${isOverdue(syntax)} ${count('resets', 'goto send-reset')}`,
      `${isNotSyn} ${count('drops', 'drop')}`,
      `${error} drop`,
    ),
    chain('flood', undefined, ...(search === 'flood' ? copies : []), 'drop'),
    ...lateResetChains(syntax),
    chain(
      'pods',
      'nat hook prerouting priority -110',
      isElsewhere,
      `${isAction('expired')} accept`,
      `${ip} daddr vmap @vips`,
    ),
    // After NAT has restored the VIP as the source.
    chain(
      'leaving',
      'filter hook postrouting priority 110',
      `ct label ${connectionLabel} ct direction reply ${ip} saddr @addresses goto reply-path`,
    ),
    chain(
      'reply-path',
      undefined,
      `tcp flags & syn == syn ${clamp}`,
      `${ip} saddr . oifname != @proven meta priority set ${ip} saddr map @announcers`,
    ),
    // Each tunnelled flow has its own UDP source port, and would fill the conntrack table.
    ...['prerouting', 'output'].map(hook =>
      chain(`tunnel-${hook}`, `filter hook ${hook} priority -300`, `${isTunnel} notrack`),
    ),
    chain(
      'tunnel-input',
      'filter hook input priority filter',
      `udp dport ${tunnelPort} ${ip} saddr != @nodes drop`,
    ),
  ]
}

/** The maps from actions to next hops and to other actions, and the first renewal. */
export function peerElements(mesh: Mesh): readonly Elements[] {
  const peers = [...mesh.peers.values()]
  const converted = (action: Action): Elements['entries'] =>
    peers.map(({ mark }) => [actionOf('chosen', mark), actionOf(action, mark)])
  const senders = peers.map(
    ({ mark, address }) =>
      [`${actionOf('detourUnlessSender', mark)} . ${formatMac(tunnelMacOf(address))}`] as const,
  )
  const addresses = new Set([mesh.address, ...peers.map(({ address }) => address)])
  return [
    { table: 'netdev', set: 'renewed', entries: [[0]] },
    { table: 'netdev', set: 'peers', entries: peers.map(({ mark }) => [actionOf('chosen', mark)]) },
    { table: 'netdev', set: 'as-last', entries: converted('last') },
    { table: 'netdev', set: 'as-detour', entries: converted('detour') },
    { table: 'netdev', set: 'senders', entries: senders },
    ...families.flatMap(({ family, ip }): readonly Elements[] => {
      const hops = (kind: TunnelKind, action: Action = kind): Elements['entries'] =>
        peers.map(peer => [actionOf(action, peer.mark), nextHopTo(peer, family, tunnels[kind].range)])
      const probers = peers.map(peer => [peer.mark, nextHopTo(peer, family, tunnels.last.range)] as const)
      const nodes = [...addresses].filter(address => familyOf(address) === family)
      return [
        { table: 'netdev', set: `chosen-${ip}`, entries: hops('chosen') },
        { table: 'netdev', set: `last-${ip}`, entries: hops('last') },
        { table: 'netdev', set: `probers-${ip}`, entries: probers },
        { table: ip, set: 'to-chosen', entries: hops('chosen') },
        { table: ip, set: 'to-last', entries: hops('last') },
        {
          table: ip,
          set: 'to-detour',
          entries: [...hops('detour'), ...hops('detour', 'detourUnlessSender')],
        },
        { table: ip, set: 'nodes', entries: nodes.map(address => [address]) },
      ]
    }),
  ]
}

/**
 * The chains that do not depend on Services.
 *
 * The chain of a VIP (`vipRules`) hashes the client to a bucket, and looks up the bucket's node. A packet from a client for another
 * node is tunnelled at once, so the ingress node keeps no state. Any other packet meets conntrack: a known connection is delivered,
 * a new one is translated to a local Pod, and the rest follow the detour of their bucket (`detoursOf`), whose last node drops them.
 *
 * Replies leave directly on the interfaces that are proven for their VIP, and otherwise through the node that announces the VIP.
 */
export const nodeChains = (options: NodeRulesOptions): readonly Chain[] => [
  ...routingChains(options),
  ...deviceChains(options),
  expiryChain,
  ...families.flatMap(syntax => [...ipChains(syntax, options), ...forwardProbeChains(syntax)]),
]
