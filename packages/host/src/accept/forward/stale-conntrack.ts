import { formatEndpoint } from '@carillon/runtime'
import type { TrackedConnection } from '@carillon/sockets/unstable'

/**
 * DNAT destinations by VIP port, such as `udp 192.0.2.1:53`: a set of endpoints, or undefined for a local
 * port. Addresses are in the format of `formatEndpoint`.
 */
export type Destinations = ReadonlyMap<string, ReadonlySet<string> | undefined>

/**
 * Returns a predicate for the conntrack entries that a rule change makes stale. NAT rules apply only to the
 * first packet of a connection, so there are two cases:
 *
 * - A UDP client that keeps sending from the same port would stay on a removed endpoint.
 * - A connection that predates the rules is never translated, so the client gets no reply on that source
 *   port.
 *
 * Returns undefined if no entry can be stale, which saves a scan of the conntrack table.
 */
export function staleEntryFilter(
  now: Destinations,
  before: Destinations = new Map(),
): ((connection: TrackedConnection) => boolean) | undefined {
  const isNeeded = (port: string): boolean => port.startsWith('udp ') || !before.has(port)
  if (![...now.keys(), ...before.keys()].some(isNeeded)) return undefined
  return ({ protocol, to, by, answered }) => {
    const [at, from] = [formatEndpoint(to), formatEndpoint(by)]
    const port = `${protocol} ${at}`
    if (!now.has(port) && !before.has(port)) return false
    if (at === from && !answered) return true
    if (protocol === 'tcp') return false
    const endpoints = now.get(port)
    return endpoints ? !endpoints.has(from) : !now.has(port) || before.get(port)?.has(from) === true
  }
}
