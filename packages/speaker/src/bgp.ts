import { type BgpOptions, bgp as bgpAnnouncer } from '@carillon/bgp'
import type { AnnouncerFactory, BuiltInFactory, ClosableAnnouncer } from '@carillon/model'
import { systemClock } from '@carillon/runtime'
import { checkKnownOptions } from '@carillon/runtime/unstable'
import { type AnyPeerOptions, routerResources } from './routers.ts'

export type { AnyPeerOptions, BgpPeerOptions, UnnumberedPeerOptions } from './routers.ts'

/** Options of `bgp`. Without `asn` and `peers`, the sessions come from the BGPPeers of the speaker's `source`. */
export interface BgpAnnouncerOptions extends Omit<BgpOptions, 'bfdNetwork'> {
  /** The local AS number. */
  readonly asn?: number | undefined
  /** The routers. */
  readonly peers?: readonly AnyPeerOptions[] | undefined
}

/** The validated options of a `bgp` call. */
export interface BgpDefinition {
  readonly options: Omit<BgpAnnouncerOptions, 'peers'>
  /** BGPPeers and BFDProfiles. */
  readonly resources: readonly object[]
}

/** A registered symbol, because the announcer may come from another copy of this package. Its name must not change. */
const definitionKey = Symbol.for('carillon.bgpDefinition')

/** Undefined unless `bgp` has created the announcer. */
export const definitionOf = (announcer: AnnouncerFactory): BgpDefinition | undefined =>
  Reflect.get(announcer, definitionKey)

/**
 * Recreates an announcer of `bgp` with this copy of the engine, and returns any other announcer unchanged. Another copy
 * would recognize neither the speaker's clock as the system clock, nor the errors of its sockets.
 */
export function withOwnBgp(announcer: AnnouncerFactory): AnnouncerFactory {
  const definition = definitionOf(announcer)
  return definition ? factoryOf(definition) : announcer
}

/** The BGPPeers and BFDProfiles of the announcers that `bgp` has created. */
export const peerResourcesOf = (announcers: readonly AnnouncerFactory[]): readonly object[] =>
  announcers.flatMap(announcer => definitionOf(announcer)?.resources ?? [])

/** As `peerResourcesOf`, for other peers. Throws `BAD_OPTIONS`. */
export function withPeers(
  announcers: readonly AnnouncerFactory[],
  peers: readonly AnyPeerOptions[],
): readonly object[] {
  const definition = announcers.map(definitionOf).find(Boolean)
  if (!definition)
    throw new TypeError('setPeers sets BGP peers, so it needs bgp({ asn }) in the option announcers')
  return routerResources(definition.options.asn, peers)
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
  return factoryOf({ options: { asn, ...rest }, resources: routerResources(asn, peers) })
}

function factoryOf(definition: BgpDefinition): BuiltInFactory {
  const { asn: _, ...rest } = definition.options
  const inThisThread = bgpAnnouncer(rest)
  // BFD runs in a thread of its own, so that its sessions survive a busy main thread. That thread cannot use an injected clock.
  const create: AnnouncerFactory<ClosableAnnouncer> = context =>
    context.clock === systemClock
      ? bgpAnnouncer({ ...rest, bfdNetwork: { module: import.meta.resolve('@carillon/sockets') } })(context)
      : inThisThread(context)
  return Object.defineProperty(create, definitionKey, { value: definition })
}
