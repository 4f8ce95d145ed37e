import type { ErrorContext } from './failure.ts'
import { native } from './native.ts'
import { dump } from './netlink/dump.ts'
import { setInetConf } from './netlink/link-request.ts'

const context: ErrorContext = { operation: 'settings of an interface (rtnetlink)', needs: 'CAP_NET_ADMIN' }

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
  const message = setInetConf(sockets.interfaceIndex(link), [
    [setting.announce, announce],
    [setting.ignore, ignore],
  ])
  await dump(sockets, { protocol: 0, request: message, context, step: `set ARP of ${link}` })
}
