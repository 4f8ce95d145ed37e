import { hostname } from 'node:os'
import { type Check, parseHook } from '@carillon/host'
import { clientCertificate, parseChecks } from '@carillon/host/checks'
import { type Notifiers, parseReleaseHook, splitSelector, trackInterface } from '@carillon/host/unstable'
import type { Endpoint } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import type { GossipSettings } from '@carillon/speaker/unstable'
import { announcing } from './announcers/announcing.ts'
import type { RunOptions } from './command-line/flags/run.ts'
import type { ConfigVip, ConfigVips } from './config/config-vips.ts'
import { parseAdvertised, parseEndpoint } from './endpoint.ts'
import { checkJoinTargets } from './join-targets.ts'
import { type AddressManifests, addressManifests, manifestsOf } from './manifests/address-manifests.ts'
import { PasswordFiles } from './manifests/password-files.ts'

/** The flags of `carillon run`, and the part of its configuration file that has no flags. */
export type HostOptions = RunOptions & { readonly file?: ConfigVips }

/** The parsed flags of `carillon run`. */
export interface RunSettings {
  readonly node: string
  /** Undefined if HTTP is off. */
  readonly http: Endpoint | undefined
  readonly announced: ReturnType<typeof announcing>
  readonly gossip: GossipSettings
  readonly passwords: PasswordFiles
  /** The manifests that `--address` generates. */
  readonly addresses: AddressManifests | undefined
  /** A witness has neither addresses nor manifests, and only takes part in failure detection. */
  readonly isWitness: boolean
  readonly accept: RunOptions['accept']
  readonly checks: readonly Check[]
  readonly hooks: Notifiers
  readonly quorum: ConfigVips['quorum']
  /** The VIPs that need a lease from `quorum`, and that this host may hold. */
  readonly leased: readonly string[]
}

/** Parses all flags, so that mistakes are reported before anything starts. Throws `USAGE`. */
export function runSettings(options: HostOptions): RunSettings {
  const { http, gossipAdvertise, bgpPasswordFile = [], onMove = [], onRelease = [], file } = options
  const vips = file?.vips ?? []
  const flagged = addressManifests(options)
  const hasManifests = flagged !== undefined || file?.vips !== undefined || (file?.routers.length ?? 0) > 0
  const addresses = hasManifests ? manifestsOf(flagged?.vips ?? vips, file?.routers) : undefined
  const hasVips = flagged !== undefined || file?.vips !== undefined
  // A reload may add VIPs to the file.
  const hostAddresses = file?.vips ? 'all' : (addresses?.fixed ?? [])
  const announced = announcing(options)
  return {
    node: options.node ?? hostname(),
    http: http === 'off' ? undefined : parseEndpoint('--http', http, 7472),
    announced: { ...announced, layer2: { ...announced.layer2, hostAddresses } },
    gossip: {
      bind: parseEndpoint('--gossip-bind', options.gossipBind, 7946),
      join: checkJoinTargets('--gossip-join', options.gossipJoin ?? []),
      profile: options.gossipProfile,
      keyOption: '--gossip-key-file',
      ...(gossipAdvertise === undefined
        ? {}
        : { advertise: parseAdvertised('--gossip-advertise', gossipAdvertise) }),
      ...definedFields({
        keyFile: options.gossipKeyFile,
        label: options.gossipLabel,
        config: options.gossipConfig,
      }),
    },
    passwords: new PasswordFiles([...bgpPasswordFile, ...(file?.passwordFiles ?? [])]),
    addresses,
    isWitness: !hasVips && options.manifests.length === 0,
    accept: options.accept ?? (hasVips ? 'local' : undefined),
    checks: checksOf(options),
    quorum: file?.quorum,
    leased: eligibleVips(options).flatMap(({ address, needsLease }) => (needsLease ? address : [])),
    hooks: {
      onMove: [...onMove, ...vips.flatMap(vip => vip.onMove)].map(parseHook),
      onRelease: [...onRelease, ...vips.flatMap(vip => vip.onRelease)].map(parseReleaseHook),
      perGroup: options.hooksPerGroup,
      maxRetries: options.hookRetries,
    },
  }
}

/** A host runs no check for a VIP that it may not hold, such as a host that only votes. */
const eligibleVips = ({ file, node = hostname() }: HostOptions): readonly ConfigVip[] =>
  file?.vips?.filter(({ nodes }) => nodes?.includes(node) !== false) ?? []

function checksOf(options: HostOptions): readonly Check[] {
  const { check = [], checkStrict, checkPeriod, checkCert, checkKey } = options
  const certificate = clientCertificate(checkCert, checkKey)
  const parse = (text: string, isStrict = checkStrict): readonly Check[] =>
    parseChecks(text, checkPeriod, certificate).map(each => ({
      ...each,
      isStrict,
      // A probe file may have changed, so a reload starts its checks again.
      ...(!/\.(?:ya?ml|json)$/i.test(text) && {
        id: JSON.stringify([text, isStrict, checkPeriod, checkCert, checkKey]),
      }),
    }))
  const track = (name: string, prefix = ''): Check => ({
    ...trackInterface(name),
    ...splitSelector(`${prefix}=${name}`)[0],
    id: `${prefix}=${name}`,
  })
  return [
    ...check.flatMap(text => parse(text)),
    ...(options.trackInterface ?? []).map(name => track(name)),
    ...eligibleVips(options).flatMap(vip => [
      ...vip.checks.flatMap(text => parse(text, vip.isStrict)),
      ...vip.trackedInterfaces.map(name => ({ ...track(name, vip.selector), isStrict: vip.needsLease })),
    ]),
  ]
}
