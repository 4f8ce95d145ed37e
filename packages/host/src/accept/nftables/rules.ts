import { createHash } from 'node:crypto'
import type { Snapshot } from '@carillon/model'
import { type Family, familyOf, formatEndpoint } from '@carillon/runtime'
import { type FamilySyntax, isNotSyn, syntaxes } from '../../direct-return/rules/syntax.ts'
import { quotedDevices } from '../../direct-return/tunnels.ts'
import type { Destinations } from '../forward/stale-conntrack.ts'
import type { ServedAddress, Target, TargetEndpoint } from '../targets.ts'
import { chain, type Elements, listed, makeRules, noRules, ownChain, type Rules } from './nft-table.ts'
import { limitsOf, type SourceRangeLimit } from './source-ranges.ts'

const families = Object.values(syntaxes)

const unique = (values: readonly string[]): readonly string[] => [...new Set(values)]

/** The type of a verdict map keyed by address, protocol and port. */
const ports = (type: string): string => `${type} . inet_proto . inet_service : verdict`

/** A part of the table. */
interface TableFragment {
  readonly sets: readonly Elements[]
  readonly chains: readonly string[]
}

/** Enforces `loadBalancerSourceRanges`, on established connections too. */
function limiting(limits: readonly SourceRangeLimit[]): TableFragment {
  const parts = families.map(({ family, ip, type }) => {
    const own = limits.filter(({ address }) => familyOf(address) === family)
    const name = `limits${family}`
    const elements = own.flatMap(({ address, ports: each }, i) =>
      each.map(port => `${address} . ${port} : goto from${family}-${i}`),
    )
    const set: Elements = { kind: 'map', name, type: ports(type), elements }
    const chains = own.map(({ clients }, i) =>
      chain(`from${family}-${i}`, clients.length === 0 ? 'drop' : `${ip} saddr != ${listed(clients)} drop`),
    )
    const rules = elements.length === 0 ? [] : [`${ip} daddr . meta l4proto . th dport vmap @${name}`]
    return { set, chains, rules }
  })
  const rules = parts.flatMap(part => part.rules)
  // Exempt local traffic to a local VIP, whose source is the VIP itself.
  const arriving = rules.map(rule => `iifname != lo ${rule}`)
  const leaving = rules.map(rule => `fib daddr type != local ${rule}`)
  return {
    sets: parts.map(part => part.set),
    chains: [
      ...parts.flatMap(part => part.chains),
      chain(ownChain, 'type filter hook prerouting priority -110', ...arriving),
      chain('limiting-local', 'type filter hook output priority -110', ...leaving),
    ],
  }
}

/**
 * While a speaker starts or stops, its DSR tunnels exist without the DSR rules, and peers still send packets of their connections
 * through them. Translating such a packet would reset its connection.
 */
const dropTunnelledMidStream = `iifname ${listed(quotedDevices)} ${isNotSyn} drop`

/** An endpoint as an nftables concatenation, `10.0.0.1 . 80`. Maps do not accept the form `[fd00::1]:80`. */
const pair = ({ address, port }: TargetEndpoint): string => `${address} . ${port}`

/** Port translation requires a match on the transport protocol. */
const transport = 'meta l4proto { tcp, udp, sctp }'

/** Name of the set of clients with session affinity to an endpoint, shared by all ports of the Service. */
const clientsOf = ({ service }: Target, { address }: TargetEndpoint): string =>
  `clients-${createHash('sha256').update(`${service} ${address}`).digest('hex').slice(0, 16)}`

/** The chains that send connections to the endpoints of a target; the last one is `name`. */
function targetChains({ family, ip }: FamilySyntax, name: string, target: Target): readonly string[] {
  const { hostPort, endpoints, affinitySeconds } = target
  if (hostPort !== undefined) return [chain(name, `${transport} redirect to :${hostPort}`)]
  const choice = (format: (endpoint: TargetEndpoint, i: number) => string): string =>
    listed(endpoints.map((endpoint, i) => `${i} : ${format(endpoint, i)}`))
  const modulus = endpoints.length
  // nft before 1.0 needs the explicit `addr . port`.
  if (affinitySeconds === undefined)
    return [
      chain(name, `${transport} dnat ${ip} addr . port to numgen random mod ${modulus} map ${choice(pair)}`),
    ]
  const ends = endpoints.map((endpoint, i) =>
    chain(
      `${name}-${i}`,
      `update @${clientsOf(target, endpoint)} { ${ip} saddr timeout ${affinitySeconds}s }`,
      `${transport} dnat ${ip} to ${family === 4 ? endpoint.address : `[${endpoint.address}]`}:${endpoint.port}`,
    ),
  )
  const known = endpoints.map(
    (endpoint, i) => `${ip} saddr @${clientsOf(target, endpoint)} goto ${name}-${i}`,
  )
  // Hash the client IP, so that the client reaches the same endpoint after a failover.
  const first = `jhash ${ip} saddr mod ${modulus} seed 0x1 vmap ${choice((_, i) => `goto ${name}-${i}`)}`
  return [...ends, chain(name, ...known, first)]
}

/**
 * Names of the counters for new connections, by hook. `asked` counts before the host's filter chains, and
 * `passed` after them. A drop in any chain is final, so the difference reveals a blocking firewall.
 */
export const counters = {
  forward: { asked: 'asked', passed: 'passed' },
  input: { asked: 'asked-here', passed: 'passed-here' },
} as const

