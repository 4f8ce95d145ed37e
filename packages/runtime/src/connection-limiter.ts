import type { Clock } from './clock.ts'

/** Time after which a connection no longer counts, so that an unreachable member cannot block the queue. */
const slowMs = 250

/**
 * Limits concurrent outgoing connections, in FIFO order. Without a limit, a broadcast opens a connection to
 * every peer at once, and the network worker misses heartbeats while it serves them.
 */
export class ConnectionLimiter {
  readonly #clock: Clock
  readonly #maxConnections: number
  readonly #waiting: (() => void)[] = []
  #open = 0

  constructor(clock: Clock, maxConnections: number) {
    this.#maxConnections = maxConnections
    this.#clock = clock
  }

  /** Calls `connect` once a slot is free, and returns its result. */
  async run<Result>(connect: () => Promise<Result>): Promise<Result> {
    if (this.#open < this.#maxConnections) this.#open++
    else await new Promise<void>(resolve => this.#waiting.push(resolve))
    let isReleased = false
    const release = (): void => {
      if (isReleased) return
      isReleased = true
      const next = this.#waiting.shift()
      if (next) next()
      else this.#open--
    }
    const cancel = this.#clock.after(slowMs, release)
    try {
      return await connect()
    } finally {
      cancel()
      release()
    }
  }
}
