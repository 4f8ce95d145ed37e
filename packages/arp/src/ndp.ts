import type { AnnouncerContext, BuiltInFactory } from '@carillon/model'
import { definedFields } from '@carillon/runtime/unstable'
import { Layer2Announcer } from './announcer.ts'
import { checkOptionNames, type Layer2Options, parseOptions } from './options.ts'
import { ndpProtocol } from './protocols.ts'
import { RemoteAnnouncer } from './thread/remote-announcer.ts'

/** Maximum number of unsolicited advertisements per change (RFC 4861 section 7.2.6). */
const MAX_NEIGHBOR_ADVERTISEMENT = 3

/**
 * Announces IPv6 addresses on the local segment: answers neighbour solicitations, and sends unsolicited
 * advertisements after a failover. Throws `BAD_OPTIONS`.
 *
 * @example
 * ```ts
 * import { ndp } from 'carillon/arp'
 * import { announcerContext } from 'carillon/core'
 * import { systemNetwork } from 'carillon/sockets'
 *
 * const announcer = ndp()(announcerContext({ node: 'node-a', network: systemNetwork() }))
 * await announcer.start()
 * announcer.announce([{ address: '2001:db8::240', services: ['default/web'], options: { interfaces: 'all' } }])
 * ```
 */
export function ndp(given: Layer2Options = {}): BuiltInFactory {
  const options = { rounds: MAX_NEIGHBOR_ADVERTISEMENT, ...definedFields(given) }
  const warn = checkOptionNames('ndp', given)
  const settings = parseOptions(options)
  return (context: AnnouncerContext) => {
    warn(context.log)
    return (
      RemoteAnnouncer.create(ndpProtocol, options, context) ??
      new Layer2Announcer(ndpProtocol, settings, context)
    )
  }
}