/** The forwarding rules of one IP family. */
interface Forwarding extends TableFragment {
  readonly arriving: readonly string[]
  readonly rest: string
  readonly asked: string
  readonly leaving: string
  readonly persistentSets: readonly (readonly [string, string])[]
}

function forwarding(
  syntax: FamilySyntax,
  addresses: readonly ServedAddress[],
  targets: readonly Target[],
): Forwarding {
  const { family, ip, type, icmp } = syntax
  const own = addresses.map(entry => entry.address).filter(address => familyOf(address) === family)
  const served = targets.filter(
    ({ address, hostPort, endpoints }) =>
      familyOf(address) === family && (hostPort !== undefined || endpoints.length > 0),
  )
  const far = served.flatMap(target => target.endpoints.filter(each => each.far))
  const elements = served.map(
    ({ address, protocol, port }, i) => `${address} . ${protocol} . ${port} : goto to${family}-${i}`,
  )
  return {
    sets: [
      { kind: 'set', name: `own${family}`, type, elements: unique(own) },
      { kind: 'set', name: `far${family}`, type: `${type} . inet_service`, elements: unique(far.map(pair)) },
      { kind: 'map', name: `services${family}`, type: ports(type), elements },
    ],
    chains: served.flatMap((target, i) => targetChains(syntax, `to${family}-${i}`, target)),
    arriving: [
      `${ip} daddr . meta l4proto . th dport vmap @services${family}`,
      `${ip} daddr @own${family} ${icmp} type echo-request redirect`,
    ],
    // Drop other traffic to a VIP, unless the address is also configured on this host.
    rest: `${ip} daddr @own${family} fib daddr type != local drop`,
    asked: `ct state new ct status dnat ${ip} daddr . th dport @far${family} counter name ${counters.forward.asked}`,
    leaving: `ct status dnat ${ip} daddr . th dport @far${family} counter name ${counters.forward.passed} masquerade`,
    persistentSets: served
      .filter(({ affinitySeconds }) => affinitySeconds !== undefined)
      .flatMap(target => target.endpoints.map(endpoint => clientsOf(target, endpoint)))
      .map(name => [name, `{ type ${type}; flags dynamic, timeout; }`] as const),
  }
}

const nearPorts = ({ hostPort, endpoints }: Target): readonly number[] =>
  hostPort === undefined
    ? endpoints.filter(endpoint => !endpoint.far).map(endpoint => endpoint.port)
    : [hostPort]

/** Forwarding rules, with the facts derived from them. */
export interface ForwardingRules extends Rules {
  /** The families that have endpoints on other hosts. */
  readonly far: ReadonlySet<Family>
  readonly destinations: Destinations
  /** The local ports that connections are forwarded to. */
  readonly near: readonly number[]
}

/**
 * Rules that DNAT connections to a Service's endpoints, or to the target port on this host if the Service has
 * no EndpointSlice. Connections to remote endpoints are masqueraded, so that replies return through this
 * host.
 */
export function forwardingRules(
  snapshot: Snapshot,
  addresses: readonly ServedAddress[],
  targets: readonly Target[],
): ForwardingRules {
  const limits = limiting(limitsOf(snapshot, addresses))
  const parts = families.map(syntax => forwarding(syntax, addresses, targets))
  const arriving = parts.flatMap(part => part.arriving)
  const near = [...new Set(targets.flatMap(nearPorts))].sort((a, b) => a - b)
  const here = (name: string): string => `ct state new ct status dnat th dport @near counter name ${name}`
  const chains = [
    ...limits.chains,
    ...parts.flatMap(part => part.chains),
    chain('arriving', 'type nat hook prerouting priority -105', dropTunnelledMidStream, ...arriving),
    chain('local', 'type nat hook output priority -105', ...arriving),
    chain('rest', 'type filter hook prerouting priority -90', ...parts.map(part => part.rest)),
    ...Object.values(counters).flatMap(each => Object.values(each).map(name => `  counter ${name} { }`)),
    chain('asked', 'type filter hook forward priority -300', ...parts.map(part => part.asked)),
    chain('asked-here', 'type filter hook input priority -300', here(counters.input.asked)),
    chain('passed-here', 'type filter hook input priority 300', here(counters.input.passed)),
    chain('leaving', 'type nat hook postrouting priority 100', ...parts.map(part => part.leaving)),
  ]
  const sets: readonly Elements[] = [
    ...limits.sets,
    ...parts.flatMap(part => part.sets),
    { kind: 'set', name: 'near', type: 'inet_service', elements: near.map(String) },
  ]
  const far = targets.filter(target => target.endpoints.some(each => each.far))
  return {
    ...makeRules(sets, chains, new Map(parts.flatMap(part => part.persistentSets))),
    far: new Set(far.map(target => familyOf(target.address))),
    near,
    destinations: new Map(
      targets.map(target => [
        `${target.protocol} ${formatEndpoint(target)}`,
        target.hostPort === undefined ? new Set(target.endpoints.map(formatEndpoint)) : undefined,
      ]),
    ),
  }
}

/** Rules for `--accept local`, which only enforce `loadBalancerSourceRanges`. */
export function limitingRules(snapshot: Snapshot, addresses: readonly ServedAddress[]): Rules {
  const limits = limitsOf(snapshot, addresses)
  if (limits.length === 0) return noRules
  const { sets, chains } = limiting(limits)
  return makeRules(sets, chains)
}
