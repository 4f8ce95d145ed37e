import { isRevision } from '@carillon/model/unstable'
import type { Clock, Logger } from '@carillon/runtime'
import { backOffMs, Debounce, sleep } from '@carillon/runtime/unstable'

/** The result of `makeInformer()` of `@kubernetes/client-node` 1.4 or 2.x. */
export interface InformerLike<T> {
  on(event: 'change', listener: () => void): void
  on(event: 'error', listener: (error?: unknown) => void): void
  off(event: 'change', listener: () => void): void
  off(event: 'error', listener: (error?: unknown) => void): void
  start(): Promise<void>
  stop(): Promise<void>
  list(): readonly T[]
  /** Empty until a list request succeeds. */
  latestResourceVersion?(): string
}

/** A running `followInformer`. */
export interface InformerSubscription extends AsyncDisposable {
  /** Resolves after the first call of `onList`. Rejects with an `AbortError` if `close` is called before that. */
  readonly synced: Promise<void>
  /** Stops the informer. `onList` is not called again. */
  close(): Promise<void>
}

const backOff = { firstMs: 250, maxMs: 3000, random: Math.random }
/** Changes within this interval result in one call of `onList`. */
const coalesceMs = 10

export function revisionOf(informer: InformerLike<unknown>): string | undefined {
  const version = informer.latestResourceVersion?.()
  return isRevision(version) ? version : undefined
}

/** Names an informer in logs by its API path, which client-node declares as private. */
function logFieldsOf(informer: object): { readonly informer?: string } {
  return 'path' in informer && typeof informer.path === 'string' ? { informer: informer.path } : {}
}

interface FollowerOptions<T> {
  readonly log: Logger
  readonly clock: Clock
  readonly onList: (objects: readonly T[], list: { readonly revision: string | undefined }) => void
  /** Called once per outage. */
  readonly onOutage?: (reason: string) => void
}

/**
 * Runs an informer in a loop: start, wait for an error, stop, back off. The order follows from client-node's `ListWatch`:
 *
 * - `start()` also resolves if the list request fails. Only the `error` event reports the failure.
 * - After an `error` event the informer is idle. It handles ended and expired watches itself.
 * - Aborting a watch emits an `error`, so errors between `stop()` and the next `start()` are ignored.
 * - Overlapping calls of `start()` open two watches, and `stop()` does not cancel a pending `start()`.
 */
export class InformerFollower<T> implements InformerSubscription {
  readonly synced: Promise<void>
  readonly #informer: InformerLike<T>
  readonly #options: FollowerOptions<T>
  readonly #notify: Debounce
  readonly #closed = new AbortController()
  #resolveSynced = (): void => {}
  #isSynced = false
  /** The first error since the last `start()`. */
  #failure: string | undefined
  /** Ends the loop's current wait. */
  #wake = (): void => {}

  constructor(informer: InformerLike<T>, options: FollowerOptions<T>) {
    this.#informer = informer
    this.#options = options
    this.#notify = new Debounce(options.clock, () => this.#deliver())
    const { signal } = this.#closed
    this.synced = new Promise((resolve, reject) => {
      this.#resolveSynced = resolve
      signal.addEventListener('abort', () => reject(signal.reason))
    })
    // Awaiting `synced` is optional.
    this.synced.catch(() => {})
    informer.on('change', this.#changed)
    informer.on('error', this.#failed)
    void this.#run()
  }

  readonly #changed = (): void => {
    // A watch that was reconnecting during `close` outlives `stop()`, so this listener stays registered.
    if (this.#closed.signal.aborted) void this.#stop()
    else if (this.#isSynced) this.#notify.within(coalesceMs)
  }

  readonly #failed = (error?: unknown): void => {
    if (this.#failure !== undefined) return
    this.#failure = error instanceof Error ? error.message : String(error)
    this.#wake()
  }

  async #run(): Promise<void> {
    const { log, clock, onOutage } = this.#options
    const { signal } = this.#closed
    let failures = 0
    while (!signal.aborted) {
      await this.#start()
      const isListed = this.#failure === undefined || Boolean(this.#informer.latestResourceVersion?.())
      if (isListed && !this.#isSynced && !signal.aborted) this.#deliver()
      if (this.#failure === undefined && !signal.aborted) {
        if (failures > 0) log.info(logFieldsOf(this.#informer), 'the informer has reconnected')
        failures = 0
        await new Promise<void>(resolve => {
          this.#wake = resolve
        })
      }
      await this.#stop()
      if (signal.aborted) return
      if (++failures === 1) {
        log.warn(
          { ...logFieldsOf(this.#informer), reason: this.#failure },
          'the informer failed and is restarted; the last list stays active',
        )
        this.#guarded(() => onOutage?.(String(this.#failure)))
      }
      if (signal.aborted) return
      const pause = sleep(clock, backOffMs(backOff, failures))
      this.#wake = pause.wake
      await pause
    }
  }

  async #start(): Promise<void> {
    this.#failure = undefined
    try {
      await this.#informer.start()
    } catch (error) {
      this.#failed(error)
    }
  }

  async #stop(): Promise<void> {
    await this.#informer.stop().catch(() => {})
  }

  #deliver(): void {
    this.#isSynced = true
    this.#resolveSynced()
    const revision = revisionOf(this.#informer)
    this.#guarded(() => this.#options.onList(this.#informer.list(), { revision }))
  }

  #guarded(listener: () => unknown): void {
    // The async wrapper catches both exceptions and rejections.
    ;(async () => listener())().catch(err =>
      this.#options.log.error({ err }, 'an informer listener threw an error'),
    )
  }

  async close(): Promise<void> {
    if (this.#closed.signal.aborted) return
    this.#closed.abort()
    this.#notify.cancel()
    this.#wake()
    this.#informer.off('error', this.#failed)
    await this.#stop()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}
