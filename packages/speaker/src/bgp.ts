import { type BgpOptions, bgp as bgpAnnouncer } from '@carillon/bgp'
import type { AnnouncerFactory, BFDProfileSpec, BuiltInFactory, ClosableAnnouncer } from '@carillon/model'
import { CarillonError, canonicalAddress, systemClock } from '@carillon/runtime'
import { checkKnownOptions, definedFields } from '@carillon/runtime/unstable'
import { addressNames } from './addresses/address-resources.ts'
import { configErrors } from './config-errors.ts'
import type { Optional } from './virtual-address.ts'

/** A router. Peers may differ from node to node. */
export interface BgpPeerOptions
  extends Optional<{
    /** For `bgp.peers` of an address. @default derived from the address */
    name: string
    /** @default 179 */
    port: number
    /** Local IP of the session. */
    sourceAddress: string
    /** TCP-MD5 key. */
    password: string
    /** @default 90 */
    holdTimeSeconds: number
    /** The router is in another AS and more than one hop away. */
    ebgpMultiHop: boolean
    /** The router keeps the routes while the program restarts. */
    gracefulRestart: boolean
    /** Carries IPv4 and IPv6 routes over this session. @default only the family of `address` */
    dualStack: boolean
    /** Monitors the session with BFD: `true` for the defaults, or the fields of MetalLB's BFDProfile. */
    bfd: boolean | BFDProfileSpec
  }> {
  readonly address: string
  /** The router's AS number. */
  readonly asn: number
}

/** Options of `bgp`. Without `asn` and `peers`, the sessions come from the BGPPeers of the speaker's `source`. */
export interface BgpAnnouncerOptions extends Omit<BgpOptions, 'bfdNetwork'> {
  /** The local AS number. */
  readonly asn?: number | undefined
  readonly peers?: readonly BgpPeerOptions[] | undefined
}

const peerFields = {
  address: 'peerAddress',
  asn: 'peerASN',
  name: 'name',
  port: 'peerPort',
  sourceAddress: 'sourceAddress',
  password: 'password',
  holdTimeSeconds: 'holdTime',
  ebgpMultiHop: 'ebgpMultiHop',
  gracefulRestart: 'enableGracefulRestart',
  dualStack: 'dualStackAddressFamily',
  bfd: 'bfdProfile',
} as const satisfies Record<keyof BgpPeerOptions, string>

/** The validated options of a `bgp` call. */
export interface BgpDefinition {
  readonly options: Omit<BgpAnnouncerOptions, 'peers'>
  /** BGPPeers and BFDProfiles. */
  readonly resources: readonly object[]
}

const definitions = new WeakMap<AnnouncerFactory, BgpDefinition>()

/** Undefined unless `bgp` has created the announcer. */
export const definitionOf = (announcer: AnnouncerFactory): BgpDefinition | undefined =>
  definitions.get(announcer)

/** The BGPPeers and BFDProfiles of the announcers that `bgp` has created. */
export const peerResourcesOf = (announcers: readonly AnnouncerFactory[]): readonly object[] =>
  announcers.flatMap(announcer => definitionOf(announcer)?.resources ?? [])

/** As `peerResourcesOf`, for other peers. Throws `BAD_OPTIONS`. */
export function withPeers(
  announcers: readonly AnnouncerFactory[],
  peers: readonly BgpPeerOptions[],
): readonly object[] {
  const definition = announcers.map(definitionOf).find(Boolean)
  if (!definition)
    throw new TypeError('setPeers sets BGP peers, so it needs bgp({ asn }) in the option announcers')
  return routerResources(definition.options.asn, peers)
}

/** The BGPPeers and BFDProfiles of these routers. Throws `BAD_OPTIONS`. */
export function routerResources(
  asn: number | undefined,
  peers: readonly BgpPeerOptions[],
): readonly object[] {
  const objects = peers.flatMap((peer, index) => peerResources(asn, peer, `peers[${index}]`))
  const [conflict] = configErrors(objects)
  if (conflict) throw badOptions('peers', conflict.message)
  return objects
}

/**
 * Announces addresses by BGP from every eligible node, so that routers can balance traffic with ECMP. Throws `BAD_OPTIONS`.
 *
 * @example
 * ```ts
 * import { bgp } from 'carillon'
 *
 * const announcer = bgp({ asn: 65001, peers: [{ address: '10.0.0.254', asn: 65000, bfd: true }] })
 * ```
 */
export function bgp(options: BgpAnnouncerOptions = {}): BuiltInFactory {
  checkKnownOptions('bgp', options, ['asn', 'peers', 'listen', 'routerId', 'importRoutes'], {
    myASN: 'asn',
    neighbors: 'peers',
  })
  const { asn, peers = [], ...rest } = options
  const resources = routerResources(asn, peers)
  const inThisThread = bgpAnnouncer(rest)
  // BFD runs in a thread of its own, so that its sessions survive a busy main thread. That thread cannot use an injected clock.
  const create: AnnouncerFactory<ClosableAnnouncer> = context =>
    context.clock === systemClock
      ? bgpAnnouncer({ ...rest, bfdNetwork: { module: import.meta.resolve('@carillon/sockets') } })(context)
      : inThisThread(context)
  definitions.set(create, { options: { asn, ...rest }, resources })
  return create
}

const badOptions = (field: string, message: string): CarillonError =>
  new CarillonError('BAD_OPTIONS', `bgp: ${field}: ${message}`, { field })

function peerResources(myASN: number | undefined, peer: BgpPeerOptions, path: string): readonly object[] {
  const aliases = Object.fromEntries(Object.entries(peerFields).map(([option, field]) => [field, option]))
  checkKnownOptions(`bgp: ${path}`, peer, Object.keys(peerFields), aliases)
  const address = canonicalAddress(String(peer.address))
  if (address === undefined) throw badOptions(`${path}.address`, `"${peer.address}" is not an IP address`)
  const { name = `peer-${addressNames([address])[0]}`, bfd, holdTimeSeconds, ...rest } = peer
  const spec = definedFields({
    myASN,
    ...Object.fromEntries(
      Object.entries(rest).map(([option, value]) => [peerFields[option as keyof typeof rest], value]),
    ),
    holdTime: holdTimeSeconds === undefined ? undefined : `${holdTimeSeconds}s`,
    bfdProfile: bfd ? name : undefined,
  })
  const objects = [
    { apiVersion: 'metallb.io/v1beta2', kind: 'BGPPeer', metadata: { name }, spec },
    ...(bfd
      ? [
          {
            apiVersion: 'metallb.io/v1beta1',
            kind: 'BFDProfile',
            metadata: { name },
            spec: bfd === true ? {} : bfd,
          },
        ]
      : []),
  ]
  const [error] = configErrors(objects)
  if (!error) return objects
  const field = error.field.replace(/^(spec|metadata)\./, '')
  const option = error.kind === 'BFDProfile' ? `bfd.${field}` : (aliases[field] ?? field)
  throw badOptions(field === 'myASN' ? 'asn' : `${path}.${option}`, error.message)
}
