import type { AddressEntry, AddressRange } from '../resources/ranges.ts'
import type { AddressSource } from './pools/address-source.ts'

export type { AddressEntry, AddressRange, Cidr } from '../resources/ranges.ts'
export type { AddressSource } from './pools/address-source.ts'

/** The labels of an object. An absent map is represented as empty. */
export type LabelMap = Readonly<Record<string, string>>

/** A compiled Kubernetes LabelSelector. An empty selector matches everything. */
export interface Selector {
  matches(labels: LabelMap): boolean
  /** Canonical text; equal selectors have equal text. */
  readonly text: string
}

/** A validated IPAddressPool with defaults. */
export interface Pool {
  readonly name: string
  readonly labels: LabelMap
  readonly entries: readonly AddressEntry[]
  /** Every address, in the order of allocation: CIDRs in spec order, merged where they adjoin. */
  readonly ranges: readonly AddressRange[]
  readonly autoAssign: boolean
  readonly avoidBuggyIPs: boolean
  /** Reserved addresses, each with the `namespace/name` of its Service. Annotation `carillon.io/reserved`. */
  readonly reserved?: ReadonlyMap<string, string>
  /**
   * The external source (IPAM or DHCP) from which each address must be fetched before it is assigned.
   * Annotation `carillon.io/addresses-from`. If absent, Carillon allocates from the pool directly.
   */
  readonly addressesFrom?: AddressSource
  /** How the IPAM records the pool's IPs. Annotations `carillon.io/ipam-*`. */
  readonly ipam?: IpamSettings
  /**
   * The interface that supplies the dynamic IPv6 prefix. The pool's IPv6 addresses are then only host parts.
   * Annotation `carillon.io/prefix-of`.
   */
  readonly prefixOf?: string
  /** If absent, the pool serves all Services, but is tried after pools with a `serviceAllocation`. */
  readonly serviceAllocation?: ServiceAllocation
  /** The layer 2 advertisements that select this pool, by name. */
  readonly l2Advertisements: readonly L2Ad[]
  /** The BGP advertisements that select this pool, by name. */
  readonly bgpAdvertisements: readonly BgpAd[]
}

/** The location of a pool in the IPAM, and additional data for its records. */
export interface IpamSettings {
  /**
   * Name or route distinguisher of a NetBox VRF, or name of a phpIPAM section. @default the only VRF or
   * section with the pool's prefix
   */
  readonly vrf?: string
  /** Slug of a NetBox tenant, or the owner in phpIPAM. @default the tenant of the prefix */
  readonly tenant?: string
  /** Extra fields of each record, as the IPAM's API names them. */
  readonly fields?: Readonly<Record<string, unknown>>
}

/** The Services that a pool is for. */
export interface ServiceAllocation {
  /** Lower numbers first; 0 comes last. */
  readonly priority: number
  /** True without `namespaces` and `namespaceSelectors`: any namespace is admitted. */
  readonly anyNamespace: boolean
  readonly namespaces: ReadonlySet<string>
  readonly namespaceSelectors: readonly Selector[]
  /** OR; empty: any Service. */
  readonly serviceSelectors: readonly Selector[]
}

/** A validated L2Advertisement with defaults. */
export interface L2Ad {
  readonly name: string
  /** OR; empty: every node. */
  readonly nodeSelectors: readonly Selector[]
  /** OR; empty: every Service. */
  readonly serviceSelectors: readonly Selector[]
  /** Empty: every interface. */
  readonly interfaces: readonly string[]
  readonly preferences: readonly { readonly weight: number; readonly selector: Selector }[]
}

/** A validated BGPAdvertisement with defaults. */
export interface BgpAd {
  readonly name: string
  readonly nodeSelectors: readonly Selector[]
  readonly serviceSelectors: readonly Selector[]
  readonly aggregationLength: number
  readonly aggregationLengthV6: number
  /** 0: unset. */
  readonly localPref: number
  /** Extra copies of the local AS in the AS path: the higher of `spec.asPathPrepend` and the annotation `carillon.io/bgp-as-path-prepend`. Absent: 0. */
  readonly asPathPrepend?: number
  /** Resolved, sorted: `65000:1` or `large:1:2:3`. */
  readonly communities: readonly string[]
  /** Names of BGPPeer objects; empty: all. */
  readonly peers: readonly string[]
}

/** A validated BGPPeer with defaults. Times in milliseconds. */
export interface Peer {
  readonly name: string
  readonly myAsn: number
  readonly peerAsn?: number
  readonly localAsn?: number
  readonly dynamicAsn?: 'internal' | 'external'
  readonly peerAddress?: string
  readonly interface?: string
  readonly sourceAddress?: string
  readonly peerPort: number
  /** Absent: the speaker's default. */
  readonly holdTimeMs?: number
  readonly keepaliveTimeMs?: number
  readonly connectTimeMs?: number
  readonly routerId?: string
  readonly nodeSelectors: readonly Selector[]
  /** TCP-MD5 key, resolved. Never logged or displayed. */
  readonly password?: string
  /** The peer has a password that is not available here, so no session may be opened. */
  readonly lacksPassword?: true
  readonly bfdProfile?: string
  readonly gracefulRestart: boolean
  readonly ebgpMultiHop: boolean
  readonly vrf?: string
  readonly dualStackAddressFamily: boolean
  /** Accept connections only. Annotation `carillon.io/bgp-passive`. */
  readonly passive: boolean
  /**
   * The maximum number of hops to the peer (RFC 5082, GTSM), 1 to 254. Packets from further away are dropped.
   * Annotation `carillon.io/bgp-ttl-security`.
   */
  readonly ttlSecurity?: number
  /** What the user's configuration calls this peer and its settings, for messages. @default the names in a BGPPeer */
  readonly terms?: Readonly<Record<'peer' | 'localAs' | 'password' | 'holdTime' | 'dualStack', string>>
}

/** A validated BFDProfile with defaults. Times in milliseconds. */
export interface BfdProfile {
  readonly name: string
  /** @internal Takes the session down while the main thread has been blocked for this long. @default never */
  readonly stallTimeoutMs?: number
  /**
   * The minimum interval between received packets, 10 to 60,000. The slower side determines the rate.
   * @default 300
   */
  readonly receiveIntervalMs: number
  /** The minimum interval between sent packets, 10 to 60,000. The slower side determines the rate. @default 300 */
  readonly transmitIntervalMs: number
  /** The number of missed packets after which the peer declares the session down. @default 3 */
  readonly detectMultiplier: number
  /** 10 to 60,000. @default 50 */
  readonly echoIntervalMs: number
  /** Also send echo packets, which the peer's kernel loops back. Single-hop only. @default false */
  readonly echoMode: boolean
  /** Wait for the peer to send the first packet. @default false */
  readonly passiveMode: boolean
  /**
   * Multi-hop packets with a lower TTL are dropped. BIRD sends with TTL 64, so for BIRD use 64 minus the
   * number of routers in between. @default 254
   */
  readonly minimumTtl: number
}

/** The valid part of a configuration, frozen. Everything is in name order. */
export interface Config {
  readonly pools: readonly Pool[]
  readonly peers: readonly Peer[]
  readonly bfdProfiles: ReadonlyMap<string, BfdProfile>
}
