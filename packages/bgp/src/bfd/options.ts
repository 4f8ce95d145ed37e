import type { BfdProfile } from '@carillon/model'
import { CarillonError, canonicalAddress, familyOf } from '@carillon/runtime'
import { type AddressLike, addressText, checkKnownOptions, checkSwitch } from '@carillon/runtime/unstable'

/** Settings of a session: core's `BfdProfile` without its name. */
export type BfdSettings = Omit<BfdProfile, 'name'>

/** Default profile values: FRR's defaults, as in MetalLB. */
export const defaultBfdSettings: BfdSettings = Object.freeze({
  receiveIntervalMs: 300,
  transmitIntervalMs: 300,
  detectMultiplier: 3,
  echoIntervalMs: 50,
  echoMode: false,
  passiveMode: false,
  minimumTtl: 254,
})

/** Options of a session. */
export interface BfdSessionOptions {
  /** IPv4 or IPv6 address. A link-local address needs `device` or a zone (`fe80::1%eth0`). */
  readonly peer: string
  /**
   * The local address: the source of our packets and the destination of the peer's. Setting it lets a session
   * run alongside FRR or BIRD if they listen on other addresses of this host.
   * @default the source address that the kernel selects
   */
  readonly local?: string
  /** Interface or VRF that the session is bound to. @default `vrf` */
  readonly device?: string
  /** VRF of the peer. Distinguishes peers with the same address in the metrics. */
  readonly vrf?: string
  /**
   * The peer may be behind routers (RFC 5883): port 4784, and a TTL of at least `minimumTtl`. Otherwise it is on
   * the same segment (RFC 5881): port 3784, and only TTL 255.
   * @default false
   */
  readonly multihop?: boolean
  /** @default defaultBfdSettings */
  readonly profile?: Partial<BfdSettings>
}

/** `BfdSessionOptions` whose addresses may also be an `Address4` or `Address6`. */
export type BfdSessionInput = Omit<BfdSessionOptions, 'peer' | 'local'> & {
  readonly peer: AddressLike
  readonly local?: AddressLike
}

/** Identifies a session. */
export interface SessionKey {
  /** Canonical, without a zone. */
  readonly peer: string
  readonly local: string | undefined
  readonly device: string | undefined
  readonly multihop: boolean
  /** Only for the metrics. */
  readonly vrf?: string
}

const bad = (field: string, why: string, value: string | number | boolean | undefined): CarillonError =>
  new CarillonError('BAD_BFD_OPTIONS', `BFD session: ${field}: ${why}`, { field, value })

function split(
  field: string,
  given: AddressLike,
): { readonly address: string; readonly zone: string | undefined } {
  const text: string = addressText(given, `BFD session: ${field}`)
  const percent = text.indexOf('%')
  const address = canonicalAddress(percent < 0 ? text : text.slice(0, percent))
  const zone = percent < 0 ? undefined : text.slice(percent + 1)
  if (address === undefined || zone === '') throw bad(field, `"${text}" is not an IP address`, text)
  return { address, zone }
}

/** fe80::/10 */
export const isLinkLocal = (address: string): boolean => /^fe[89ab]/.test(address)

/** Validates and normalizes the session key. Throws `BAD_BFD_OPTIONS`. */
export function sessionKey(options: BfdSessionInput): SessionKey {
  const { multihop = false, vrf } = options
  const peer = split('peer', options.peer)
  const local = options.local === undefined ? undefined : split('local', options.local)
  const device = options.device ?? peer.zone ?? local?.zone ?? vrf
  if (device === '') throw bad('device', 'must not be empty', device)
  for (const zone of [peer.zone, local?.zone])
    if (zone !== undefined && zone !== device)
      throw bad('device', `"${device}" is not the interface ${zone} that the address names`, device)
  if (local !== undefined && familyOf(local.address) !== familyOf(peer.address))
    throw bad(
      'local',
      `${local.address} and the peer ${peer.address} are of different families`,
      local.address,
    )
  if (isLinkLocal(peer.address)) {
    if (device === undefined)
      throw bad('device', `the link-local peer ${peer.address} requires an interface`, undefined)
    if (multihop) throw bad('multihop', `the link-local peer ${peer.address} cannot be behind a router`, true)
  }
  return {
    peer: peer.address,
    local: local?.address,
    device,
    multihop,
    ...(vrf !== undefined && { vrf }),
  }
}

/** A string that is unique to the key. */
export const keyText = ({ peer, local = '', device = '', multihop }: SessionKey): string =>
  `${multihop ? 'multihop' : 'single'} ${peer} ${local} ${device}`

/** Minimum and maximum of each number. */
const ranges = {
  receiveIntervalMs: [10, 60_000],
  transmitIntervalMs: [10, 60_000],
  detectMultiplier: [1, 255],
  echoIntervalMs: [10, 60_000],
  minimumTtl: [1, 255],
} as const

/** Checks the values and fills in the defaults. Throws `BAD_BFD_OPTIONS`, or as `checkProfileFields` does. */
export function bfdSettings(profile: Partial<BfdSettings> = {}): BfdSettings {
  checkProfileFields(profile)
  const number = (field: keyof typeof ranges): number => {
    const value = profile[field] ?? defaultBfdSettings[field]
    const [min, max] = ranges[field]
    if (Number.isInteger(value) && value >= min && value <= max) return value
    throw bad(
      `profile.${field}`,
      `${typeof value === 'string' ? `the string "${value}"` : value} is not a whole number from ${min} to ${max}`,
      value,
    )
  }
  return Object.freeze({
    receiveIntervalMs: number('receiveIntervalMs'),
    transmitIntervalMs: number('transmitIntervalMs'),
    detectMultiplier: number('detectMultiplier'),
    echoIntervalMs: number('echoIntervalMs'),
    echoMode: profile.echoMode ?? defaultBfdSettings.echoMode,
    passiveMode: profile.passiveMode ?? defaultBfdSettings.passiveMode,
    minimumTtl: number('minimumTtl'),
    ...(profile.stallTimeoutMs !== undefined && { stallTimeoutMs: profile.stallTimeoutMs }),
  })
}

const profileFields: readonly string[] = [...Object.keys(defaultBfdSettings), 'name', 'stallTimeoutMs']

/** Throws a `TypeError` for an unknown field, and for a switch that is no boolean. */
export function checkProfileFields(profile: Partial<BfdSettings>): void {
  checkKnownOptions('BFD profile', profile, profileFields)
  checkSwitch('BFD profile', 'echoMode', profile.echoMode)
  checkSwitch('BFD profile', 'passiveMode', profile.passiveMode)
}
