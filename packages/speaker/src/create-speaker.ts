import type { ReadsData, Source } from '@carillon/core'
import { type ProfileName, profiles } from '@carillon/gossip'
import type { AnnouncerFactory } from '@carillon/model'
import { canonicalAddress } from '@carillon/runtime'
import { checkKnownOptions, checkSwitch, definedFields } from '@carillon/runtime/unstable'
import { AddressHealth } from './address-health.ts'
import { AddressList } from './addresses/address-list.ts'
import { AddressSource } from './addresses/address-source.ts'
import { ListWarnings } from './addresses/list-warnings.ts'
import { peerResourcesOf, withPeers } from './bgp.ts'
import { EmbeddedSpeaker } from './embedded-speaker.ts'
import {
  announcersOf,
  environmentOf,
  expectDuration,
  expectOption,
  type HostOptions,
  hasLoopback,
  hostOptionNames,
  isSimulated,
  protocolsOf,
} from './environment.ts'
import { GatedSource } from './gated-source.ts'
import { openGuestNode } from './guest-node.ts'
import {
  checkSettings,
  electionOptionsOf,
  isStickyByDefault,
  settingNames,
  settingsOf,
} from './library-settings.ts'
import { libraryMessages, withDefaultStickiness } from './messages.ts'
import type { VipSpeaker } from './vip-speaker.ts'
import type { Optional } from './virtual-address.ts'

/** The empty tuple makes TypeScript check each item of an array literal, instead of their common supertype. */
type AnnouncersFor<Data> = unknown extends Data
  ? readonly AnnouncerFactory[]
  : readonly (AnnouncerFactory & ReadsData<Data>)[] | readonly []

/** Options of `createSpeaker`. */
export interface CreateSpeakerOptions<Data = unknown>
  extends Omit<HostOptions, 'announcers'>,
    Optional<{
      /** An announcer from `defineAnnouncer<Data>` must accept the `Data` of the speaker. @default [arp(), ndp()] */
      announcers: AnnouncersFor<Data>
      /**
       * Other speakers: IPs, or a DNS name that resolves to all of them, each with an optional `:port`. One reachable peer is
       * enough, and the list may include this node.
       */
      peers: readonly string[]
      /** Where gossip listens, on UDP and TCP. @default 0.0.0.0:7946 */
      bind: Optional<{ address: string; port: number }>
      /** Where peers reach this node, if that differs from `bind`. */
      advertise: Optional<{ address: string; port: number }>
      /** A file with the secret that encrypts gossip, as for `carillon run`. It is watched for key rotation. */
      keyFile: string
      /** The content of such a file, instead of `keyFile`. */
      key: string | Uint8Array
      /**
       * Allows gossip without a key, or with a key that is not secret. Any host that reaches the port can then take over addresses.
       * @default false, unless the environment has `CARILLON_GOSSIP_INSECURE=1`
       */
      insecure: boolean
      /** Speakers with different labels ignore each other. @default none, as for `carillon run` */
      label: string
      /** The speed of failure detection. @default 'fast' */
      profile: ProfileName
      /**
       * Disables preemption: an address stays on its owner when a node joins. Every node needs the same value.
       * @default true with an announcer from `defineAnnouncer` that has one owner, unless `spread` is true; otherwise false
       */
      sticky: boolean
      /** Spreads addresses evenly over the nodes. Every node needs this option. */
      spread: boolean
      /** Preemption delay: milliseconds for which this node takes no address from a healthy owner after it joins. @default 0 */
      holdDownMs: number
      /** Whether a node that reaches no peer announces all addresses, or none. @default 'announce' */
      whenIsolated: 'announce' | 'silent'
      /**
       * Milliseconds for which BGP routes carry GRACEFUL_SHUTDOWN (RFC 8326) before `close` or an exclusion withdraws them, up to
       * 60,000. @default 1500
       */
      bgpDrainTimeMs: number
      /** BGP fails over in a fraction of a second without BFD: the survivors outrank a dead host by their MED. Every node needs this option. */
      rankRoutes: boolean
      /**
       * If an announcer has failed for an address for this many milliseconds, this node takes the lowest priority for that address
       * for ten minutes. A failed periodic repeat of a successful `claim` does not count.
       * @default none: the owner keeps retrying
       */
      failOverAfterMs: number
      /** Also elects nodes labelled `node.kubernetes.io/exclude-from-external-load-balancers`. */
      ignoreExcludeLb: boolean
      /**
       * MetalLB resources instead of `setAddresses`, for example from `informerSource`. The speaker announces the IPs that a
       * controller has written into the status of Services. It starts and closes the source.
       */
      source: Source
      /** With `source`: there is no controller, so the speaker allocates IPs itself, as `carillon run` does. */
      standalone: boolean
    }> {}

/** In the order in which an error lists them. A row of `speakerSettings` needs no entry of its own. */
const optionNames = new Set<keyof CreateSpeakerOptions>([
  ...hostOptionNames,
  ...(['peers', 'bind', 'advertise', 'keyFile', 'label', 'profile', 'sticky', 'spread'] as const),
  ...(['holdDownMs', 'whenIsolated', 'ignoreExcludeLb', 'source', 'standalone'] as const),
  ...(['bgpDrainTimeMs', 'rankRoutes', 'failOverAfterMs', 'key', 'insecure'] as const),
  ...settingNames,
])
const aliases = {
  seeds: 'peers',
  join: 'peers',
  port: 'bind',
  node: 'name',
  logger: 'log',
  registry: 'metrics',
}

/** A shorter hold time would end the BGP sessions of a program that is merely busy. */
const defaultStallDetection = { stallTimeoutMs: 30_000, keepsBgpTimers: true }

