import {
  CarillonError,
  type Clock,
  type Endpoint,
  type Logger,
  type Md5Key,
  type Network,
  type Stream,
  type Streams,
} from '@carillon/runtime'
import { backOffMs, retryBackOff } from '@carillon/runtime/unstable'

/** Minimum interval between log lines about refused connections. */
const logGapMs = 10_000

/** Dependencies and callbacks of a `Listener`. */
export interface ListenerContext {
  readonly network: Network
  readonly clock: Clock
  readonly log: Logger
  /** Offers a connection to the session of its peer; false when there is none, or it does not accept. */
  accept(stream: Stream): boolean
  refused(): void
}

/** A listening socket for incoming BGP connections in one VRF, possibly the default VRF. Opening is retried until it succeeds. */
export class Listener implements AsyncDisposable {
  readonly #context: ListenerContext
  readonly #endpoint: Endpoint
  readonly #device: string | undefined
  #streams: Streams | undefined
  #keys: readonly Md5Key[] = []
  #error: CarillonError | undefined
  #failures = 0
  #cancel: (() => void) | undefined
  #closed = false
  #refusals = 0
  #muted = false

  constructor(context: ListenerContext, endpoint: Endpoint, device: string | undefined) {
    this.#context = context
    this.#endpoint = endpoint
    this.#device = device
  }

  /** Never rejects: failures are logged and retried. */
  async open(): Promise<void> {
    const { network, log } = this.#context
    const device = this.#device
    try {
      // Peers with TTL security expect 255 from the first segment on (RFC 5082).
      const streams = await network.listen(this.#endpoint, {
        ttl: 255,
        networkControl: true,
        md5: this.#keys,
        ...(device !== undefined && { device }),
      })
      if (this.#closed) return await streams[Symbol.asyncDispose]()
      this.#streams = streams
      streams.setMd5Keys?.(this.#keys)
      streams.accept(stream => {
        if (!this.#closed && this.#context.accept(stream)) return
        // An `error` event without a listener would end the process.
        stream.on('error', () => {})
        stream.destroy()
        this.#refuse(stream.remote.address)
      })
      this.#failures = 0
      this.#error = undefined
      log.debug({ ...streams.local, device }, 'listening for BGP peers')
    } catch (cause) {
      this.#fail(cause)
    }
  }

  #fail(cause: unknown): void {
    if (this.#closed) return
    this.#closeStreams().catch(() => {})
    const { clock, log } = this.#context
    const why = cause instanceof Error ? cause.message : String(cause)
    const retryMs = backOffMs(retryBackOff, ++this.#failures)
    const again = this.#error?.details.why === why
    const { port } = this.#endpoint
    this.#error = new CarillonError(
      'LISTENER_FAILED',
      `peers cannot connect to port ${port}: ${why}`,
      { why },
      { cause },
    )
    const fields = { port, device: this.#device, error: why, retryMs }
    log[again ? 'debug' : 'warn'](fields, 'cannot listen for BGP peers')
    this.#cancel = clock.after(retryMs, () => void this.open())
  }

  /** Sets the TCP-MD5 keys (RFC 2385). If the kernel rejects a key, the socket is reopened later, as after any other failure. */
  setMd5Keys(keys: readonly Md5Key[]): void {
    this.#keys = keys
    try {
      this.#streams?.setMd5Keys?.(keys)
    } catch (cause) {
      this.#fail(cause)
    }
  }

  #refuse(from: string): void {
    this.#context.refused()
    this.#refusals++
    if (this.#muted) return
    const { clock, log } = this.#context
    log.info({ from, refused: this.#refusals }, 'refused connections that no configured session accepts')
    this.#refusals = 0
    this.#muted = true
    clock.after(logGapMs, () => {
      this.#muted = false
      if (this.#refusals > 0 && !this.#closed)
        log.info({ refused: this.#refusals }, 'refused more connections')
      this.#refusals = 0
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true
    this.#cancel?.()
    await this.#closeStreams()
  }

  async #closeStreams(): Promise<void> {
    const streams = this.#streams
    this.#streams = undefined
    await streams?.[Symbol.asyncDispose]()
  }
}
