import type { Socket } from 'node:net'
import type { Clock, Stream } from '@carillon/runtime'

/** Limits in total, as in memberlist, and per address, so that one peer cannot use them all. */
const maxServed = { total: 128, perAddress: 32 }
/** memberlist opens a connection for each message of a burst, and does not retry. */
const maxWaiting = { total: 2048, perAddress: 1024 }

/** Ends a stream with a TCP reset. A sender takes an orderly close for the acknowledgement of its message. */
export function refuse(stream: Stream & Partial<Pick<Socket, 'resetAndDestroy'>>): void {
  if (stream.destroyed) return
  try {
    stream.resetAndDestroy?.()
  } catch {
    // Only Node.js implements it for every TCP socket.
  }
  stream.destroy()
}

interface StreamAdmissionOptions {
  readonly clock: Clock
  /** The longest wait, in milliseconds. */
  readonly timeoutMs: number
  readonly serve: (stream: Stream) => void
  readonly refused: (stream: Stream) => void
}

/** The streams from one address. */
interface Source {
  served: number
  /** In the order of arrival, with the function that cancels the timeout. */
  readonly waiting: Map<Stream, () => void>
}

/** Limits the incoming streams that are served at once. Further streams wait unread, and addresses take turns. */
export class StreamAdmission {
  readonly #options: StreamAdmissionOptions
  readonly #sources = new Map<string, Source>()
  #served = 0
  #waiting = 0

  constructor(options: StreamAdmissionOptions) {
    this.#options = options
  }

  offer(stream: Stream): void {
    const { clock, timeoutMs } = this.#options
    const { address } = stream.remote
    const source = this.#sources.get(address) ?? { served: 0, waiting: new Map() }
    const isFull = this.#waiting >= maxWaiting.total || source.waiting.size >= maxWaiting.perAddress
    if (isFull && !this.#mayServe(source)) {
      this.#refuse(stream)
      return
    }

    this.#sources.set(address, source)
    stream.once('close', () => this.#onClose(stream, source))
    if (this.#mayServe(source)) {
      this.#serve(stream, source)
      return
    }
    stream.pause()
    this.#waiting++
    source.waiting.set(
      stream,
      clock.after(timeoutMs, () => this.#refuse(stream)),
    )
  }

  #mayServe({ served }: Source): boolean {
    return this.#served < maxServed.total && served < maxServed.perAddress
  }

  #serve(stream: Stream, source: Source): void {
    this.#served++
    source.served++
    this.#options.serve(stream)
    stream.resume()
  }

  #refuse(stream: Stream): void {
    this.#options.refused(stream)
    refuse(stream)
  }

  #endWait(stream: Stream, { waiting }: Source): void {
    waiting.get(stream)?.()
    waiting.delete(stream)
    this.#waiting--
  }

  #onClose(stream: Stream, source: Source): void {
    if (source.waiting.has(stream)) this.#endWait(stream, source)
    else {
      this.#served--
      source.served--
    }
    // The address goes to the end of the line.
    this.#sources.delete(stream.remote.address)
    if (source.served + source.waiting.size > 0) this.#sources.set(stream.remote.address, source)
    this.#serveNext()
  }

  #serveNext(): void {
    for (const source of this.#sources.values()) {
      const [stream] = source.waiting.keys()
      if (!stream || stream.destroyed || !this.#mayServe(source)) continue
      this.#endWait(stream, source)
      this.#serve(stream, source)
    }
  }

  /** Refuses the streams that wait. */
  close(): void {
    for (const { waiting } of this.#sources.values()) for (const stream of waiting.keys()) refuse(stream)
  }
}
