import type { Socket } from 'node:net'
import type { ConnectionOptions } from 'node:tls'
import { type Clock, systemClock } from '@carillon/runtime'
import { backOffMs } from '@carillon/runtime/unstable'

/** Opens a connection. If `signal` aborts first, closes its sockets and rejects. */
export type Dial = (options: ConnectionOptions, signal: AbortSignal) => Promise<Socket>

/**
 * Delay before a further connection attempt starts in parallel, in milliseconds; doubles with each attempt.
 * The API server's address may be load-balanced over several servers, one of which is down.
 */
const firstMs = 400
const maxAttempts = 6

/**
 * Opens connections by racing staggered attempts; the first to succeed wins.
 *
 * @param open starts one connection attempt
 * @param ready the event that a socket emits once it is usable
 */
export function connectDirectly(
  open: (options: ConnectionOptions) => Socket,
  ready: 'connect' | 'secureConnect',
  clock: Clock = systemClock,
): Dial {
  return (options, signal) =>
    new Promise((resolve, reject) => {
      const waiting = new Set<Socket>()
      let cancelTimer = (): void => {}
      const stop = (): void => {
        cancelTimer()
        for (const socket of waiting) socket.destroy()
        waiting.clear()
      }
      const fail = (error: Error): void => {
        stop()
        reject(error)
      }

      const attempt = (number: number): void => {
        const socket = open(options)
        waiting.add(socket)
        const failed = (error: Error): void => {
          if (waiting.delete(socket) && waiting.size === 0) fail(error)
        }
        socket.on('error', failed)
        socket.once(ready, () => {
          if (!waiting.delete(socket)) return
          socket.off('error', failed)
          stop()
          resolve(socket)
        })
        cancelTimer = clock.after(backOffMs({ firstMs, maxMs: Infinity }, number + 1), () => {
          if (number + 1 < maxAttempts) attempt(number + 1)
          else fail(Object.assign(new Error('connect ETIMEDOUT'), { code: 'ETIMEDOUT' }))
        })
      }
      signal.addEventListener('abort', () => fail(new Error('aborted')))
      attempt(0)
    })
}
