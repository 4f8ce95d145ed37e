import {
  type Clock,
  type Endpoint,
  formatEndpoint,
  type Logger,
  type Network,
  type Stream,
} from '@carillon/runtime'
import { sleep } from '@carillon/runtime/unstable'
import type { MessageCounters } from '../message-counters.ts'
import { endpointOf, type NodeAddress } from '../swim/node-address.ts'
import { handshakeMs } from '../timeouts.ts'
import {
  encodeStream,
  type Ping,
  type PushPull,
  type SecretKeys,
  type StreamMessage,
  StreamReader,
  streamLimits,
  type WireOptions,
} from '../wire/index.ts'

interface DialerOptions {
  readonly network: Network
  readonly wire: WireOptions
  readonly clock: Clock
  /** Extends timeouts while this node is overloaded. */
  readonly stretch?: (ms: number) => number
  /** The local address for a connection to `to`, if the kernel must not select it. */
  readonly sourceFor?: (to: string) => string | undefined
  readonly counters: MessageCounters
  readonly log: Logger
}

interface DialOptions<T> {
  readonly sent?: T
  readonly connected?: (() => void) | undefined
  readonly wire?: WireOptions
}

/**
 * Sends one message over a new TCP connection and reads the response. Network errors count as no response.
 * Rejects only with `MESSAGE_TOO_LARGE`, for a message above the peers' size limit.
 */
export class Dialer {
  readonly #options: DialerOptions
  #isClosed = false

  constructor(options: DialerOptions) {
    this.#options = options
  }

  /** A peer that lacks this node's primary key encrypts its refusal with its own. If this node has that key, it uses it for a second attempt. */
  async pushPull(to: NodeAddress, request: PushPull, timeoutMs: number): Promise<PushPull | undefined> {
    const { wire } = this.#options
    const exchange = (keys: SecretKeys): Promise<StreamMessage | undefined> =>
      this.#dial(to, request, timeoutMs, response => response, { wire: { ...wire, keys } })
    let peerKey: Uint8Array | undefined
    let response = await exchange({
      keys: wire.keys?.keys ?? [],
      onSecondaryKey: key => {
        peerKey = key
        wire.keys?.onSecondaryKey?.(key)
      },
    })
    if (response?.type === 'err' && peerKey) response = await exchange({ keys: [peerKey] })
    return response?.type === 'pushPull' ? response : undefined
  }

  /** Resolves to false if no ack arrives in time. Calls `connected` as soon as the connection is established. */
  ping(to: NodeAddress, ping: Ping, timeoutMs: number, connected?: () => void): Promise<boolean> {
    return this.#ping(to, ping, timeoutMs, { connected })
  }

  /** Like `ping`, but with other keys than those of this node. */
  pingWithKeys(to: NodeAddress, ping: Ping, timeoutMs: number, keys: SecretKeys): Promise<boolean> {
    return this.#ping(to, ping, timeoutMs, { wire: { ...this.#options.wire, keys } })
  }

  async #ping(to: NodeAddress, ping: Ping, timeoutMs: number, options: DialOptions<true>): Promise<boolean> {
    const accept = (response: StreamMessage): true | undefined =>
      response.type === 'ack' && response.seqNo === ping.seqNo ? true : undefined
    return (await this.#dial(to, ping, timeoutMs, accept, options)) === true
  }

  /** Sends a user message; false when it was not read in time. */
  async sendUserMessage(to: NodeAddress, payload: Uint8Array, timeoutMs: number): Promise<boolean> {
    return (
      (await this.#dial(to, { type: 'user', payload }, timeoutMs, () => undefined, { sent: true })) === true
    )
  }

  /** Stops repeating handshakes. Messages in flight are still delivered. */
  close(): void {
    this.#isClosed = true
  }

  async #connect(peer: Endpoint, leftMs: number): Promise<Stream | undefined> {
    const { network, stretch, sourceFor } = this.#options
    const timeoutMs = Math.max(1, Math.min(leftMs, stretch?.(handshakeMs) ?? handshakeMs))
    const address = sourceFor?.(peer.address)
    try {
      return await network.connect(peer, { timeoutMs, ...(address !== undefined && { from: { address } }) })
    } catch (error) {
      const isRetried = leftMs > timeoutMs && (error as NodeJS.ErrnoException).code === 'ETIMEDOUT'
      return isRetried && !this.#isClosed ? this.#connect(peer, leftMs - timeoutMs) : undefined
    }
  }

  /**
   * Resolves to the result of `accept` for the response, or to `sent` if no response is expected. Resolves to
   * undefined on timeout or error.
   */
  async #dial<T>(
    to: NodeAddress,
    message: StreamMessage,
    baseTimeoutMs: number,
    accept: (response: StreamMessage) => T | undefined,
    { sent, connected, wire = this.#options.wire }: DialOptions<T>,
  ): Promise<T | undefined> {
    const { clock, stretch, counters, log } = this.#options
    const timeoutMs = stretch?.(baseTimeoutMs) ?? baseTimeoutMs
    const peer = endpointOf(to)
    counters.stream()
    const request = encodeStream('dialer', message, wire)
    const stream = await this.#connect(peer, timeoutMs)
    if (!stream) return undefined
    connected?.()
    const reader = new StreamReader('dialer', wire, streamLimits)
    const response = sleep<T | undefined>(clock, timeoutMs)
    const end = response.wake
    stream.on('error', () => end(undefined))
    stream.on('close', () => end(undefined))
    stream.on('data', (chunk: Uint8Array) => {
      const result = reader.push(chunk)
      if (!result) return
      stream.destroy()
      if ('dropped' in result) counters.dropped(result.dropped, peer)
      else if (result.message.type === 'err')
        log.debug({ peer: formatEndpoint(peer), error: result.message.error }, 'a peer refused a stream')
      end('message' in result ? accept(result.message) : undefined)
    })
    stream.write(request)
    // The peer closes once it has read everything; a successful write alone proves little.
    if (sent !== undefined) stream.on('end', () => end(sent)).end()
    return response.finally(() => stream.destroy())
  }
}
