import type { Clock, Stream } from '@carillon/runtime'
import type { KeyNegotiator } from '../keys/key-negotiator.ts'
import type { MessageCounters } from '../message-counters.ts'
import { addressOf, type NodeAddress } from '../swim/node-address.ts'
import {
  encodeStream,
  NO_BYTES,
  type PushPull,
  type StreamMessage,
  StreamReader,
  streamLimits,
  type WireOptions,
} from '../wire/index.ts'
import { refuse, StreamAdmission } from './stream-admission.ts'

/** Limit on the bytes received on all open streams. Fits three tables of the maximum size. */
const maxBytes = 64 * 1024 * 1024

interface AcceptorOptions {
  /** This node's name. Pings for other names are not answered. */
  readonly name: string
  readonly wire: WireOptions
  readonly keyNegotiator: KeyNegotiator
  readonly clock: Clock
  readonly counters: MessageCounters
  /** Timeout for reading the request, and again for writing the response, in milliseconds. */
  readonly timeoutMs: number
  readonly table: (join: boolean) => PushPull
  /** See `MemberOptions`. */
  readonly prepareState?: (join: boolean) => Promise<void>
  readonly merge: (table: PushPull, from: NodeAddress) => void
  readonly user: (payload: Uint8Array) => void
  /** Whether to leave the pings of members unanswered. */
  readonly ignoresPings?: () => boolean
  /** Called for each valid request. */
  readonly received?: () => void
}

/** Serves incoming streams, limited in number, bytes and time. */
export class Acceptor {
  readonly #options: AcceptorOptions
  readonly #admission: StreamAdmission
  /** Bytes received on the open streams. */
  #bytes = 0
  #closed = false

  constructor(options: AcceptorOptions) {
    this.#options = options
    this.#admission = new StreamAdmission({
      clock: options.clock,
      timeoutMs: options.timeoutMs,
      serve: stream => this.#serve(stream),
      refused: ({ remote }) => options.counters.dropped('tooManyStreams', remote),
    })
  }

  /** Refuses every further stream. */
  close(): void {
    this.#closed = true
    this.#admission.close()
  }

  accept(stream: Stream): void {
    stream.on('error', () => stream.destroy())
    if (this.#closed) refuse(stream)
    else this.#admission.offer(stream)
  }

  #serve(stream: Stream): void {
    const { keyNegotiator, clock, counters, timeoutMs } = this.#options
    const { remote } = stream
    counters.stream()
    const keys = keyNegotiator.forRequest()
    const wire = keys ? { ...this.#options.wire, keys } : this.#options.wire
    const reader = new StreamReader('acceptor', wire, streamLimits)
    let read = false
    let bytes = 0
    // Cuts off peers that send or read too slowly.
    let cancel = clock.after(timeoutMs, () => refuse(stream))
    stream.once('close', () => {
      this.#bytes -= bytes
      cancel()
    })
    stream.on('data', (chunk: Uint8Array) => {
      if (read) return
      if (this.#bytes + chunk.length > maxBytes) {
        counters.dropped('streamsFull', remote)
        read = true
        refuse(stream)
        return
      }
      bytes += chunk.length
      this.#bytes += chunk.length
      const result = reader.push(chunk)
      if (!result) return
      read = true
      cancel()
      cancel = clock.after(timeoutMs, () => stream.destroy())
      if ('message' in result) void this.#respond(stream, result.message, wire)
      else {
        counters.dropped(result.dropped, remote)
        if (result.answer === undefined) refuse(stream)
        else stream.end(encodeStream('acceptor', { type: 'err', error: result.answer }, wire))
      }
    })
    // Either side may end first; the connection is over once both have.
    stream.once('end', () => {
      if (!read) stream.destroy()
    })
  }

  async #respond(stream: Stream, message: StreamMessage, wire: WireOptions): Promise<void> {
    const { name, table, prepareState, merge, user, received, ignoresPings } = this.#options
    received?.()
    switch (message.type) {
      case 'pushPull':
        if (prepareState) await prepareState(message.join)
        // Send the table from before the merge, so that a restarted peer learns its previous incarnation.
        stream.end(encodeStream('acceptor', table(message.join), wire))
        merge(message, addressOf(stream.remote))
        return
      case 'ping':
        if (message.node !== '' && (message.node !== name || ignoresPings?.())) stream.destroy()
        else
          stream.end(encodeStream('acceptor', { type: 'ack', seqNo: message.seqNo, payload: NO_BYTES }, wire))
        return
      case 'user':
        if (this.#closed) return refuse(stream)
        stream.end()
        user(message.payload)
        return
      default:
        stream.destroy()
    }
  }
}
