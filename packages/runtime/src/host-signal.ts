import type { CarillonError } from './errors.ts'
import type { Endpoint, Network } from './network.ts'

/**
 * What one TCP connection shows about a host. A kernel answers even if its speaker is slow, stopped or gone.
 *
 * - `accepted`, `refused`: the host is up.
 * - `silent`: nothing has answered, as with a dead host.
 * - `unreachable`: the attempt has failed on the way, for example without a route. That counts as silence only
 *   for a caller with other evidence that its own network works.
 */
export type HostSignal = 'accepted' | 'refused' | 'silent' | 'unreachable'

const signals: Readonly<Record<string, HostSignal>> = {
  // Only a connection that was accepted can be reset.
  ECONNRESET: 'accepted',
  ECONNREFUSED: 'refused',
  ETIMEDOUT: 'silent',
  // The host has not answered ARP or NDP.
  EHOSTUNREACH: 'silent',
}

/** Opens and closes a TCP connection, to find out whether a host is up. Never rejects. */
export async function signalOfHost(
  network: Pick<Network, 'connect'>,
  to: Endpoint,
  timeoutMs: number,
): Promise<HostSignal> {
  try {
    const stream = await network.connect(to, { timeoutMs })
    stream.on('error', () => {})
    stream.destroy()
    return 'accepted'
  } catch (error) {
    const { code = '' } = error as CarillonError
    return signals[code] ?? 'unreachable'
  }
}
