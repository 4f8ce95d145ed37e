import type { CarillonError } from './errors.ts'
import type { Endpoint, Network } from './network.ts'

/**
 * What one TCP connection shows about a host. A kernel answers even if its speaker is slow, stopped or gone.
 *
 * - `accepted`, `refused`: the host is up.
 * - `silent`: the host has not answered, or a router has no route to it, as with a dead host.
 * - `failed`: another error, such as `EMFILE`, which proves nothing about the host.
 */
export type HostSignal = 'accepted' | 'refused' | 'silent' | 'failed'

const signals: Readonly<Record<string, HostSignal>> = {
  // Only a connection that was accepted can be reset.
  ECONNRESET: 'accepted',
  ECONNREFUSED: 'refused',
  ETIMEDOUT: 'silent',
  // The host has not answered ARP or NDP.
  EHOSTUNREACH: 'silent',
  // A router loses its route to a dead host together with the carrier of the host's port.
  ENETUNREACH: 'silent',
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
    const { code = '', details } = error as Partial<CarillonError>
    // This host has lost its own route, for example with its management link.
    if (code === 'ENETUNREACH' && details?.isLocal) return 'failed'
    return signals[code] ?? 'failed'
  }
}
