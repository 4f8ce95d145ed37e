import { CarillonError, type Clock, type Stream } from '@carillon/runtime'
import type { FsmEvent } from '../fsm/event.ts'
import { decodeWith } from '../wire/codec.ts'
import {
  type Decoded,
  type DecodeOptions,
  type Dialect,
  encodeMessage,
  Framer,
  WireFault,
} from '../wire/index.ts'
import type { Message } from '../wire/message.ts'

/**
 * Events of a connection.
 *
 * - `malformed`: nothing more is read afterwards.
 * - `closed`: emitted once, and not for a call of `close`.
 * - `blocked`: the send buffer is full. Repeated whenever the peer has read part of the backlog.
 * - `unblocked`: the peer has read the whole backlog.
 */
export type ConnectionEvent = Extract<
  FsmEvent,
  { readonly type: 'malformed' | 'closed' | 'blocked' | 'unblocked' }
>

/** Callbacks of a connection. */
export interface ConnectionListener {
  message(decoded: Decoded): void
  event(event: ConnectionEvent): void
  /** There is room to write again. */
  writable(): void
}

/** Until the OPENs have been exchanged. */
const initialDialect: Dialect = { fourOctetAs: false, extendedMessage: false }

/** Milliseconds for the peer to read our last messages. */
const lingerMs = 400

/** After a chunk of this size reading pauses for a turn of the event loop, so that a peer cannot flood this process. */
const yieldBytes = 4096

/** BGP messages over a TCP stream, with backpressure: routes are written only while there is `room`. */
export class Connection {
  readonly stream: Stream
  readonly by: 'us' | 'peer'
  /** The time of the last KEEPALIVE on this connection. */
  keepaliveSentAt: number = Number.NEGATIVE_INFINITY
  readonly #clock: Clock
  readonly #listener: ConnectionListener
  readonly #decoding: DecodeOptions
  readonly #framer = new Framer()
  #dialect = initialDialect
  #reading = true
  #closed = false
  #blocked = false

  constructor(
    stream: Stream,
    by: 'us' | 'peer',
    clock: Clock,
    listener: ConnectionListener,
    decoding: DecodeOptions,
  ) {
    this.stream = stream
    this.by = by
    this.#clock = clock
    this.#listener = listener
    this.#decoding = decoding
    stream.on('data', this.#read)
    stream.on('end', () => this.#lost('the peer closed the connection without a NOTIFICATION'))
    stream.on('error', error => this.#lost(`the connection broke: ${error.message}`, error))
    stream.on('close', () => this.#lost('the connection was closed'))
    stream.on('drain', () => {
      if (!this.#closed) listener.writable()
    })
    // A refused connection may have closed before the listeners were added.
    if (stream.destroyed)
      queueMicrotask(() => this.#lost('the peer closed the connection without a NOTIFICATION'))
  }

  /** Sets the encoding that the OPENs have negotiated. */
  setDialect(dialect: Dialect): void {
    this.#dialect = dialect
    this.#framer.extendedMessage = dialect.extendedMessage
  }

  get dialect(): Dialect {
    return this.#dialect
  }

  /** Whether routes can be written; if not, `writable` follows. */
  get hasRoom(): boolean {
    return !this.#closed && !this.stream.writableNeedDrain
  }

  /** Sends a message. False for a KEEPALIVE behind unsent messages, which serve the same purpose. */
  send(message: Message): boolean {
    if (message.type === 'keepalive' && this.stream.writableLength > 0) return false
    if (message.type === 'keepalive') this.keepaliveSentAt = this.#clock.now()
    this.write(encodeMessage(message, this.#dialect))
    return true
  }

  /** Writes whole messages. */
  write(bytes: Uint8Array): void {
    if (this.#closed) return
    this.stream.write(bytes, () => this.#onWritten())
    // The kernel took all of it at once.
    if (this.stream.writableLength === 0 || this.#blocked) return
    this.#blocked = true
    this.#listener.event({ type: 'blocked' })
  }

  #onWritten(): void {
    if (!this.#blocked || this.#closed) return
    this.#blocked = this.stream.writableLength > 0
    this.#listener.event({ type: this.#blocked ? 'blocked' : 'unblocked' })
  }

  /** Flushes and closes the connection, and stops calling the listener. Resolves when it is closed, at most after `lingerMs`. */
  close(): Promise<void> {
    const { stream } = this
    this.#reading = false
    if (this.#closed && stream.destroyed) return Promise.resolve()
    this.#closed = true
    return new Promise(resolve => {
      const done = (): void => {
        cancel()
        stream.destroy()
        resolve()
      }
      const cancel = this.#clock.after(lingerMs, done)
      // Closing a socket with unread data makes the kernel send a RST, and our last message may be lost.
      stream.once('close', done)
      stream.end(() => {
        if (stream.readableEnded) done()
        else stream.once('end', done)
      })
      stream.resume()
    })
  }

  readonly #read = (chunk: Uint8Array): void => {
    if (!this.#reading) return
    try {
      this.#framer.push(chunk)
      for (let bytes = this.#next(); bytes !== undefined; bytes = this.#next()) {
        this.#listener.message(decodeWith(bytes, this.#dialect, this.#decoding))
      }
    } catch (error) {
      if (!(error instanceof WireFault)) throw error
      this.#reading = false
      this.#listener.event({ type: 'malformed', reason: error, notification: error.notification })
      return
    }
    if (chunk.length < yieldBytes || this.#closed) return
    this.stream.pause()
    setImmediate(() => this.stream.resume())
  }

  #next(): Uint8Array | undefined {
    return this.#reading ? this.#framer.next() : undefined
  }

  #lost(why: string, cause?: Error): void {
    this.#reading = false
    if (this.#closed) return
    this.#closed = true
    this.stream.destroy()
    const reason = new CarillonError('CONNECTION_LOST', why, {}, cause && { cause })
    this.#listener.event({ type: 'closed', reason })
  }
}
