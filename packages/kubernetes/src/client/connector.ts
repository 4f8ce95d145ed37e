import type { Socket } from 'node:net'
import type { ConnectionOptions } from 'node:tls'
import { type Clock, systemClock } from '@carillon/runtime'
import { backOffMs } from '@carillon/runtime/unstable'
import type { Connect } from './proxy-connection.ts'

/**
 * Delay before a further connection attempt starts in parallel, in milliseconds; doubles with each attempt.
 * The API server's address may be load-balanced over several servers, one of which is down.
 */
const firstMs = 400
const maxAttempts = 6

/** Opens connections by racing staggered attempts; the first to succeed wins. */
export class Connector {
  readonly #clock: Clock
  readonly #pending = new Set<(error: Error) => void>()

  constructor(clock: Clock = systemClock) {
    this.#clock = clock
  }

  /**
   * Returns a `createConnection` function for an agent of `node:http` or `node:https`.
   *
   * @param open starts one connection attempt
   * @param ready the event that a socket emits once it is usable
   */
  createConnection(
    open: (options: ConnectionOptions) => Socket,
    ready: 'connect' | 'secureConnect',
  ): Connect {
    return (options, done) => this.#connect(() => open(options), ready, done)
  }

  /** Aborts all pending attempts. */
  close(): void {
    for (const finish of [...this.#pending]) finish(new Error('aborted'))
  }

  #connect(open: () => Socket, ready: string, done: Parameters<Connect>[1]): undefined {
    const waiting = new Set<Socket>()
    let cancel = (): void => {}
    const finish = (error: Error | null, socket?: Socket): void => {
      cancel()
      this.#pending.delete(finish)
      for (const other of waiting) if (other !== socket) other.destroy()
      waiting.clear()
      done(error, socket)
    }
    const attempt = (number: number): void => {
      const socket = open()
      waiting.add(socket)
      const failed = (error: Error): void => {
        if (waiting.delete(socket) && waiting.size === 0) finish(error)
      }
      socket.on('error', failed)
      socket.once(ready, () => {
        if (!waiting.has(socket)) return
        socket.off('error', failed)
        finish(null, socket)
      })
      cancel = this.#clock.after(backOffMs({ firstMs, maxMs: Infinity }, number + 1), () => {
        if (number + 1 < maxAttempts) attempt(number + 1)
        else finish(Object.assign(new Error('connect ETIMEDOUT'), { code: 'ETIMEDOUT' }))
      })
    }
    this.#pending.add(finish)
    attempt(0)
    return undefined
  }
}
