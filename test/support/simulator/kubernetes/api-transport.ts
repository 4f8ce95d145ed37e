import type { Clock } from '@carillon/core'
import type { HttpAnswer, HttpRequest, Transport } from '@carillon/kubernetes'
import type { ApiStore } from './api-store.ts'

const latencyMs = 2
const retransmitMs = 1000

/** TCP keepalive ends a connection whose packets are dropped for this long. */
export const keepAliveMs = 20_000

const resourcePath = /^\/(?:api|apis\/[^/]+)\/[^/]+(?:\/namespaces\/[^/]+)?\/([^/]+)(?:\/([^/]+))?$/

const lineOf = (value: unknown): Uint8Array => Buffer.from(`${JSON.stringify(value)}\n`)

async function* bodyOf(value: unknown): AsyncIterable<Uint8Array> {
  yield lineOf(value)
}

/** The state of the path from a node to the API server. */
export type ApiPath = 'open' | 'refused' | 'dropped'

/** Serves a speaker's list and watch requests from the store, without sockets. Selectors are ignored. */
export class ApiTransport implements Transport {
  readonly server = 'https://api.invalid'
  readonly #store: ApiStore
  readonly #clock: Clock
  readonly #path: () => ApiPath

  /** @param clock the clock of the speaker's main thread, so that a blocked speaker receives nothing */
  constructor(store: ApiStore, clock: Clock, path: () => ApiPath) {
    this.#store = store
    this.#clock = clock
    this.#path = path
  }

  async send({ path, signal }: HttpRequest): Promise<HttpAnswer> {
    await this.#transmit(signal)
    const { pathname, searchParams } = new URL(path, this.server)
    const [, plural = '', name] = resourcePath.exec(pathname) ?? []
    const head = { status: 200, headers: { 'content-type': 'application/json' } }
    if (searchParams.has('watch'))
      return { ...head, body: this.#watch(plural, Number(searchParams.get('resourceVersion')), signal) }

    // As in the chart's role, a speaker may only list and watch.
    if (name) return { ...head, status: 403, body: bodyOf({ kind: 'Status', reason: 'Forbidden' }) }

    const items = this.#store.list(plural)
    return { ...head, body: bodyOf({ metadata: { resourceVersion: String(this.#store.version) }, items }) }
  }

  renew(): void {}

  async [Symbol.asyncDispose](): Promise<void> {}

  async *#watch(plural: string, from: number, signal: AbortSignal): AsyncIterable<Uint8Array> {
    for (let version = from; ;) {
      if (version === this.#store.version && this.#path() === 'open') await this.#notified(signal)
      await this.#transmit(signal)

      const changes = this.#store.changesAfter(version, plural)
      version = this.#store.version
      for (const { type, object } of changes) yield lineOf({ type, object })
    }
  }

  /** Resolves when a packet has crossed the path. Rejects if the connection fails first. */
  async #transmit(signal: AbortSignal): Promise<void> {
    await waitFor(done => this.#clock.after(latencyMs, done), signal)
    const deadline = this.#clock.now() + keepAliveMs
    while (this.#path() === 'dropped' && this.#clock.now() < deadline)
      await waitFor(done => this.#clock.after(retransmitMs, done), signal)
    if (this.#path() === 'open') return

    const code = this.#path() === 'refused' ? 'ECONNREFUSED' : 'ETIMEDOUT'
    throw Object.assign(new Error(code), { code })
  }

  #notified(signal: AbortSignal): Promise<void> {
    const { listeners } = this.#store
    return waitFor(done => {
      listeners.add(done)
      return () => listeners.delete(done)
    }, signal)
  }
}

/** Waits for a callback, unless the request is cancelled. `subscribe` returns its undo function. */
async function waitFor(subscribe: (done: () => void) => () => void, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted()
  await new Promise<void>(resolve => {
    const done = (): void => {
      unsubscribe()
      signal.removeEventListener('abort', done)
      resolve()
    }
    const unsubscribe = subscribe(done)
    signal.addEventListener('abort', done)
  })
  signal.throwIfAborted()
}
