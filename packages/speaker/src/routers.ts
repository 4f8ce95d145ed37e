import type { BFDProfileSpec } from '@carillon/model'
import { CarillonError, canonicalAddress } from '@carillon/runtime'
import { checkKnownOptions, definedFields } from '@carillon/runtime/unstable'
import { addressNames } from './addresses/address-resources.ts'
import { configErrors } from './config-errors.ts'
import type { Optional } from './virtual-address.ts'

/** A router. Peers may differ from node to node. */
export interface BgpPeerOptions
  extends Optional<{
    /** For `bgp.peers` of an address. @default derived from the address */
    name: string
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