/** An injected clock may jump, which says nothing about the main thread. */
const hasDefaultStallTimeout = ({
  stallTimeoutMs,
  clock,
}: Pick<HostOptions, 'stallTimeoutMs' | 'clock'>): boolean =>
  stallTimeoutMs === undefined && clock === undefined

/**
 * Creates a speaker: a member of a gossip cluster that elects an owner for each virtual IP (VIP), announces the VIPs of this node,
 * and takes over those of a failed node. It joins the cluster after the first `setAddresses`.
 *
 * Throws a `TypeError` for an invalid option. Rejects with `NO_KEY` or `BAD_KEY` without a secret key, and if the gossip port is
 * in use, or `accept` lacks CAP_NET_ADMIN.
 *
 * @example
 * ```ts
 * import { createSpeaker } from 'carillon'
 *
 * const speaker = await createSpeaker({ peers: ['10.0.0.2', '10.0.0.3'], keyFile: 'gossip.key' })
 * speaker.on('acquired', ({ address }) => console.log(`this node owns ${address}`))
 * speaker.setAddresses([{ address: '10.0.0.100' }])
 * ```
 */
export async function createSpeaker<Data = unknown>(
  options: CreateSpeakerOptions<NoInfer<Data>> = {},
): Promise<VipSpeaker<Data>> {
  checkOptions(options)
  const environment = environmentOf(options)
  const { clock, log, announcers, healthCheckIntervalMs } = environment
  const { peers = [], advertise, keyFile, label, profile = 'fast', source, standalone = !source } = options
  const { accept = !source && hasLoopback(options) } = options
  const bind = { address: '0.0.0.0', port: 7946, ...definedFields(options.bind ?? {}) }
  const bgpPeers = peerResourcesOf(announcers)
  if (source && bgpPeers.length > 0)
    throw new TypeError('with the option source, BGP peers are BGPPeer resources: use bgp() without peers')

  const discovered: string[] = []
  const addresses = source ? undefined : new AddressSource(environment.node, bgpPeers)
  const gate = new GatedSource(source ?? (addresses as AddressSource))
  const health = new AddressHealth(clock, healthCheckIntervalMs)
  const key = options.key === undefined ? undefined : Buffer.from(options.key)
  const messages = libraryMessages(!source, standalone)
  const node = await openGuestNode({
    ...environment,
    ...(hasDefaultStallTimeout(options) && defaultStallDetection),
    ...settingsOf(options),
    ...(isStickyByDefault(options, announcers) && {
      sticky: true,
      messages: withDefaultStickiness(messages),
    }),
    ...(accept && { accept: { how: 'local' } }),
    gossip: {
      bind,
      profile,
      join: peers,
      discover: async () => discovered,
      nameOption: 'the option name',
      keyOption: 'the option keyFile or key',
      insecure: options.insecure,
      ...definedFields({ keyFile, key, label, advertise: advertise && definedFields(advertise) }),
    },
    source: gate,
    standalone,
    assignments: standalone ? 'allocate' : 'adopt',
    health,
    barred: () => health.barred,
  })
  const own = announcersOf(node.speaker, environment)
  const protocols = {
    ...protocolsOf(own),
    ranksRoutes: options.rankRoutes === true,
    isSimulated: isSimulated(environment),
  }
  const list = addresses && new AddressList(protocols, { acceptsLocally: accept })
  const embedded = new EmbeddedSpeaker({
    node,
    clock,
    log,
    health,
    gate,
    discovered,
    messages,
    plain: addresses && list && { source: addresses, list },
    warnings: new ListWarnings(log, electionOptionsOf(options)),
    failOverAfterMs: options.failOverAfterMs,
    readPeers: routers => withPeers(announcers, routers),
  })
  if (source) gate.open()
  return embedded
}

function checkOptions<Data>(options: CreateSpeakerOptions<Data>): void {
  checkKnownOptions('createSpeaker', options, [...optionNames], aliases)
  const { peers = [], profile = 'fast', source, standalone } = options
  const arePeers =
    Array.isArray(peers) &&
    peers.every(peer => typeof peer === 'string' && /^[^\s,]+$/.test(peer) && !peer.includes('://'))
  expectOption(arePeers, 'peers', "a list such as ['10.0.0.2', 'node-c:7946']", peers)
  expectOption(
    Object.hasOwn(profiles, profile),
    'profile',
    `one of ${Object.keys(profiles).join(', ')}`,
    profile,
  )
  checkSettings(options)
  checkSwitch('createSpeaker', 'standalone', standalone)
  checkSwitch('createSpeaker', 'insecure', options.insecure)
  expectDuration('failOverAfterMs', options.failOverAfterMs, 0)
  checkKey(options)
  if (!source && standalone !== undefined) throw new TypeError('standalone needs the option source')
  for (const name of ['bind', 'advertise'] as const) {
    const endpoint = options[name] ?? {}
    const { address = '0.0.0.0', port = 7946 } = endpoint
    const isValid =
      typeof endpoint === 'object' &&
      canonicalAddress(String(address)) !== undefined &&
      Number.isInteger(port) &&
      port > 0 &&
      port < 65_536
    expectOption(isValid, name, "an endpoint such as { address: '10.0.0.1', port: 7946 }", endpoint)
    checkKnownOptions(name, endpoint, ['address', 'port'], { host: 'address' })
  }
}

/** The messages must not show the key. */
function checkKey({ key, keyFile }: Pick<CreateSpeakerOptions, 'key' | 'keyFile'>): void {
  if (key === undefined) return
  if (keyFile !== undefined) throw new TypeError('key and keyFile cannot be combined')
  if (!(typeof key === 'string' || key instanceof Uint8Array) || key.length === 0)
    throw new TypeError('key must be a string or a Uint8Array that is not empty')
}
