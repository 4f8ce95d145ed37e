import { existsSync } from 'node:fs'
import type { BgpOptions, ImportOptions } from '@carillon/bgp'
import type { AnnouncerFactory, AnnouncerSettings } from '@carillon/model'
import { matchesAny } from '@carillon/model/unstable'
import type { Endpoint, Logger } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import { systemNetwork } from '@carillon/sockets'
import { lazy } from './lazy-announcer.ts'

/** BGP options of a speaker. */
export interface BgpRunOptions {
  /** Listen address for incoming sessions. Absent: port 179 on all addresses, if a BGPPeer is passive. */
  readonly listen?: Endpoint
  /** Routes to import from the peers into the kernel. */
  readonly importRoutes?: ImportOptions
}

/** Whether a BGPPeer selects this node. */
export const hasPeer = ({ config, labels }: AnnouncerSettings): boolean =>
  config.peers.some(({ nodeSelectors }) => matchesAny(nodeSelectors, labels))

/** The network of BFD's own thread. Undefined if that thread cannot start, which makes BFD run in the main thread. */
function bfdThreadNetwork(log: Logger): BgpOptions['bfdNetwork'] {
  const module = systemNetwork().threadModule
  if (module === undefined) return undefined
  if (existsSync(new URL(module))) return { module }

  // The thread would load its code from the files, whereas the main thread has all of it in memory.
  log.warn(
    { advice: 'restart this speaker' },
    'the files of this program were removed, so any BFD session runs in the main thread',
  )
  return undefined
}

/** BGP, loaded once this node has a peer. */
export function lazyBgp({ listen, importRoutes }: BgpRunOptions = {}): AnnouncerFactory {
  return lazy({
    name: 'bgp',
    speakers: 'each',
    families: [4, 6],
    reportsAbility: true,
    needed: hasPeer,
    async load() {
      const { bgp } = await import('@carillon/bgp')
      return context => {
        const bfdNetwork = bfdThreadNetwork(context.log)
        return bgp(definedFields({ bfdNetwork, listen, importRoutes }))(context)
      }
    },
  })
}
