import type { BfdProfile } from '@carillon/model'
import { CarillonError, canonicalAddress, familyOf } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import type { PeerTerms } from '../fsm/terms.ts'
import type { RouteFamily } from '../wire/message.ts'

/** A BGP neighbour. Times in milliseconds. */
export interface BgpPeer {
  /** Unique within a speaker; names the peer in events and in the status. */
  readonly name: string
  /** Our AS. */
  readonly myAsn: number
  /** The peer's AS. Set either this or `dynamicAsn`. */
  readonly peerAsn?: number
  /** Any peer in our AS (`internal`), or in any other (`external`). */
  readonly dynamicAsn?: 'internal' | 'external'
  /** AS that this peer sees instead of `myAsn`, in OPEN and AS_PATH. */
  readonly localAsn?: number
  /** The peer's address. Set either this or `interface`. */
  readonly peerAddress?: string
  /** Unnumbered: the peer is the router that sends router advertisements on this interface. */
  readonly interface?: string
  /** @default 179 */
  readonly peerPort?: number
  /** The local address. @default the source address that the kernel selects */
  readonly sourceAddress?: string
  /** The VRF device that the session runs in. */
  readonly vrf?: string
  /** Whole seconds; 0 for none. @default 90_000 */
  readonly holdTimeMs?: number
  /** @default a third of the negotiated hold time, but a KEEPALIVE is sent at least every 3 s */
  readonly keepaliveTimeMs?: number
  /**
   * Maximum back-off between connection attempts. The back-off starts at 0.25 s, or at 1 s after a protocol
   * error, and doubles.
   * @default 5000; 2000 once the session has been established, and 30_000 after a protocol error
   */
  readonly connectTimeMs?: number
  /**
   * Our BGP identifier. @default our IPv4 address on the session, else that of the interface with the default
   * route, else a hash of the node's name
   */
  readonly routerId?: string
  /** TCP-MD5 key (RFC 2385), up to 80 bytes. Never in logs, errors or the status. */
  readonly password?: string
  /** Run BFD with the peer; the session ends when BFD goes down. It starts without waiting for BFD, as in FRR. */
  readonly bfd?: BfdProfile
  /**
   * Graceful restart (RFC 4724): the peer retains our routes while we restart, and imported routes are retained too.
   * @default false
   */
  readonly gracefulRestart?: boolean
  /** How long the peer retains our routes, at most 4095 s. @default 120_000 */
  readonly restartTimeMs?: number
  /** A peer in another AS may be more than one hop away. Without it, packets to it have TTL 1. @default false */
  readonly ebgpMultiHop?: boolean
  /** Carry IPv4 and IPv6 routes over one session. @default false; with `interface` always */
  readonly dualStackAddressFamily?: boolean
  /** Never connect: wait for the peer. @default false */
  readonly passive?: boolean
  /** Maximum number of hops to the peer, 1 to 254 (RFC 5082): the kernel drops packets with a lower TTL. */
  readonly ttlSecurity?: number
  /** What the user's configuration calls this peer and its settings, for messages. @default the names in a BGPPeer */
  readonly terms?: PeerTerms
}

/** A validated peer with all defaults filled in. */
export interface PeerSettings {
  readonly name: string
  /** Our AS, as the peer sees it. */
  readonly localAs: number
  readonly remoteAs: number | 'internal' | 'external'
  readonly address?: string
  readonly interface?: string
  readonly port: number
  readonly sourceAddress?: string
  readonly vrf?: string
  readonly families: readonly RouteFamily[]
  readonly holdTimeMs: number
  readonly keepaliveTimeMs?: number
  readonly connectTimeMs: number
  /** Maximum back-off once the session has been established. */
  readonly reconnectTimeMs: number
  /** Maximum back-off after a protocol error. */
  readonly errorTimeMs: number
  readonly routerId?: string
  readonly password?: string
  readonly bfd?: BfdProfile
  /** Seconds; absent: no graceful restart. */
  readonly restartTime?: number
  /** Whether the peer is configured to be in our AS (iBGP). */
  readonly internal: boolean
  /** Whether the peer is configured to be more than one hop away. An off-link iBGP peer may be multihop even if this is false. */
  readonly multiHop: boolean
  readonly passive: boolean
  /** TTL or hop limit of packets that we send. */
  readonly ttl: number
  /** Packets with a lower TTL are dropped. */
  readonly minimumTtl?: number
  readonly terms?: PeerTerms
}

/** Defaults of a `BgpPeer`. */
export const peerDefaults: Required<
  Pick<BgpPeer, 'peerPort' | 'holdTimeMs' | 'connectTimeMs' | 'restartTimeMs'>
> = Object.freeze({
  peerPort: 179,
  holdTimeMs: 90_000,
  connectTimeMs: 5000,
  restartTimeMs: 120_000,
})

/** Longer than the normal back-off, because a protocol error is likely to recur and the router logs each occurrence. */
const maxErrorBackOffMs = 30_000

/** Shorter than the normal back-off, because the router is probably restarting, and lacks our routes until we connect. */
const maxReconnectBackOffMs = 2000

const both: readonly RouteFamily[] = ['ipv4', 'ipv6']
const isIntegerIn = (value: number, from: number, to: number): boolean =>
  Number.isInteger(value) && value >= from && value <= to

