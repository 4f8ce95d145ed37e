import type { BfdProfile } from '@carillon/model'
import { type AddressLike, addressText, checkKnownOptions, checkSwitch } from '@carillon/runtime/unstable'
import { checkProfileFields, defaultBfdSettings } from '../bfd/options.ts'
import type { BgpPeer } from './peer.ts'

type AddressField = 'peerAddress' | 'sourceAddress' | 'routerId'

/** A `BgpPeer` whose BFD profile may be partial, and whose addresses may also be an `Address4` or `Address6`. */
export type PeerInput = Omit<BgpPeer, 'bfd' | AddressField> & {
  readonly [Field in AddressField]?: AddressLike
} & { readonly bfd?: Partial<BfdProfile> }

const fields: readonly string[] = Object.keys({
  name: true,
  myAsn: true,
  peerAsn: true,
  dynamicAsn: true,
  localAsn: true,
  peerAddress: true,
  interface: true,
  peerPort: true,
  sourceAddress: true,
  vrf: true,
  holdTimeMs: true,
  keepaliveTimeMs: true,
  connectTimeMs: true,
  routerId: true,
  password: true,
  bfd: true,
  gracefulRestart: true,
  restartTimeMs: true,
  ebgpMultiHop: true,
  dualStackAddressFamily: true,
  passive: true,
  ttlSecurity: true,
  terms: true,
} satisfies Record<keyof BgpPeer, true>)

const switches = ['gracefulRestart', 'ebgpMultiHop', 'dualStackAddressFamily', 'passive'] as const

/**
 * Converts the addresses to text, and completes the BFD profile. Throws a `TypeError` for an unknown field, and for a
 * switch that is no boolean.
 */
export function readPeer(input: PeerInput): BgpPeer {
  const { bfd, peerAddress, sourceAddress, routerId, ...rest } = input
  const subject: string = `BGP peer "${input.name}"`
  checkKnownOptions(subject, input, fields, { address: 'peerAddress', port: 'peerPort' })
  for (const name of switches) checkSwitch(subject, name, input[name])
  // In JavaScript, `bfd: true` selects the default profile.
  if (bfd && typeof bfd !== 'boolean') checkProfileFields(bfd)
  const addresses: Partial<Record<AddressField, string>> = Object.fromEntries(
    Object.entries({ peerAddress, sourceAddress, routerId })
      // An explicit `routerId: undefined` overrides the speaker's router ID.
      .filter(([field]) => Object.hasOwn(input, field))
      .map(([field, value]) => [
        field,
        value === undefined ? value : addressText(value, `${subject}: ${field}`),
      ]),
  )
  return { ...rest, ...addresses, ...(bfd && { bfd: { name: input.name, ...defaultBfdSettings, ...bfd } }) }
}
