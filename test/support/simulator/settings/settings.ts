import type { Layer2Options } from '@carillon/arp'
import type { AnnouncerDefinition } from '@carillon/core'
import type { BgpPeerOptions } from '@carillon/speaker'
import type { BgpAnnouncing } from '@carillon/speaker/unstable'

/** A hosting provider whose floating IPs replace ARP and NDP, and the options of its announcer. */
export interface ProviderSettings
  extends Pick<AnnouncerDefinition, 'timeoutMs' | 'concurrency' | 'refreshMs'> {
  /** The duration of an action, during which the IP is locked. */
  readonly actionMs: number
  /** The announcer has no `release`. */
  readonly neverReleases?: boolean
}

/** The part of a scenario that only the seeds of `--settings` draw. The names are those of the product. */
export interface Settings {
  readonly key?: string
  readonly label?: string
  readonly checkPeriodMs?: number
  readonly layer2?: Layer2Options
  /** Each entry names the interface of its segment. */
  readonly namesInterfaces?: boolean

  /** With `embedded`. */
  readonly provider?: ProviderSettings
  readonly failOverAfterMs?: number

  /** Without `embedded`: this many of `vips`, from the first, have `onInterface`. */
  readonly onInterface?: number
  /** With `onInterface`: the kernels have no nftables, and so answer for the VIPs. No seed draws this. */
  readonly refusesFilter?: boolean
  /** With `namesInterfaces`: the nodes have no IP of their own on `wan`. No seed draws this. */
  readonly bareWan?: boolean
  /** `checkOwners: false`. */
  readonly trustsOwners?: boolean
  readonly hooksPerGroup?: boolean
  readonly hookRetries?: number

  /** With `bgp`. */
  readonly rankRoutes?: boolean
  readonly bgpDrainTimeMs?: number
  /** With `rankRoutes`: it applies to the last routed VIP. */
  readonly singleOwner?: boolean
  readonly attributes?: Omit<BgpAnnouncing, 'singleOwner'>
  readonly peer?: Pick<BgpPeerOptions, 'name' | 'nodes' | 'holdTimeSeconds' | 'ebgpMultiHop' | 'bfd'>
  /** The router is on the segment `wan`, so gossip runs on a management network. */
  readonly management?: boolean
}