function validated(peer: BgpPeer): BgpPeer {
  const require = (holds: boolean, field: keyof BgpPeer, wanted: string): void => {
    if (holds) return
    // The key must not be in messages.
    const value = field === 'password' ? 'not usable' : JSON.stringify(peer[field])
    throw new CarillonError('BAD_PEER', `BGP peer "${peer.name}": ${field} is ${value}: expected ${wanted}`, {
      peer: peer.name,
      field,
    })
  }
  const optional = (field: keyof BgpPeer, holds: (value: number) => boolean, wanted: string): void => {
    const value = peer[field]
    if (value !== undefined) require(typeof value === 'number' && holds(value), field, wanted)
  }
  const address = (field: 'peerAddress' | 'sourceAddress' | 'routerId', wanted: string): void => {
    const value = peer[field]
    if (value === undefined) return
    const text = canonicalAddress(value)
    const fits = field !== 'routerId' || (text !== undefined && familyOf(text) === 4 && text !== '0.0.0.0')
    require(text !== undefined && fits, field, wanted)
  }
  const asn = (value: number): boolean => isIntegerIn(value, 1, 0xffffffff)
  require(typeof peer.name === 'string' && peer.name !== '', 'name', 'a name')
  require(asn(peer.myAsn), 'myAsn', 'an AS number')
  optional('peerAsn', asn, 'an AS number')
  optional('localAsn', asn, 'an AS number')
  const { dynamicAsn } = peer
  require((peer.peerAsn === undefined) !==
    (dynamicAsn === undefined), 'peerAsn', 'an AS number, or dynamicAsn instead')
  require(dynamicAsn === undefined ||
    dynamicAsn === 'internal' ||
    dynamicAsn === 'external', 'dynamicAsn', 'internal or external')
  require((peer.peerAddress === undefined) !==
    (peer.interface === undefined), 'peerAddress', 'an address, or an interface instead')
  address('peerAddress', 'an IP address')
  address('sourceAddress', 'an IP address')
  address('routerId', 'an IPv4 address other than 0.0.0.0')
  optional('peerPort', value => isIntegerIn(value, 1, 65535), 'a TCP port')
  const seconds = (value: number): boolean => isIntegerIn(value / 1000, 0, 65535)
  optional(
    'holdTimeMs',
    value => seconds(value) && (value === 0 || value >= 3000),
    'whole seconds: 0, or 3 to 65535',
  )
  optional('keepaliveTimeMs', value => Number.isFinite(value) && value >= 0, 'milliseconds')
  optional('connectTimeMs', value => value >= 1000 && value <= 65_535_000, 'milliseconds: 1000 to 65535000')
  optional('restartTimeMs', value => isIntegerIn(value / 1000, 0, 4095), 'whole seconds: 0 to 4095')
  optional('ttlSecurity', value => isIntegerIn(value, 1, 254), 'a number of hops from 1 to 254')
  const key = peer.password
  const bytes = key === undefined ? 1 : new TextEncoder().encode(key).length
  require(bytes >= 1 && bytes <= 80, 'password', 'a key of 1 to 80 bytes')
  return peer
}

function ttlOf(peer: BgpPeer, internal: boolean): Pick<PeerSettings, 'ttl' | 'minimumTtl'> {
  const { ttlSecurity } = peer
  // RFC 5082 section 3
  if (ttlSecurity !== undefined) return { ttl: 255, minimumTtl: 256 - ttlSecurity }
  return { ttl: internal || peer.ebgpMultiHop ? 255 : 1 }
}

/** Validates a peer and fills in the defaults. Throws `BAD_PEER`, which names the peer and the field. */
export function peerSettings(peer: BgpPeer): PeerSettings {
  const { name, myAsn, localAsn, peerAsn, dynamicAsn, interface: device } = validated(peer)
  const localAs = localAsn ?? myAsn
  const remoteAs = peerAsn ?? (dynamicAsn as 'internal' | 'external')
  const internal = remoteAs === 'internal' || remoteAs === localAs
  const address = peer.peerAddress === undefined ? undefined : canonicalAddress(peer.peerAddress)
  const source = peer.sourceAddress === undefined ? undefined : canonicalAddress(peer.sourceAddress)
  const own: RouteFamily = address !== undefined && familyOf(address) === 4 ? 'ipv4' : 'ipv6'
  const { vrf, keepaliveTimeMs, routerId, password, bfd } = peer
  return Object.freeze({
    name,
    localAs,
    remoteAs,
    ...definedFields({ address, interface: device, sourceAddress: source, vrf }),
    port: peer.peerPort ?? peerDefaults.peerPort,
    families: peer.dualStackAddressFamily || device !== undefined ? both : [own],
    holdTimeMs: peer.holdTimeMs ?? peerDefaults.holdTimeMs,
    connectTimeMs: peer.connectTimeMs ?? peerDefaults.connectTimeMs,
    reconnectTimeMs: peer.connectTimeMs ?? maxReconnectBackOffMs,
    errorTimeMs: peer.connectTimeMs ?? maxErrorBackOffMs,
    ...definedFields({ keepaliveTimeMs, routerId, password, bfd }),
    ...(peer.gracefulRestart && { restartTime: (peer.restartTimeMs ?? peerDefaults.restartTimeMs) / 1000 }),
    internal,
    multiHop: device === undefined && (peer.ebgpMultiHop === true || (peer.ttlSecurity ?? 1) > 1),
    passive: peer.passive ?? false,
    ...ttlOf(peer, internal),
    ...(peer.terms && { terms: peer.terms }),
  })
}
