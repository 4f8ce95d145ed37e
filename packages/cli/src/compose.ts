import { arp, type Layer2Options, ndp } from '@carillon/arp'
import type { SpeakerOptions } from '@carillon/core'
import { systemClock } from '@carillon/runtime'
import type { VrrpOptions } from '@carillon/vrrp'
import { type BgpRunOptions, lazyBgp } from './announcers/bgp.ts'
import { lazyVrrp } from './announcers/vrrp.ts'

/** The options of the program's announcers. */
export interface AnnouncerOptions {
  readonly layer2?: Layer2Options
  /** Uses VRRP to decide which node announces an address. */
  readonly vrrp?: VrrpOptions
  readonly bgp?: BgpRunOptions
}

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
