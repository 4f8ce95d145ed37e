import { request as httpRequest, type IncomingMessage } from 'node:http'
import type { HttpAnswer, HttpRequest, Transport } from '@carillon/kubernetes'
import type { Clock } from '@carillon/runtime'

/** A connection to the test API server whose faults run on a fake clock. Drive the clock with `until`. */
export class SimulatedTransport implements Transport {
  readonly server: string
  /** Time until a request reaches the server, in milliseconds. */
  delayMs: (request: HttpRequest) => number = () => 0
  /** Watch events are withheld until this time, so informer caches are stale. */
  staleUntil = 0
  /** Requests fail while this is set. */
  isCut = false
  /** Called when the server has responded. */
  onResponse: (request: HttpRequest, status: number) => Promise<void> | void = () => {}
  /** All requests so far. */
  readonly requests: HttpRequest[] = []
  readonly #clock: Clock

  constructor(server: string, clock: Clock) {
    this.server = server
    this.#clock = clock
  }

  async send(request: HttpRequest): Promise<HttpAnswer> {
    const { method, path, headers, body, signal } = request
    this.requests.push(request)
    await this.#sleep(this.delayMs(request), signal)
    if (this.isCut) throw Object.assign(new Error('no route to host'), { code: 'EHOSTUNREACH' })
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      httpRequest(this.server + path, { method, headers, signal }, resolve)
        .on('error', reject)
        .end(body)
    })
    response.on('error', () => {})
    const status = response.statusCode ?? 0
    await this.onResponse(request, status)
    const isWatch = path.includes('watch=true')
    return {
      status,
      headers: response.headers as HttpAnswer['headers'],
      body: isWatch ? this.#withheld(response, signal) : response,
    }
  }

  renew(): void {}

  async [Symbol.asyncDispose](): Promise<void> {}

  async *#withheld(events: AsyncIterable<Uint8Array>, signal: AbortSignal): AsyncIterable<Uint8Array> {
    for await (const chunk of events) {
      while (this.isCut || this.#clock.now() < this.staleUntil) await this.#sleep(50, signal)
      yield chunk
    }
  }

  async #sleep(ms: number, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    if (ms <= 0) return
    await new Promise<void>((resolve, reject) => {
      const abort = (): void => reject(signal.reason)
      signal.addEventListener('abort', abort, { once: true })
      this.#clock.after(ms, () => {
        signal.removeEventListener('abort', abort)
        resolve()
      })
    })
  }
}
