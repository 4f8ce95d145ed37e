import type { ErrorContext } from '../failure.ts'
import { linux } from '../linux.ts'
import { native } from '../native.ts'
import {
  type ConnectionDetails,
  type ConntrackEntry,
  conntrackDumpRequest,
  readConntrackEntry,
} from '../netlink/conntrack.ts'
import { dump } from '../netlink/dump.ts'

const context: ErrorContext = { operation: 'connection tracking (ctnetlink)', needs: 'CAP_NET_ADMIN' }

const common = { protocol: linux.NETLINK_NETFILTER, context }

async function findConnections(
  matches: (connection: ConnectionDetails) => boolean,
): Promise<readonly ConntrackEntry[]> {
  const found: ConntrackEntry[] = []
  await dump(native(), {
    ...common,
    request: conntrackDumpRequest(),
    each: message => {
      const connection = readConntrackEntry(message)
      if (connection && matches(connection)) found.push(connection)
    },
  })
  return found
}

/** Whether a conntrack entry matches. Needs CAP_NET_ADMIN. */
export const hasConnection = async (matches: (connection: ConnectionDetails) => boolean): Promise<boolean> =>
  (await findConnections(matches)).length > 0

/**
 * Deletes the conntrack entries that match `isOld`, so that their next packet is translated by the current
 * NAT rules. Resolves to the number of matching entries. Needs CAP_NET_ADMIN.
 */
export async function forgetConnections(isOld: (connection: ConnectionDetails) => boolean): Promise<number> {
  const sockets = native()
  const old = await findConnections(isOld)
  for (const { removal } of old)
    await dump(sockets, { ...common, request: removal }).catch((error: unknown) => {
      // The entry has expired in the meantime.
      if ((error as { readonly code?: string }).code !== 'ENOENT') throw error
    })
  return old.length
}
