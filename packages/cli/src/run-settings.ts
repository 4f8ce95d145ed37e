import { hostname } from 'node:os'
import { type Check, parseHook } from '@carillon/host'
import { clientCertificate, parseChecks } from '@carillon/host/checks'
import { type Notifiers, parseReleaseHook, trackInterface } from '@carillon/host/unstable'
import type { Endpoint } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import type { GossipSettings } from '@carillon/speaker/unstable'
import { announcing } from './announcers/announcing.ts'
import type { RunOptions } from './command-line/flags/run.ts'
import { parseAdvertised, parseEndpoint } from './endpoint.ts'
import { checkJoinTargets } from './join-targets.ts'
import { type AddressManifests, addressManifests } from './manifests/address-manifests.ts'
import { PasswordFiles } from './manifests/password-files.ts'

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
}

/** Parses all flags, so that mistakes are reported before anything starts. Throws `USAGE`. */
export function runSettings(options: RunOptions): RunSettings {
  const { http, gossipAdvertise, bgpPasswordFile = [], check = [], onMove = [], onRelease = [] } = options
  const addresses = addressManifests(options)
  const certificate = clientCertificate(options.checkCert, options.checkKey)
  const announced = announcing(options)
  return {
    node: options.node ?? hostname(),
    http: http === 'off' ? undefined : parseEndpoint('--http', http, 7472),
    announced: { ...announced, layer2: { ...announced.layer2, hostAddresses: addresses?.fixed ?? [] } },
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
    passwords: new PasswordFiles(bgpPasswordFile),
    addresses,
    isWitness: addresses === undefined && options.manifests.length === 0,
    accept: options.accept ?? (addresses === undefined ? undefined : 'local'),
    checks: [
      ...check
        .flatMap(text => parseChecks(text, options.checkPeriod, certificate))
        .map(each => ({ ...each, isStrict: options.checkStrict })),
      ...(options.trackInterface ?? []).map(trackInterface),
    ],
    hooks: {
      onMove: onMove.map(parseHook),
      onRelease: onRelease.map(parseReleaseHook),
      perGroup: options.hooksPerGroup,
    },
  }
}
