import type { AnnouncerContext, BuiltInFactory } from '@carillon/model'
import { Layer2Announcer } from './announcer.ts'
import { checkOptionNames, type Layer2Options, parseOptions } from './options.ts'
import { arpProtocol } from './protocols.ts'
import { RemoteAnnouncer } from './thread/remote-announcer.ts'

/**
 * Announces IPv4 addresses on the local segment: answers ARP requests, and sends gratuitous ARP after a
 * failover. Throws `BAD_OPTIONS`.
 *
 * @example
 * ```ts
 * import { arp } from 'carillon/arp'
 * import { announcerContext } from 'carillon/core'
 * import { systemNetwork } from 'carillon/sockets'
 *
 * const announcer = arp()(announcerContext({ node: 'node-a', network: systemNetwork() }))
 * await announcer.start()
 * announcer.announce([{ address: '192.168.1.240', services: ['default/web'], options: { interfaces: 'all' } }])
 * ```
 */
export function arp(options: Layer2Options = {}): BuiltInFactory {
  const warn = checkOptionNames('arp', options)
  const settings = parseOptions(options)
  return (context: AnnouncerContext) => {
    warn(context.log)
    return (
      RemoteAnnouncer.create(arpProtocol, options, context) ??
      new Layer2Announcer(arpProtocol, settings, context)
    )
  }
}
