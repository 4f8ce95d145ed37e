import { formatAddress, parseAddress } from '@carillon/runtime'
import type { AddressRoutes, MarkedAddress } from '@carillon/runtime/unstable'
import type { ErrorContext } from './failure.ts'
import { linux } from './linux.ts'
import { native } from './native.ts'
import { flags, request } from './netlink/attributes.ts'
import { changeInBatches } from './netlink/batch.ts'
import { dump } from './netlink/dump.ts'
import { copyOf, kinds, type NetlinkMessage, readAttributes, readU32 } from './netlink/message.ts'

const context: ErrorContext = { operation: 'routes of lo (rtnetlink)', needs: 'CAP_NET_ADMIN' }

// linux/rtnetlink.h
const attribute = { destination: 1, link: 4, metric: 6 } as const
const RT_TABLE_MAIN = 254
/** A removal with this protocol cannot match a route that a program has added. */
const RTPROT_KERNEL = 2

/** `struct rtmsg` */
const head = (prefixLength: number): Uint8Array =>
  Uint8Array.of(linux.AF_INET6, prefixLength, 0, 0, RT_TABLE_MAIN, RTPROT_KERNEL, 0, 0, 0, 0, 0, 0)

/** Undefined unless the message is a route to one IPv6 address. */
function readHostRoute({ kind, body }: NetlinkMessage): MarkedAddress | undefined {
  if (kind !== kinds.newRoute || body.byteLength < 12) return undefined
  const prefixLength = body.getUint8(1)
  if (prefixLength !== 128) return undefined
  const attributes = readAttributes(body, 12)
  const destination = attributes.get(attribute.destination)
  const metric = readU32(attributes.get(attribute.metric))
  if (!destination || metric === undefined) return undefined
  return { address: formatAddress(copyOf(destination)), metric }
}

/** See `AddressRoutes`. Linux before 4.20 also lists other routes, but never removes them. */
export const kernelAddressRoutes: AddressRoutes = {
  async list() {
    const link = native().interfaceIndex('lo')
    const query = request(kinds.getRoute, flags.dump, head(0), [[attribute.link, link]])
    const found: MarkedAddress[] = []
    const each = (message: NetlinkMessage): void => {
      const route = readHostRoute(message)
      if (route) found.push(route)
    }
    await dump(native(), { protocol: 0, request: query, context, each, isStrict: true })
    return found
  },

  async remove(routes) {
    const link = native().interfaceIndex('lo')
    const changes = routes.map(route => ({ ...route, add: false }))
    const errors = await changeInBatches(native(), context, changes, ({ address, metric }, sequence) => {
      const attributes = [
        [attribute.destination, parseAddress(address)],
        [attribute.link, link],
        [attribute.metric, metric],
      ] as const
      return request(kinds.deleteRoute, flags.command, head(128), attributes, sequence)
    })
    return errors.map(error => (error?.code === 'ESRCH' ? undefined : error))
  },
}
