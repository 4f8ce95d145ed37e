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

/** Limits on concurrent streams: in total, as in memberlist, and per address, so that one peer cannot use them all. */
const maxStreams = 128
const maxStreamsPerAddress = 32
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
  /** Open streams by address. */
  readonly #open = new Map<string, number>()
  #total = 0
  /** Bytes received on the open streams. */
  #bytes = 0
  #closed = false

  constructor(options: AcceptorOptions) {
    this.#options = options
  }

  /** Refuses every further stream. */
  close(): void {
    this.#closed = true
  }

  accept(stream: Stream): void {
    const { keyNegotiator, clock, counters, timeoutMs } = this.#options
    const { remote } = stream
    const ofAddress = this.#open.get(remote.address) ?? 0
    if (this.#closed || this.#total >= maxStreams || ofAddress >= maxStreamsPerAddress) {
      counters.dropped('tooManyStreams', remote)
      stream.destroy()
      return
    }
    this.#total++
    this.#open.set(remote.address, ofAddress + 1)
    counters.stream()
    const keys = keyNegotiator.forRequest()
    const wire = keys ? { ...this.#options.wire, keys } : this.#options.wire
    const reader = new StreamReader('acceptor', wire, streamLimits)
    let read = false
    let bytes = 0
    // Cuts off peers that send or read too slowly.
    let cancel = clock.after(timeoutMs, () => stream.destroy())
    stream.on('error', () => stream.destroy())
    stream.once('close', () => {
      this.#onClose(remote.address, bytes)
      cancel()
    })
    stream.on('data', (chunk: Uint8Array) => {
      if (read) return
      if (this.#bytes + chunk.length > maxBytes) {
        counters.dropped('streamsFull', remote)
        read = true
        stream.destroy()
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
        if (result.answer === undefined) stream.destroy()
        else stream.end(encodeStream('acceptor', { type: 'err', error: result.answer }, wire))
      }
    })
    // Either side may end first; the connection is over once both have.
    stream.once('end', () => {
      if (!read) stream.destroy()
    })
  }

  #onClose(address: string, bytes: number): void {
    this.#total--
    this.#bytes -= bytes
    const left = (this.#open.get(address) ?? 1) - 1
    if (left > 0) this.#open.set(address, left)
    else this.#open.delete(address)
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
        stream.end()
        user(message.payload)
        return
      default:
        stream.destroy()
    }
  }
}
