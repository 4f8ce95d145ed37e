import type { Clock } from '@carillon/runtime'
import type { Frame } from '../transport.ts'
import { isBufferFull } from './inbox.ts'
import type { Messages } from './messages.ts'
import { encodeFailure } from './request-failure.ts'
import { defaultTimeoutMs, maxTimerMs } from './requests.ts'
import type { Tracing } from './tracing.ts'

/** The part of its timeout that a request may wait for a handler. The rest lets the error reach the requester. */
const waitRatio = 0.9

/**
 * Handles a request, and returns a JSON-serializable response. The message, `name`, `code` and primitive `details`
 * of a thrown error are sent to the requester.
 */
export type AnswerHandler<Question = unknown> = (request: Question, from: string) => unknown

interface Waiting {
  readonly name: unknown
  /** The frame as JSON, so that the limit bounds the memory. */
  readonly text: string
  readonly cancel: () => void
}

interface RequestHandlersOptions {
  readonly messages: Messages
  readonly tracing: Tracing
  readonly clock: Clock
  /** See `Messaging.isStarting`. */
  readonly isStarting: () => boolean
}

/**
 * Responds to the requests of `Requests`. While the program is starting, a request without a handler waits until
 * the handler is set, the start ends, or the request is about to time out. Then it is handled, or fails.
 */
export class RequestHandlers {
  readonly #options: RequestHandlersOptions
  /** By request name; undefined is the key of the unnamed handler. */
  readonly #handlers = new Map<unknown, AnswerHandler>()
  /** In order of arrival. */
  readonly #waiting = new Set<Waiting>()
  #waitingBytes = 0

  constructor(options: RequestHandlersOptions) {
    this.#options = options
  }

  set(name: string | undefined, handler: AnswerHandler): void {
    this.#handlers.set(name, handler)
    // The handler must not run before the code that sets it has finished.
    if (this.#waiting.size > 0) queueMicrotask(() => this.flush())
  }

  /** Returns whether the frame was a request. */
  receive(frame: Frame): boolean {
    if (frame.asks === undefined) return false
    if (this.#mustWait(frame.name) && !isBufferFull(this.#waiting.size, this.#waitingBytes)) this.#wait(frame)
    else this.#dispatch(frame)
    return true
  }

  /** Dispatches the requests that no longer need to wait. */
  flush(): void {
    for (const waiting of this.#waiting) if (!this.#mustWait(waiting.name)) this.#release(waiting)
  }

  close(): void {
    for (const { cancel } of this.#waiting) cancel()
    this.#waiting.clear()
  }

  #mustWait(name: unknown): boolean {
    return !this.#handlers.has(name) && this.#options.isStarting()
  }

  #wait(frame: Frame): void {
    const waitMs = waitRatio * (typeof frame.timeoutMs === 'number' ? frame.timeoutMs : defaultTimeoutMs)
    const cancel = this.#options.clock.after(Math.max(0, Math.min(waitMs, maxTimerMs)), () =>
      this.#release(waiting),
    )
    const waiting = { name: frame.name, text: JSON.stringify(frame), cancel }
    this.#waiting.add(waiting)
    this.#waitingBytes += Buffer.byteLength(waiting.text)
  }

  #release(waiting: Waiting): void {
    waiting.cancel()
    this.#waiting.delete(waiting)
    this.#waitingBytes -= Buffer.byteLength(waiting.text)
    this.#dispatch(JSON.parse(waiting.text) as Frame)
  }

  #dispatch(frame: Frame): void {
    // The error response is best effort: it may itself be too large.
    this.#options.tracing.run(frame.headers, () => void this.#respond(frame).catch(() => {}))
  }

  async #respond({ from, name, message: request, asks: answers }: Frame): Promise<void> {
    const { messages } = this.#options
    try {
      const handler = this.#handlers.get(name)
      const call = name === undefined ? 'answer()' : `handle(${JSON.stringify(name)}, …)`
      if (!handler) throw new TypeError(`no request handler: call group.${call} on that member`)
      await messages.send(from, { message: await handler(request, from), answers })
    } catch (error) {
      await messages.send(from, { answers, ...encodeFailure(error) })
    }
  }
}
