import type { WriterStatus } from './write-queue.ts'

/** A queue, or a writer that wraps a queue. */
interface Queue extends AsyncDisposable {
  status(): WriterStatus
  idle(): Promise<void>
  resume(): void
  hold(): void
}

/** Base class of the writers, which delegates to their queue. */
export abstract class Writer implements AsyncDisposable {
  readonly #queue: Queue

  /** @internal */
  constructor(queue: Queue) {
    this.#queue = queue
  }

  status(): WriterStatus {
    return this.#queue.status()
  }

  /** Resolves when nothing is left to be written. */
  idle(): Promise<void> {
    return this.#queue.idle()
  }

  /** Resumes writing after `hold`. */
  resume(): void {
    this.#queue.resume()
  }

  /** Pauses writing: cancels requests in flight and clears the queue. */
  hold(): void {
    this.#queue.hold()
  }

  /** Stops writing. Same as `await using`. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#queue[Symbol.asyncDispose]()
  }
}
