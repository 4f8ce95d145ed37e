import type { CarillonError, Clock } from '@carillon/runtime'
import { causeOf } from '../causes.ts'
import type { Client } from '../client/client.ts'

/** Minimum wait before a second request, in milliseconds. Short, because the API server may be on the dead host. */
const minDelayMs = 500
/** Maximum number of requests for one call. */
const maxRequests = 5
/** Maximum number of requests that keep running after their call has its response. */
const maxSuperseded = 30

/**
 * Hedges calls to the API server: if a response is overdue, sends the request again on a new connection, keeps
 * the earlier requests running, and takes the first response. The wait doubles with each request and follows
 * the latency, so a server that is merely slow soon gets one request per call.
 */
export class HedgedRequests {
  readonly #client: Client
  readonly #clock: Clock
  readonly #running = new Set<AbortController>()
  /** Running requests whose call has its response, oldest first. */
  readonly #superseded = new Set<AbortController>()
  #latencyMs = 0
  #isClosed = false

  constructor({ client, clock }: { readonly client: Client; readonly clock: Clock }) {
    this.#client = client
    this.#clock = clock
  }

  /** Duration of the newest request that was the first of its call to get a response, in milliseconds. */
  get latencyMs(): number {
    return this.#latencyMs
  }

  /**
   * Settles with the first response, or rejects when all requests have lost their connection.
   * @param request must be idempotent. It may complete after the call, because cancelling a write does not undo it.
   * @param mayRepeat checked before each further request
   */
  call<T>(request: (signal: AbortSignal) => Promise<T>, mayRepeat: () => boolean = () => true): Promise<T> {
    return new Promise((resolve, reject) => {
      const pending = new Set<AbortController>()
      let cancelRepeat = (): void => {}
      const finish = (sentAt: number): void => {
        this.#latencyMs = this.#clock.now() - sentAt
        cancelRepeat()
        for (const stop of pending) this.#supersede(stop)
        pending.clear()
      }
      const send = async (count: number, delayMs: number): Promise<void> => {
        const stop = new AbortController()
        const sentAt = this.#clock.now()
        pending.add(stop)
        this.#running.add(stop)
        cancelRepeat = this.#clock.after(delayMs, () => {
          if (this.#isClosed || count === maxRequests || !mayRepeat()) return
          this.#client.renewConnections()
          void send(count + 1, 2 * delayMs)
        })
        try {
          const response = await request(stop.signal)
          const isFirst = pending.delete(stop)
          if (isFirst) finish(sentAt)
          resolve(response)
        } catch (error) {
          const isFirst = pending.delete(stop)
          const isResponse = causeOf((error as CarillonError).code) !== 'connection'
          if (isFirst && isResponse) finish(sentAt)
          // Another request may still get a response.
          if (pending.size > 0) return
          cancelRepeat()
          reject(error)
        } finally {
          this.#running.delete(stop)
          this.#superseded.delete(stop)
        }
      }
      void send(1, Math.max(minDelayMs, 2 * this.#latencyMs))
    })
  }

  /** Cancels all requests. */
  close(): void {
    this.#isClosed = true
    for (const stop of this.#running) stop.abort()
  }

  #supersede(stop: AbortController): void {
    this.#superseded.add(stop)
    const [oldest] = this.#superseded
    if (!oldest || this.#superseded.size <= maxSuperseded) return
    this.#superseded.delete(oldest)
    oldest.abort()
  }
}
