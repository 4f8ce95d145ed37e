import type { RouteFamily } from '@carillon/bgp'

/** Intervals in milliseconds. */
export interface BfdConfig {
  readonly transmitMs: number
  readonly receiveMs: number
  readonly multiplier: number
  /** BIRD only: a BFD failure triggers graceful restart instead of flushing the routes. */
  readonly graceful?: boolean
}

/** A router's configuration for one neighbour. Absent values are left to the router's defaults. */
export interface NeighborConfig {
  /** The neighbour's address. Alternatives are `interface` and `range`. */
  readonly address?: string
  /** Unnumbered: the neighbour on this interface. With `address`, the interface of a link-local address. */
  readonly interface?: string
  /** Accepts every neighbour in this prefix. */
  readonly range?: string
  readonly remoteAs: number | 'external' | 'internal'
  /** The AS that this neighbour sees instead of the router's own. */
  readonly localAs?: number
  readonly localAddress?: string
  readonly port?: number
  /** TCP-MD5. */
  readonly password?: string
  /** The maximum number of hops to the neighbour. */
  readonly multihop?: number
  /** GTSM (RFC 5082): accept only packets that were sent with TTL 255 from at most this many hops away. */
  readonly ttlSecurity?: number
  readonly bfd?: BfdConfig
  /** Wait for the neighbour to connect. @default false */
  readonly passive?: boolean
  /** @default ipv4 over an IPv4 session, ipv6 over an IPv6 session, both where there is no address */
  readonly families?: readonly RouteFamily[]
  /** Seconds; the keepalive time is a third of it. */
  readonly holdTime?: number
  /** `off`: not advertised. `helper`: retain a restarting neighbour's routes. `full`: also restart gracefully. */
  readonly gracefulRestart?: 'off' | 'helper' | 'full'
  /** Next hop of IPv6 routes over an IPv4 session, where the router does not find one itself. */
  readonly nextHop6?: string
  /** Advertise extended messages (RFC 8654) if the router does not by default. */
  readonly extendedMessages?: boolean
  /** The router's role (RFC 9234). The neighbour must advertise the matching role. FRR and BIRD only. */
  readonly strictRole?: 'provider' | 'customer' | 'peer'
  /** Advertise four-octet AS numbers (RFC 6793); FRR and GoBGP always do. @default true */
  readonly fourOctetAs?: boolean
}

/** A route that a router originates. */
export interface OriginConfig {
  readonly prefix: string
  /** `65000:1` */
  readonly communities?: readonly string[]
  /** `65000:1:2` */
  readonly largeCommunities?: readonly string[]
  readonly med?: number
  readonly localPref?: number
  /** AS numbers that follow the router's own in the AS path. */
  readonly asPath?: readonly number[]
}

/** The configuration of a router. */
export interface RouterConfig {
  readonly as: number
  readonly routerId: string
  readonly neighbors: readonly NeighborConfig[]
  readonly routes?: readonly OriginConfig[]
  /** Install routes in the host's kernel, with several next hops for equal paths. @default false */
  readonly install?: boolean
  /** The port to listen on. @default 179 */
  readonly port?: number
  /** Aggregate prefixes to announce (FRR only). */
  readonly aggregates?: readonly string[]
  /** Advertise graceful restart on NOTIFICATION (RFC 8538) if the router does not by default. @default false */
  readonly gracefulNotification?: boolean
  /** Start as a restarting router that has preserved its forwarding state (RFC 4724). @default false */
  readonly returning?: boolean
  /** The text of the configuration file, in place of the generated one (FRR only). */
  readonly text?: string
}

export const familyOf = (prefix: string): RouteFamily => (prefix.includes(':') ? 'ipv6' : 'ipv4')

/** The families that a session with this neighbour carries. */
export function familiesOf({ families, address, range }: NeighborConfig): readonly RouteFamily[] {
  if (families) return families
  const place = range ?? address
  return place === undefined ? ['ipv4', 'ipv6'] : [familyOf(place)]
}

/** The configuration's routes of a family. */
export const routesOf = (config: RouterConfig, family: RouteFamily): readonly OriginConfig[] =>
  (config.routes ?? []).filter(({ prefix }) => familyOf(prefix) === family)
