import { arp, type Layer2Options, ndp } from '@carillon/arp'
import { type ClusterChannel, type Source, Speaker, type SpeakerOptions } from '@carillon/core'
import type { AnnouncerFactory, ServiceHealth } from '@carillon/model'
import { type Logger, type Membership, type Metrics, type Network, systemClock } from '@carillon/runtime'
import type { VrrpOptions } from '@carillon/vrrp'
import { type BgpRunOptions, lazyBgp } from './announcers/bgp.ts'
import { lazyVrrp } from './announcers/vrrp.ts'

/** Options of `compose`. */
export interface ComposeOptions {
  readonly node: string
  readonly source: Source
  readonly standalone: boolean
  readonly assignments?: 'allocate' | 'adopt'
  readonly network: Network
  readonly log: Logger
  readonly metrics: Metrics
  readonly version: string
  readonly layer2?: Layer2Options
  /** Uses VRRP to decide which node announces an address. */
  readonly vrrp?: VrrpOptions
  readonly bgp?: BgpRunOptions
  readonly loadBalancerClass?: string
  readonly alsoUnclassed?: boolean
  readonly ignoreExcludeLb?: boolean
  readonly membership?: Membership
  readonly whenIsolated?: 'announce' | 'silent'
  readonly avoidCordoned?: boolean
  readonly holdDownMs?: number
  readonly bgpDrainTimeMs?: number
  readonly rankRoutes?: boolean
  readonly checkOwners?: boolean
  readonly health?: ServiceHealth
  readonly sticky?: ClusterChannel
  readonly spread?: boolean | ClusterChannel
  readonly directReturn?: boolean
  /** Announcers that make this host accept traffic for the announced addresses (local delivery). */
  readonly accepting?: readonly AnnouncerFactory[]
  readonly prepare?: SpeakerOptions['prepare']
}

/**
 * Makes a bare speaker with the announcers and clock of this host.
 *
 * @deprecated Use `createSpeaker`, which also runs gossip, restores kernel state and hands addresses over.
 */
export function compose(options: ComposeOptions): Speaker {
  const { accepting = [], prepare, ...rest } = options
  const speaker = withAnnouncers(rest)
  return new Speaker({
    ...speaker,
    ...(prepare && { prepare }),
    announcers: [...speaker.announcers, ...accepting],
  })
}

type AnnouncerOptions = Pick<ComposeOptions, 'layer2' | 'vrrp' | 'bgp'>

/** Replaces the announcers' options by the announcers, and adds the clock and random numbers of this host. */
export function withAnnouncers<Options extends AnnouncerOptions>({
  layer2 = {},
  vrrp,
  bgp,
  ...rest
}: Options): Omit<Options, keyof AnnouncerOptions> & Pick<SpeakerOptions, 'announcers' | 'clock' | 'random'> {
  const local = vrrp ? lazyVrrp(vrrp, layer2) : [arp(layer2), ndp(layer2)]
  return { ...rest, announcers: [...local, lazyBgp(bgp)], clock: systemClock, random: Math.random }
}
