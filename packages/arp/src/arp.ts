import type { AnnouncerContext, BuiltInFactory, StandaloneAnnouncer } from '@carillon/model'
import { withLayer2Recipe } from '@carillon/runtime/unstable'
import { Layer2Announcer } from './announcer.ts'
import { checkOptionNames, type Layer2Options, parseOptions } from './options.ts'
import { arpProtocol } from './protocols.ts'
import { type Layer2StartOptions, startAlone } from './start-alone.ts'
import { RemoteAnnouncer } from './thread/remote-announcer.ts'

function configure(options: Layer2Options): BuiltInFactory<StandaloneAnnouncer> {
  checkOptionNames('arp', options)
  const settings = parseOptions(options)
  return (context: AnnouncerContext) =>
    RemoteAnnouncer.create(arpProtocol, options, context) ??
    new Layer2Announcer(arpProtocol, settings, context)
}

/**
 * Announces IPv4 addresses on the local segment: answers ARP requests, and sends gratuitous ARP after a
 * failover. Returns a factory for a speaker; `arp.start` runs the announcer alone.
 * Throws a `TypeError` for an unknown option, and `BAD_OPTIONS` for an invalid value.
 *
 * @example
 * ```ts
 * import { arp } from 'carillon/arp'
 *
 * const announcer = await arp.start()
 * announcer.announce(['192.168.1.240'])
 * ```
 */
export function arp(options: Layer2Options = {}): BuiltInFactory {
  return withLayer2Recipe(configure(options), { name: 'arp', builder: arp, options })
}

/** Starts an announcer without a speaker. Resolves when every usable interface is open or has failed. */
arp.start = (options: Layer2StartOptions = {}): Promise<StandaloneAnnouncer> => startAlone(configure, options)

// Isolated declarations cannot infer the property.
export declare namespace arp {
  let start: (options?: Layer2StartOptions) => Promise<StandaloneAnnouncer>
}
