import type { RoutedVip } from '@carillon/host/unstable'
import type { BgpAnnouncing } from '@carillon/speaker/unstable'
import { nameOf as flagNameOf } from '../command-line/flags/flag.ts'
import type { RunOptions } from '../command-line/flags/run.ts'
import { fieldOfFlag, type SettingKey } from '../config/flag-fields.ts'
import type { PasswordFile } from '../manifests/password-files.ts'

/** Where the user has written a setting. */
export type Origin = 'file' | 'flag'

/** The settings that have both a flag and a field, by the key of the flag. */
export type Values = Pick<RunOptions, SettingKey>

/** A VIP of `--address` or of the configuration file. */
export interface HostVip extends RoutedVip {
  /** An IP in canonical text, or the name of a DHCP lease, such as `dhcp:web`. */
  readonly address: string
  /** The path of its entry, such as `addresses[0]`. Absent for a VIP of the flags. */
  readonly field?: string
  readonly preferredNodes?: readonly string[] | undefined
  /** VIPs with the same name have one owner. */
  readonly syncGroup?: string | undefined
  readonly nodes?: readonly string[] | undefined
  /** `implied`: the entry neither mentions layer 2 nor names an interface. @default 'requested' */
  readonly layer2?: 'off' | 'implied' | 'requested'
  /** Absent: not announced by BGP. */
  readonly bgp?: BgpAnnouncing | undefined
  /** The entry has BGP only because the file has routers, and mentions neither `bgp` nor `layer2`. */
  readonly isBgpImplied?: boolean
  readonly onInterface?: boolean | undefined
  readonly lease?: boolean | undefined
  readonly strictHealthCheck?: boolean | undefined
  /** URLs, commands and probe files. */
  readonly healthCheck?: readonly string[] | undefined
  readonly trackInterfaces?: readonly string[] | undefined
  readonly onMove?: readonly string[] | undefined
  readonly onRelease?: readonly string[] | undefined
}

/** A BGP peer of the configuration file. */
export interface HostRouter {
  readonly name: string
  readonly address: string | undefined
  readonly nodes: readonly string[] | undefined
}

/** The voters of a configuration file. */
export interface QuorumSettings {
  readonly voters: readonly string[]
  readonly leaseMs: number
}

/** What one reader has found: the flags, or the file. */
export interface PartialSettings {
  readonly values: Partial<Values>
  /** Absent without `addresses` or `--address`. */
  readonly vips?: readonly HostVip[] | undefined
  /** The first `--interface`, on which DHCP leases are requested. */
  readonly dhcpInterface?: string | undefined
  readonly quorum?: QuorumSettings | undefined
  readonly routers?: readonly HostRouter[]
  /** The BGPPeers and BFDProfiles of `routers`. */
  readonly routerObjects?: readonly object[]
  readonly passwordFiles?: readonly PasswordFile[]
}

/** The settings of `carillon run`, with the origin of each. */
export interface HostSettings extends PartialSettings {
  readonly values: Values
  /** A setting that has its default is absent. */
  readonly origins: Readonly<Partial<Record<SettingKey | 'vips', Origin>>>
  readonly hasFile: boolean
}

/** What the user calls a setting: its field or its flag. A user of the file would set an absent one there. */
export function nameOf({ origins, hasFile }: HostSettings, key: SettingKey): string {
  const origin = origins[key] ?? (hasFile ? 'file' : 'flag')
  return origin === 'file' ? fieldOfFlag[key] : flagNameOf(key)
}

/** The fields of an entry that are set, and that concern an elected owner. */
export const ownerFieldsOf = (vip: HostVip): readonly string[] =>
  (['preferredNodes', 'syncGroup', 'onMove', 'onRelease'] as const).filter(name => vip[name]?.length)

/** A list of host names in the file. */
export interface HostList {
  readonly field: string
  readonly names: readonly string[]
}

export function hostListsOf({ vips = [], routers = [], quorum }: HostSettings): readonly HostList[] {
  const listed = vips.filter(({ field }) => field !== undefined)
  return [
    ...listed.flatMap(({ field, nodes = [], preferredNodes = [] }) => [
      { field: `${field}.nodes`, names: nodes },
      { field: `${field}.preferredNodes`, names: preferredNodes },
    ]),
    ...routers.map(({ nodes = [] }, i) => ({ field: `bgp.peers[${i}].nodes`, names: nodes })),
    { field: 'quorum', names: quorum?.voters ?? [] },
  ]
}
