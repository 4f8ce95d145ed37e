import { type Family, familyOf } from '@carillon/runtime'

/** The name of the nftables tables for direct server return. */
export const directTable = 'carillon-direct'

/** The `netdev` table sees packets before conntrack, and the other two after it. */
export const tableFamilies = ['netdev', 'ip', 'ip6'] as const

export type TableFamily = (typeof tableFamilies)[number]

/** Input for `nft -f` that removes the tables. */
export const noDirectRules: string = tableFamilies
  .map(family => `add table ${family} ${directTable}\ndelete table ${family} ${directTable}\n`)
  .join('')

/** The nftables keywords and header offsets of an IP family. */
export interface FamilySyntax {
  readonly family: Family
  readonly ip: 'ip' | 'ip6'
  readonly icmp: 'icmp' | 'icmpv6'
  readonly type: string
  /** Matches fragments. */
  readonly fragment: string
  /** Matches the ICMP errors that concern a connection. */
  readonly error: string
  /** Fields of the packet quoted in an ICMP error. Its source is the VIP. */
  readonly inner: Readonly<Record<'protocol' | 'daddr' | 'sport' | 'dport', string>>
  /** The size of the IP and TCP headers. */
  readonly headers: number
}

export const syntaxes: Readonly<Record<Family, FamilySyntax>> = {
  4: {
    family: 4,
    ip: 'ip',
    icmp: 'icmp',
    type: 'ipv4_addr',
    fragment: 'ip frag-off & 0x3fff != 0',
    error: 'icmp type destination-unreachable',
    inner: { protocol: '@th,136,8', daddr: '@th,192,32', sport: '@th,224,16', dport: '@th,240,16' },
    headers: 40,
  },
  6: {
    family: 6,
    ip: 'ip6',
    icmp: 'icmpv6',
    type: 'ipv6_addr',
    fragment: 'ip6 nexthdr 44',
    error: 'icmpv6 type { destination-unreachable, packet-too-big }',
    inner: { protocol: '@th,112,8', daddr: '@th,256,128', sport: '@th,384,16', dport: '@th,400,16' },
    headers: 60,
  },
}

export const isSyn = 'tcp flags & (syn | ack) == syn'
export const isNotSyn = 'tcp flags & (syn | ack) != syn'

/** The key of a TCP connection in a set. */
export const flowOf = (ip: string): string => `${ip} saddr . tcp sport . ${ip} daddr`

export const syntaxOf = (address: string): FamilySyntax => syntaxes[familyOf(address)]

/**
 * What to do with a packet if conntrack does not know its connection. The `netdev` rules decide that, and leave the decision
 * in the packet's priority, which no other program uses on incoming packets. The mark could not carry it past CNI plugins.
 */
const actions = {
  /** Send it to a peer through the tunnel of the same name. */
  chosen: 0xca01,
  last: 0xca02,
  detour: 0xca03,
  /** Like `detour`, unless the packet has come from that peer. */
  detourUnlessSender: 0xca04,
  /** Accept a new connection here, and drop the packets of any other; see `lateResetChains`. */
  end: 0xca05,
  /** Leave it to kube-proxy. */
  ignore: 0xca06,
  /** Copy it to all peers. */
  flood: 0xca07,
  drop: 0xca08,
  /** Leave it to kube-proxy, because no speaker keeps the rules up to date. */
  expired: 0xca09,
} as const

export type Action = keyof typeof actions

/** An action for the peer with this mark, as an nftables priority. The low four bits stay 0, because queues classify by them. */
export const actionOf = (action: Action, mark = 0): string =>
  `${actions[action].toString(16)}:${(mark << 4).toString(16)}`

/** A chain of one of the tables. */
export interface Chain {
  readonly table: TableFamily
  readonly name: string
  /** The type and hook of a base chain. */
  readonly hook?: string
  readonly rules: readonly string[]
}

/** Elements of a set or map. */
export interface Elements {
  readonly table: TableFamily
  readonly set: string
  /** Keys with their values. The elements of a set have none. */
  readonly entries: readonly (readonly [key: string | number, value?: string])[]
}

/** A part of the ruleset that is replaced as a whole. No two parts have a chain or an element in common. */
export interface RulesPart {
  readonly chains: readonly Chain[]
  readonly elements: readonly Elements[]
}
