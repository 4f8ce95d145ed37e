import type { AnnouncerContext, BuiltInFactory, StandaloneAnnouncer } from '@carillon/model'
import { definedFields, withLayer2Recipe } from '@carillon/runtime/unstable'
import { Layer2Announcer } from './announcer.ts'
import { checkOptionNames, type Layer2Options, parseOptions } from './options.ts'
import { ndpProtocol } from './protocols.ts'
import { type Layer2StartOptions, startAlone } from './start-alone.ts'
import { RemoteAnnouncer } from './thread/remote-announcer.ts'

/** Maximum number of unsolicited advertisements per change (RFC 4861 section 7.2.6). */
const MAX_NEIGHBOR_ADVERTISEMENT = 3

function configure(given: Layer2Options): BuiltInFactory<StandaloneAnnouncer> {
  checkOptionNames('ndp', given)
  const options = { rounds: MAX_NEIGHBOR_ADVERTISEMENT, ...definedFields(given) }
  const settings = parseOptions(options)
  return (context: AnnouncerContext) =>
    RemoteAnnouncer.create(ndpProtocol, options, context) ??
    new Layer2Announcer(ndpProtocol, settings, context)
}

/**
 * Announces IPv6 addresses on the local segment: answers neighbour solicitations, and sends unsolicited
 * advertisements after a failover. Returns a factory for a speaker; `ndp.start` runs the announcer alone.
 * Throws a `TypeError` for an unknown option, and `BAD_OPTIONS` for an invalid value.
 *
 * @example
 * ```ts
 * import { ndp } from 'carillon/arp'
 *
 * const announcer = await ndp.start()
 * announcer.announce(['2001:db8::240'])
 * ```
 */
export function ndp(given: Layer2Options = {}): BuiltInFactory {
  return withLayer2Recipe(configure(given), { name: 'ndp', builder: ndp, options: given })
}

/** Starts an announcer without a speaker. Resolves when every usable interface is open or has failed. */
ndp.start = (options: Layer2StartOptions = {}): Promise<StandaloneAnnouncer> => startAlone(configure, options)

// Isolated declarations cannot infer the property.
export declare namespace ndp {
  let start: (options?: Layer2StartOptions) => Promise<StandaloneAnnouncer>
}
