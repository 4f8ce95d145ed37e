import type { BFDProfileSpec } from '@carillon/model'
import { CarillonError, canonicalAddress } from '@carillon/runtime'
import { checkKnownOptions, definedFields, isRecord } from '@carillon/runtime/unstable'
import { addressNames, hostsSelector } from './addresses/address-resources.ts'
import { configErrors } from './config-errors.ts'
import type { Optional } from './virtual-address.ts'

/** A router. Peers may differ from node to node. */
export interface BgpPeerOptions
  extends Optional<{
    /** For `bgp.peers` of an address. @default derived from the address */
    name: string
    /** The only nodes that have this peer, such as those of one rack. @default all nodes */
    nodes: readonly string[]
    /** The router's TCP port. @default 179 */
    port: number
    /** Local IP of the session. */
    sourceAddress: string
    /** TCP-MD5 key. */
    password: string
    /** The session ends after this time without a message. @default 90 */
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
  /** The router's IP. */
  readonly address: string
  /** The router's AS number. */
  readonly asn: number
}

/** An unnumbered router: the one at the other end of an interface, which is found by its link-local IPv6 address. */
export interface UnnumberedPeerOptions extends Omit<BgpPeerOptions, 'address' | 'asn'> {
  /** Instead of `address`: the link to an unnumbered router. Its `asn` may then also be `'external'` or `'internal'`. */
  readonly interface: string
  readonly address?: undefined
  /** The router's AS number. `external` accepts any other AS than the local one, and `internal` only that. */
  readonly asn: number | 'external' | 'internal'
}

/** A router with an IP, or an unnumbered one. */
export type AnyPeerOptions = BgpPeerOptions | UnnumberedPeerOptions

const peerFields = {
  interface: 'interface',
  nodes: 'nodeSelectors',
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
} as const satisfies Record<keyof UnnumberedPeerOptions, string>

/** The BGPPeers and BFDProfiles of these routers. Throws `BAD_OPTIONS`. */
export function routerResources(
  asn: number | undefined,
  peers: readonly AnyPeerOptions[],
): readonly object[] {
  const objects = peers.flatMap((peer, index) => peerResources(asn, peer, `peers[${index}]`))
  const [conflict] = configErrors(objects)
  if (conflict) throw badOptions('peers', conflict.message)
  return objects
}

const badOptions = (field: string, message: string): CarillonError =>
  new CarillonError('BAD_OPTIONS', `bgp: ${field}: ${message}`, { field, reason: message })

/** The name of a valid peer's BGPPeer. */
export function peerNameOf(peer: AnyPeerOptions): string {
  if (peer.name !== undefined) return peer.name
  if (peer.address !== undefined) return `peer-${addressNames([canonicalAddress(peer.address) ?? ''])[0]}`
  return `peer-${peer.interface
    .toLowerCase()
    .replace(/[^a-z\d]+/g, '-')
    .replace(/-$/, '')}`
}

const isNames = (value: unknown): boolean =>
  Array.isArray(value) && value.length > 0 && value.every(name => typeof name === 'string')

/** Checks the options that have no field of the same form in a BGPPeer. */
function checkPeer(peer: AnyPeerOptions, path: string): void {
  const {
    address,
    interface: name,
    nodes,
  } = peer as Partial<BgpPeerOptions> & { readonly interface?: unknown }
  if (name !== undefined && address !== undefined)
    throw badOptions(`${path}.interface`, 'a peer has either an address or an interface')
  if (name !== undefined && typeof name !== 'string')
    throw badOptions(`${path}.interface`, 'expected the name of an interface')
  if (name === undefined && address === undefined)
    throw badOptions(
      `${path}.address`,
      'is missing: a peer needs an address, or an interface if it is unnumbered',
    )
  if (address !== undefined && canonicalAddress(String(address)) === undefined)
    throw badOptions(`${path}.address`, `"${address}" is not an IP address`)
  if (nodes !== undefined && !isNames(nodes))
    throw badOptions(`${path}.nodes`, 'expected a list of at least one node name')
}

const bfdFields: readonly string[] = Object.keys({
  receiveInterval: true,
  transmitInterval: true,
  detectMultiplier: true,
  echoInterval: true,
  echoMode: true,
  passiveMode: true,
  minimumTtl: true,
} satisfies Record<keyof BFDProfileSpec, true>)

/** The reader of a BFDProfile would only warn of an unknown field. */
function checkBfd(bfd: unknown, path: string): void {
  if (bfd === undefined || typeof bfd === 'boolean') return
  if (!isRecord(bfd)) throw badOptions(`${path}.bfd`, 'expected true, false or a BFD profile')
  checkKnownOptions(`bgp: ${path}.bfd`, bfd, bfdFields)
}

function peerResources(myASN: number | undefined, peer: AnyPeerOptions, path: string): readonly object[] {
  const aliases = Object.fromEntries(Object.entries(peerFields).map(([option, field]) => [field, option]))
  checkKnownOptions(`bgp: ${path}`, peer, Object.keys(peerFields), aliases)
  checkPeer(peer, path)
  checkBfd(peer.bfd, path)
  const { name = peerNameOf(peer), bfd, holdTimeSeconds, nodes, ...rest } = peer
  const isDynamic = peer.asn === 'external' || peer.asn === 'internal'
  const spec = definedFields({
    myASN,
    ...Object.fromEntries(
      Object.entries(rest).map(([option, value]) => [peerFields[option as keyof typeof rest], value]),
    ),
    ...(isDynamic && { peerASN: undefined, dynamicASN: peer.asn }),
    nodeSelectors: nodes && [hostsSelector(nodes)],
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
