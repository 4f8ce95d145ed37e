import type { CarillonError, Clock, Logger, Metrics, Network } from '@carillon/runtime'
import { checkArgument, checkKnownOptions } from '@carillon/runtime/unstable'
import type { ImportOptions } from '../import/imported-routes.ts'
import type { BfdWatcher } from '../session/bfd-watch.ts'
import type { SessionStatus } from '../session/status.ts'
import type { ListenOptions } from './listeners.ts'

/** Options of a `BgpSpeaker`. */
export interface BgpSpeakerOptions {
  readonly clock: Clock
  readonly network: Network
  /** 0 <= x < 1 */
  readonly random: () => number
  readonly log: Logger
  readonly metrics: Metrics
  /**
   * Name of this host: sent in the hostname capability, and hashed into the router ID of last resort.
   * @default none
   */
  readonly node?: string
  /** BGP identifier for peers that have none of their own. @default see `BgpPeer.routerId` */
  readonly routerId?: string
  /** Let peers connect to us. @default only when a peer is `passive` */
  readonly listen?: ListenOptions
  /**
   * Install routes learned from the peers in a kernel routing table. Requires CAP_NET_ADMIN.
   * @default received routes are counted and dropped
   */
  readonly importRoutes?: ImportOptions
  /**
   * The host's uptime in milliseconds. After a reboot, peers are notified that forwarding state was not
   * preserved.
   * @default the kernel's uptime
   */
  readonly hostUptimeMs?: () => number
  /** Runs BFD for peers that have a `bfd` profile. @default no BFD */
  readonly bfd?: BfdWatcher
}

/** Events of a `BgpSpeaker`. */
export interface BgpSpeakerEvents {
  /** The session is established. */
  'peer:up': (peer: string) => void
  /** The session left the state Established, for this reason. */
  'peer:down': (peer: string, reason: CarillonError) => void
  /** A session, or its BFD session, changed state. */
  'session:changed': (status: SessionStatus) => void
  /** All pending routes were written to the session. */
  'routes:sent': (peer: string) => void
  /** The next hops changed, so the state of any route to the peer may have changed. */
  'routes:changed': (peer: string) => void
}

const optionNames: readonly string[] = Object.keys({
  clock: true,
  network: true,
  random: true,
  log: true,
  metrics: true,
  node: true,
  routerId: true,
  listen: true,
  importRoutes: true,
  hostUptimeMs: true,
  bfd: true,
} satisfies Record<keyof BgpSpeakerOptions, true>)

/** Throws a `TypeError` for an option that would have no effect. */
export function checkSpeakerOptions(options: Partial<Omit<BgpSpeakerOptions, 'log' | 'metrics'>>): void {
  checkKnownOptions('BgpSpeaker', options, optionNames, { logger: 'log', port: 'listen' })
  checkNestedOptions(options)
  const { bfd } = options
  checkArgument(!bfd || typeof bfd === 'function', 'bfd', 'the result of bfdWatcher(new Bfd())')
}

/** Throws a `TypeError` for an unknown field of `listen` or `importRoutes`. `listen: true` selects the defaults. */
export function checkNestedOptions({
  listen,
  importRoutes,
}: {
  readonly listen?: ListenOptions | boolean | undefined
  readonly importRoutes?: ImportOptions | undefined
}): void {
  if (listen && listen !== true) {
    checkArgument(typeof listen === 'object', 'listen', 'an object, such as { port: 179 }')
    checkKnownOptions('listen', listen, ['address', 'port'], { host: 'address' })
  }
  if (importRoutes) checkKnownOptions('importRoutes', importRoutes, ['prefixes', 'table'])
}
