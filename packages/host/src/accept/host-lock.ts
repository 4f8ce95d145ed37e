import { once } from 'node:events'
import { createServer } from 'node:net'
import { CarillonError } from '@carillon/runtime'
import { markedPort } from './loopback/arp-settings.ts'

/** The locks that this process holds, by marked port. */
const held = new Map<number, Disposable>()
/** The running actions of `withHostLock`, by marked port. They never reject. */
const actions = new Map<number, Promise<void>>()

/**
 * Locks the addresses and rules that are marked with this gossip port. Two speakers can bind the same port on different
 * addresses, and each would remove the state of the other as the leftovers of a crash.
 *
 * The lock is an abstract Unix socket: it is scoped to the network namespace, and the kernel releases it when the process
 * dies. Rejects with `HOST_REFUSES` while another process holds it.
 */
export async function lockHostState(gossipPort: number): Promise<Disposable> {
  const port = markedPort(gossipPort)
  while (actions.has(port)) await actions.get(port)
  const lock = await acquire(gossipPort)
  held.set(port, lock)
  const release = (): void => {
    if (held.get(port) === lock) held.delete(port)
    const action = actions.get(port)
    if (action) void action.then(() => lock[Symbol.dispose]())
    else lock[Symbol.dispose]()
  }
  return { [Symbol.dispose]: release }
}

/**
 * Runs `action` under the lock that this process holds, or else takes the lock meanwhile. `lockHostState` in this process waits
 * for the action. Rejects with `HOST_REFUSES` while another process holds the lock.
 */
export async function withHostLock(gossipPort: number, action: () => Promise<void>): Promise<void> {
  const port = markedPort(gossipPort)
  while (actions.has(port)) await actions.get(port)
  const run = async (): Promise<void> => {
    using _lock = held.has(port) ? undefined : await acquire(gossipPort)
    await action()
  }
  const result = run().finally(() => actions.delete(port))
  actions.set(
    port,
    result.catch(() => {}),
  )
  return result
}

async function acquire(gossipPort: number): Promise<Disposable> {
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
