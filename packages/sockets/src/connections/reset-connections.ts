import type { ErrorContext } from '../failure.ts'
import { linux } from '../linux.ts'
import { native } from '../native.ts'
import { batchSize } from '../netlink/batch.ts'
import {
  allConnectionsRequest,
  destroyRequest,
  readConnection,
  SOCKET_BY_FAMILY,
} from '../netlink/connection.ts'
import { dump } from '../netlink/dump.ts'
import { errorIn } from '../netlink/error.ts'
import { exchange } from '../netlink/exchange.ts'

const context: ErrorContext = { operation: 'reset of TCP connections (inet_diag)', needs: 'CAP_NET_ADMIN' }

const common = { protocol: linux.NETLINK_SOCK_DIAG, context }

async function destroyRequestsFor(addresses: readonly string[]): Promise<readonly Uint8Array[]> {
  const sockets = native()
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
  return requests
}

/** Whether any process has a TCP connection with one of these local addresses. */
export async function hasConnections(addresses: readonly string[]): Promise<boolean> {
  return (await destroyRequestsFor(addresses)).length > 0
}

/** Resets the TCP connections of all processes that have one of these local addresses, as `ss --kill` does. */
export async function resetConnections(addresses: readonly string[]): Promise<void> {
  const requests = await destroyRequestsFor(addresses)
  for (let first = 0; first < requests.length; first += batchSize) {
    const batch = requests.slice(first, first + batchSize)
    let missing = batch.length
    await exchange(native(), { ...common, request: Buffer.concat(batch) }, message => {
      const error = errorIn(message, 'destroy', context)
      // The connection may have ended meanwhile.
      if (error && error.code !== 'ENOENT') throw error
      missing--
      return missing === 0
    })
  }
}
