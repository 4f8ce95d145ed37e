import { once } from 'node:events'
import { createServer } from 'node:net'
import { CarillonError } from '@carillon/runtime'
import { markedPort } from './loopback/arp-settings.ts'

/**
 * Locks the addresses and rules that are marked with this gossip port. Two speakers can bind the same port on different
 * addresses, and each would remove the state of the other as the leftovers of a crash.
 *
 * The lock is an abstract Unix socket: it is scoped to the network namespace, and the kernel releases it when the process
 * dies. Rejects with `HOST_REFUSES` while another process holds it.
 */
export async function lockHostState(gossipPort: number): Promise<Disposable> {
  // Node versions differ in how they pad a name that is shorter than `sun_path`.
  const name = `\0carillon-accept-${markedPort(gossipPort)}`.padEnd(107, '-')
  const server = createServer(socket => socket.destroy()).unref()
  // A sandbox that forbids Unix sockets runs without the lock.
  server.on('error', () => {})
  await once(server.listen(name), 'listening').catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EADDRINUSE') return
    throw new CarillonError(
      'HOST_REFUSES',
      `another speaker on this host accepts VIPs with gossip port ${gossipPort}: stop that speaker, or bind gossip to another port`,
      { gossipPort },
    )
  })
  return { [Symbol.dispose]: () => void server.close() }
}
