import { type ErrorContext, errorOf } from '../failure.ts'
import { linux } from '../linux.ts'
import { native } from '../native.ts'
import {
  allConnectionsRequest,
  destroyRequest,
  readConnection,
  SOCKET_BY_FAMILY,
} from '../netlink/connection.ts'
import { dump } from '../netlink/dump.ts'

const context: ErrorContext = { operation: 'reset of TCP connections (inet_diag)', needs: 'CAP_NET_ADMIN' }

/** Resets the TCP connections of all processes that have one of these local addresses, as `ss --kill` does. */
export async function resetConnections(addresses: readonly string[]): Promise<void> {
  const sockets = native()
  const common = { protocol: linux.NETLINK_SOCK_DIAG, context }
  const requests: Uint8Array[] = []
  // IPv6 sockets carry IPv4 as well.
  for (const family of [4, 6] as const)
    await dump(sockets, {
      ...common,
      request: allConnectionsRequest(family),
      each(message) {
        const isOwn =
          message.kind === SOCKET_BY_FAMILY &&
          addresses.includes(readConnection(message, sockets).local.address)
        if (isOwn) requests.push(destroyRequest(message))
      },
    })
  for (const request of requests) {
    const error = await errorOf(dump(sockets, { ...common, request, each() {} }))
    // The connection may have ended meanwhile.
    if (error && error.code !== 'ENOENT') throw error
  }
}
