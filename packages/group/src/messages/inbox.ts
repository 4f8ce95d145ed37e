import type { Logger } from '@carillon/runtime'
import type { Frame } from '../transport.ts'

/** Whether a buffer of this many frames, with this many bytes of JSON, has reached its limit. */
export const isBufferFull = (count: number, bytes: number): boolean => count >= 10_000 || bytes >= 8_000_000

interface InboxOptions {
  readonly hasListener: () => boolean
  readonly deliver: (frame: Frame) => void
  readonly log: Logger
}

/** Delivers messages to the program in order, and buffers them while the program has no listener. */
export class Inbox {
  readonly #options: InboxOptions
  /** Frames as JSON, so that the limit bounds the memory. */
  #buffer: string[] = []
  #bytes = 0

  constructor(options: InboxOptions) {
    this.#options = options
  }

  /** Whether further messages must be refused. Checked once per batch, so one batch may exceed the limit. */
  get isFull(): boolean {
    return isBufferFull(this.#buffer.length, this.#bytes) && !this.#options.hasListener()
  }

  receive(frame: Frame): void {
    const { hasListener, deliver, log } = this.#options
    if (this.#buffer.length === 0 && hasListener()) {
      deliver(frame)
      return
    }
    const wasFull = this.isFull
    const text = JSON.stringify(frame)
    this.#buffer.push(text)
    this.#bytes += Buffer.byteLength(text)
    if (this.isFull && !wasFull)
      log.warn(
        { messages: this.#buffer.length },
        "the message buffer is full; refusing messages until group.on('message') is called",
      )
  }

  /** Call when a listener is added. Listeners that are added in the same tick all receive the buffered messages. */
  flushSoon(): void {
    if (this.#buffer.length > 0) queueMicrotask(() => this.#flush())
  }

  close(): void {
    this.#flush()
    const messages = this.#buffer.length
    if (messages > 0)
      this.#options.log.warn({ messages }, "discarding buffered messages; group.on('message') was not called")
    this.#buffer = []
  }

  #flush(): void {
    const { hasListener, deliver } = this.#options
    // A `once` listener is removed by the first message.
    while (this.#buffer.length > 0 && hasListener()) {
      const text = this.#buffer.shift() as string
      this.#bytes -= Buffer.byteLength(text)
      deliver(JSON.parse(text) as Frame)
    }
  }
}
