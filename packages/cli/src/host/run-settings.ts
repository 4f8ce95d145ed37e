import { hostname } from 'node:os'
import type { Check } from '@carillon/host'
import type { Notifiers } from '@carillon/host/unstable'
import type { Endpoint } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import type { GossipSettings } from '@carillon/speaker/unstable'
import { announcing } from '../announcers/announcing.ts'
import type { SettingKey } from '../config/flag-fields.ts'
import { parseAdvertised, parseEndpoint } from '../endpoint.ts'
import { checkJoinTargets } from '../join-targets.ts'
import { PasswordFiles } from '../manifests/password-files.ts'
import { allChecksOf, allHooksOf, eligibleVips } from './checks-and-hooks.ts'
import { type HostSettings, nameOf, type Values } from './settings.ts'
import { isFromDhcp } from './vip-text.ts'

/** The settings of a host, with the options of its node that follow from them. */
export interface RunSettings extends HostSettings {
  readonly node: string
  /** Undefined if HTTP is off. */
  readonly http: Endpoint | undefined
  readonly announced: ReturnType<typeof announcing>
  readonly gossip: GossipSettings
  readonly passwords: PasswordFiles
  /** Whether the settings have VIPs or routers, which become objects beside those of the manifests. */
  readonly hasObjects: boolean
  /** A witness has neither addresses nor manifests, and only takes part in failure detection. */
  readonly isWitness: boolean
  /** Undefined if this host only announces its VIPs, or has none. */
  readonly accept: 'local' | 'forward' | undefined
  /** `accept` is the default for manifests. It changes the host's settings and needs CAP_NET_ADMIN, so it applies only with a Service. */
  readonly acceptNeedsServices: boolean
  readonly checks: readonly Check[]
  readonly hooks: Notifiers
  /** The names of the DHCP leases, such as `dhcp:web`. */
  readonly dhcpLeases: readonly string[]
  /** The VIPs that need a lease from `quorum`, and that this host may hold. */
  readonly leased: readonly string[]
}

function gossipOf(values: Values, name: (key: SettingKey) => string): GossipSettings {
  const { gossipAdvertise } = values
  return {
    bind: parseEndpoint(name('gossipBind'), values.gossipBind, 7946),
    join: checkJoinTargets(name('gossipJoin'), values.gossipJoin ?? []),
    profile: values.gossipProfile,
    keyOption: name('gossipKeyFile'),
    nameOption: name('node'),
    configOption: name('gossipConfig'),
    ...(gossipAdvertise !== undefined && {
      advertise: parseAdvertised(name('gossipAdvertise'), gossipAdvertise),
    }),
    ...definedFields({
      keyFile: values.gossipKeyFile,
      label: values.gossipLabel,
      config: values.gossipConfig,
    }),
  }
}

/** Parses all values, so that mistakes are reported before anything starts. Throws `USAGE`. */
export function runSettings(settings: HostSettings): RunSettings {
  const { values, vips, routers = [], passwordFiles = [] } = settings
  const name = (key: SettingKey): string => nameOf(settings, key)
  const addresses = vips?.map(({ address }) => address) ?? []
  // A reload may add VIPs to the file.
  const hostAddresses = settings.origins.vips === 'file' ? 'all' : addresses.filter(each => !isFromDhcp(each))
  const announced = announcing(values, name)
  const passwordSetting = values.bgpPasswordFile ? name('bgpPasswordFile') : 'bgp.peers'
  const isWitness = vips === undefined && values.manifests.length === 0
  const accept = values.accept ?? (isWitness ? 'none' : 'local')
  return {
    ...settings,
    node: values.node ?? hostname(),
    http: values.http === 'off' ? undefined : parseEndpoint(name('http'), values.http, 7472),
    announced: { ...announced, layer2: { ...announced.layer2, hostAddresses } },
    gossip: gossipOf(values, name),
    passwords: new PasswordFiles([...(values.bgpPasswordFile ?? []), ...passwordFiles], passwordSetting),
    hasObjects: vips !== undefined || routers.length > 0,
    isWitness,
    accept: accept === 'none' ? undefined : accept,
    acceptNeedsServices: !isWitness && vips === undefined && values.accept === undefined,
    checks: allChecksOf(settings),
    hooks: allHooksOf(settings),
    dhcpLeases: addresses.filter(isFromDhcp),
    leased: eligibleVips(settings).flatMap(({ address, lease }) => (lease ? address : [])),
  }
}
