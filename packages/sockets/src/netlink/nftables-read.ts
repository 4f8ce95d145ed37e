import { check, type ErrorContext, errnoOf, failure } from '../failure.ts'
import { linux } from '../linux.ts'
import { type NativeSocket, native } from '../native.ts'
import { errorIn } from './error.ts'
import { openNetlink } from './exchange.ts'
import { copyOf, DUMP_INTERRUPTED, kinds, type NetlinkMessage, readAttributes } from './message.ts'
import { type Command, query, type TableFamily } from './nftables.ts'
import type { NftObject } from './nftables-objects.ts'

/** Size of `struct nfgenmsg`, which precedes the attributes. */
const HEAD = 4

/**
 * Resolves to the objects that each query finds, which are none if the kernel reports `ENOENT`. Rejects on any
 * other error, and if a transaction interrupts a dump. The first query must not be a dump.
 */
export async function readObjects<Queries extends readonly [Command, ...Command[]]>(
  queries: Queries,
  context: ErrorContext,
  family: TableFamily,
): Promise<{ readonly [Index in keyof Queries]: readonly NftObject[] }> {
  const results: NftObject[][] = []
  let objects: NftObject[] = []
  let socket: NativeSocket | undefined
  try {
    await new Promise<void>((resolve, reject) => {
      const receive = (message: NetlinkMessage): void => {
        const object = objectIn(message, context)
        if (object) {
          objects.push(object)
          return
        }
        results.push(objects)
        objects = []

        const next = queries[results.length]
        // Not on the thread pool: a dump fails with `EINVAL` if one thread receives while another starts it.
        if (next && socket) check(socket.send(query(next, 1, family)), 'request', context)
        else resolve()
      }
      socket = openNetlink(native(), { protocol: linux.NETLINK_NETFILTER, context }, receive, reject)
      // The first query may make the kernel load the module nf_tables, so it runs on the thread pool.
      socket
        .sendLater(query(queries[0], 1, family))
        .then(result => check(result, 'request', context))
        .catch(reject)
    })
  } finally {
    // Closing the socket can wait for another program's transaction.
    await socket?.closeLater()
  }
  return results as { [Index in keyof Queries]: NftObject[] }
}

/** The object in a message. Undefined for the last message of a response. Throws if the query has failed. */
export function objectIn(message: NetlinkMessage, context: ErrorContext): NftObject | undefined {
  if (message.flags & DUMP_INTERRUPTED) throw failure(errnoOf('EINTR'), 'read', context)
  const isLast = message.kind === kinds.error || message.kind === kinds.done
  // The socket reuses the memory of the body, so the object needs a copy.
  if (!isLast) return readAttributes(new DataView(copyOf(message.body).buffer), HEAD)

  const error = errorIn(message, 'read', context)
  if (error && error.code !== 'ENOENT') throw error
  return undefined
}
