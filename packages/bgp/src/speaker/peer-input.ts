import type { BfdProfile } from '@carillon/model'
import type { Logger } from '@carillon/runtime'
import { type AddressLike, addressText, checkMisspelledOptions } from '@carillon/runtime/unstable'
import { defaultBfdSettings, warnOfUnknownProfileFields } from '../bfd/options.ts'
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

/** Converts the addresses to text, completes the BFD profile, and warns of unknown fields. */
export function readPeer(input: PeerInput, log: Logger): BgpPeer {
  const { bfd, peerAddress, sourceAddress, routerId, ...rest } = input
  const subject: string = `BGP peer "${input.name}"`
  checkMisspelledOptions(subject, input, fields, { address: 'peerAddress', port: 'peerPort' })(log)
  warnOfUnknownProfileFields(bfd, log)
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
