import type { ErrorContext } from './failure.ts'
import { native } from './native.ts'
import { flags, request } from './netlink/attributes.ts'
import { exchange } from './netlink/exchange.ts'
import { readLink } from './netlink/link.ts'
import { kinds } from './netlink/message.ts'

const context: ErrorContext = { operation: 'name of an interface (rtnetlink)' }

const IFLA_ALT_IFNAME = 53

/**
 * The primary name of the interface with this primary or alternative name (`altname` in `ip link`). Undefined if there is
 * no such interface, or if the kernel has no alternative names (before Linux 5.5).
 */
export async function primaryInterfaceName(name: string): Promise<string | undefined> {
  const value = new TextEncoder().encode(`${name}\0`)
  const message = request(kinds.getLink, flags.query, new Uint8Array(16), [[IFLA_ALT_IFNAME, value]])
  let primary: string | undefined
  await exchange(native(), { protocol: 0, request: message, context }, response => {
    if (response.kind !== kinds.error) primary = readLink(response)?.name
    return true
  })
  return primary
}
