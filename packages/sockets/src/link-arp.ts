import type { ErrorContext } from './failure.ts'
import { linux, littleEndian } from './linux.ts'
import { native } from './native.ts'
import { flags, request, writeAttributes } from './netlink/attributes.ts'
import { dump } from './netlink/dump.ts'
import { kinds } from './netlink/message.ts'

const context: ErrorContext = { operation: 'settings of an interface (rtnetlink)', needs: 'CAP_NET_ADMIN' }

const IFLA_AF_SPEC = 26
const IFLA_INET_CONF = 1
/** IPV4_DEVCONF_* (linux/ip.h). */
const setting = { announce: 18, ignore: 19 } as const

/** The `arp_ignore` and `arp_announce` settings of an interface. */
export interface LinkArp {
  readonly link: string
  readonly ignore: number
  readonly announce: number
}

/**
 * Sets `arp_ignore` and `arp_announce` of an interface, which needs CAP_NET_ADMIN. Unlike the files in /proc/sys, this
 * works in a container whose /proc/sys is read-only.
 */
export async function setLinkArp({ link, ignore, announce }: LinkArp): Promise<void> {
  const sockets = native()
  const head = new Uint8Array(16)
  new DataView(head.buffer).setInt32(4, sockets.interfaceIndex(link), littleEndian)
  const values = writeAttributes([
    [setting.announce, announce],
    [setting.ignore, ignore],
  ])
  const inet = writeAttributes([[IFLA_INET_CONF, values]])
  const spec = writeAttributes([[linux.AF_INET, inet]])
  const message = request(kinds.setLink, flags.command, head, [[IFLA_AF_SPEC, spec]])
  await dump(sockets, { protocol: 0, request: message, context, step: `set ARP of ${link}`, each: () => {} })
}
