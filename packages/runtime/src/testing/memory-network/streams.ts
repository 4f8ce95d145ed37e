import { Duplex } from 'node:stream'
import type { Endpoint, Stream, Streams } from '../../network.ts'

/** Milliseconds before a lost segment is repeated. */
const segmentRetryMs = 200

/** The receive window: unread bytes after which the writer has to wait. */
const streamWindow = 65536

/** A listening TCP socket of a host in memory. */
export class MemoryStreams implements Streams {
  readonly local: Endpoint
  readonly #close: () => void
  #handle: ((stream: Stream) => void) | undefined
  #waiting: Stream[] = []

  constructor(local: Endpoint, close: () => void) {
    this.local = local
    this.#close = close
  }

  accept(handle: (stream: Stream) => void): void {
    this.#handle = handle
    for (const stream of this.#waiting.splice(0)) handle(stream)
  }

  offer(stream: Stream): void {
    if (this.#handle) this.#handle(stream)
    else this.#waiting.push(stream)
  }

  destroy(): void {
    this.#handle = undefined
    this.#waiting = []
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.destroy()
    this.#close()
  }
}

/** The transport for stream data. It retransmits lost packets. */
export type Carry = (
  from: string,
  to: string,
  retryMs: number,
  arrive: () => void,
  retried?: () => void,
) => void

/** One direction of a stream. */
interface Direction {
  send(arrive: () => void): void
  /** See `Stream.retransmissions`. */
  retransmissions(): number
  isAcknowledged(): boolean
}

interface End {
  readonly host: string
  readonly at: Endpoint
}

/** One end of a stream in memory. */
export class MemoryStream extends Duplex implements Stream {
  readonly local: Endpoint
  readonly remote: Endpoint
  readonly #carry: (arrive: () => void) => void
  readonly retransmissions: () => number
  readonly isAcknowledged: () => boolean
  other: MemoryStream | undefined
  /** Runs the handling of input. A simulated thread replaces it, so that input waits while the thread is paused. */
  dispatch: (handle: () => void) => void = handle => handle()
  /** As of a `node:net` Socket. */
  bytesWritten = 0
  /** Written bytes that the other side has not read. */
  #outstanding = 0
  /** Continues writing once the window opens. */
  #resume: (() => void) | undefined
  /** Acknowledgements of received, unread data. */
  #unread: (() => void)[] = []

  constructor(local: Endpoint, remote: Endpoint, outgoing: Direction) {
    super({ allowHalfOpen: true })
    this.local = local
    this.remote = remote
    this.#carry = arrive => outgoing.send(() => this.other?.dispatch(arrive))
    this.retransmissions = outgoing.retransmissions
    this.isAcknowledged = outgoing.isAcknowledged
  }

  override _read(): void {
    for (const acknowledge of this.#unread.splice(0)) acknowledge()
  }

  override _write(chunk: Uint8Array, _encoding: BufferEncoding, done: () => void): void {
    const copy = Buffer.from(chunk)
    this.#outstanding += copy.length
    this.bytesWritten += copy.length
    this.#carry(() => {
      if (this.other && !this.other.destroyed) this.other.arrive(copy, () => this.#acknowledged(copy.length))
    })
    if (this.#outstanding < streamWindow) done()
    else this.#resume = done
  }

  arrive(bytes: Buffer, acknowledge: () => void): void {
    if (this.push(bytes)) acknowledge()
    else this.#unread.push(acknowledge)
  }

  #acknowledged(count: number): void {
    this.#outstanding -= count
    const resume = this.#resume
    if (!resume || this.#outstanding >= streamWindow) return
    this.#resume = undefined
    resume()
  }

  override _final(done: () => void): void {
    this.#carry(() => {
      if (this.other && !this.other.destroyed) this.other.push(null)
    })
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#carry(() => {
      if (this.other && !this.other.destroyed) this.other.destroy()
    })
    done(error)
  }
}

/** Creates the two ends of a stream. As in TCP, lost data is retransmitted and blocks later data; a cut path blocks all data. */
export function streamPair(
  carry: Carry,
  a: End,
  b: End,
  isCut: (from: string, to: string) => boolean = () => false,
): [MemoryStream, MemoryStream] {
  const ordered = (from: string, to: string): Direction => {
    const waiting: (() => void)[] = []
    let retransmissions = 0
    const arrived = (): void => {
      retransmissions = 0
      waiting.shift()?.()
      if (waiting.length > 0) next()
    }
    const next = (): void => carry(from, to, segmentRetryMs, arrived, () => retransmissions++)
    return {
      send(arrive) {
        waiting.push(arrive)
        if (waiting.length === 1) next()
      },
      retransmissions: () => retransmissions,
      isAcknowledged: () => waiting.length === 0 && !isCut(to, from),
    }
  }
  const near = new MemoryStream(a.at, b.at, ordered(a.host, b.host))
  const far = new MemoryStream(b.at, a.at, ordered(b.host, a.host))
  near.other = far
  far.other = near
  return [near, far]
}
