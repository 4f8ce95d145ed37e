import type { AnnouncerContext, BuiltInFactory, ClosableAnnouncer } from '@carillon/model'
import { checkKnownOptions } from '@carillon/runtime/unstable'
import { type BgpAnnouncer, BgpPeersAnnouncer } from './announcer.ts'
import { type BgpOptions, checkOptions } from './options.ts'

const optionNames = Object.keys({
  listen: true,
  routerId: true,
  importRoutes: true,
  bfdNetwork: true,
} satisfies Record<keyof BgpOptions, true>)

/**
 * Announces prefixes to the BGPPeers of the configuration: `options.peers` of each advertisement has a
 * `PeerRoute` for each peer. Throws a `TypeError` for an unknown option, and `BAD_OPTIONS` for an invalid value.
 *
 * @example
 * ```ts
 * import { bgp } from 'carillon/bgp'
 * import { announcerContext, ManifestSource, manifestsOnDisk, Speaker } from 'carillon/core'
 * import { systemNetwork } from 'carillon/sockets'
 *
 * const context = announcerContext({ node: 'node-a', network: systemNetwork() })
 * const source = new ManifestSource({ files: manifestsOnDisk(['./manifests']), clock: context.clock })
 * const speaker = new Speaker({ ...context, source, version: '1', standalone: true, announcers: [bgp()] })
 * await speaker.start()
 * ```
 */
export function bgp(options: BgpOptions = {}): BuiltInFactory<BgpAnnouncer & ClosableAnnouncer> {
  checkIntendedImport(options)
  checkKnownOptions('bgp', options, optionNames, { port: 'listen' })
  checkOptions(options)
  return (context: AnnouncerContext) => new BgpPeersAnnouncer(options, context)
}

/** `carillon` exports another function named `bgp`, which takes the peers as options. */
function checkIntendedImport(
  options: BgpOptions & { readonly asn?: unknown; readonly peers?: unknown },
): void {
  if (options?.asn === undefined && options?.peers === undefined) return
  throw new TypeError(
    "bgp: asn and peers are options of another function: import { bgp } from 'carillon', not from 'carillon/bgp'",
  )
}
