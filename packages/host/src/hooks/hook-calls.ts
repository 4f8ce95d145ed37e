import type { Clock, Logger } from '@carillon/runtime'
import { backOffMs, redactUrlsIn, sleep } from '@carillon/runtime/unstable'
import { type HookKind, HookOrder } from './hook-order.ts'

/** The dependencies of a hook that is notified of `Event`s. */
export interface HookCallsOptions<Event> {
  readonly clock: Clock
  readonly log: Logger
  readonly tell: (event: Event, signal: AbortSignal) => Promise<void>
  readonly order?: HookOrder
  /** @default no limit */
  readonly maxRetries?: () => number | undefined
  /** Called with the error of each failed call, and without an error when the notification has succeeded or is cancelled. */
  readonly onResult?: ((address: string, failure?: string) => void) | undefined
}

const hookBackOff = { firstMs: 1000, maxMs: 60_000 }
/** Concurrency limit, because a host can acquire hundreds of VIPs at once. */
const maxCalls = 8

const successMessages: Readonly<Record<HookKind, string>> = {
  move: 'notified the move hook of an acquired VIP',
  release: 'notified the release hook of a released VIP',
}

/** The calls of one hook: at most one pending notification for each VIP, which is retried until it succeeds or `maxRetries` is reached. */
export class HookCalls<Event extends { readonly address: string }> implements Disposable {
  readonly #kind: HookKind
  readonly #options: HookCallsOptions<Event>
  readonly #order: HookOrder
  /** Cancels the pending notification of each VIP. */
  readonly #pending = new Map<string, AbortController>()
  readonly #events = new WeakMap<AbortController, Event>()
  #calls = 0
  /** Calls that wait for the concurrency limit. */
  readonly #waiters: (() => void)[] = []

  constructor(kind: HookKind, options: HookCallsOptions<Event>) {
    this.#kind = kind
    this.#options = options
    this.#order = options.order ?? new HookOrder()
  }

  /** Replaces the pending notification of the VIP. Resolves when a call succeeds or the notification is cancelled. */
  async start(event: Event, delayMs = 0): Promise<void> {
    const { log, onResult, maxRetries } = this.#options
    const controller = new AbortController()
    const { signal } = controller
    this.#pending.get(event.address)?.abort()
    this.#pending.set(event.address, controller)
    this.#events.set(controller, event)
    if (delayMs > 0) await this.#wait(delayMs, signal)
    for (let attempt = 1; !signal.aborted; attempt++) {
      const waitMs = backOffMs(hookBackOff, attempt)
      try {
        await this.#order.run(this.#kind, event.address, signal, () => this.#call(event, signal))
        if (signal.aborted) return
        this.#pending.delete(event.address)
        onResult?.(event.address)
        log.info({ ...event }, successMessages[this.#kind])
        return
      } catch (error) {
        if (signal.aborted) return
        const { message = String(error), cause } = (error ?? {}) as Error
        // A program's own hook may fail with a URL in its message.
        const failure = redactUrlsIn(
          cause instanceof Error ? `${message}: ${cause.message}` : String(message),
        )
        if (attempt > (maxRetries?.() ?? Number.POSITIVE_INFINITY)) {
          this.#pending.delete(event.address)
          onResult?.(event.address)
          log.warn(
            { ...event, err: { message: failure } },
            `the ${this.#kind} hook failed, and is not retried`,
          )
          return
        }
        onResult?.(event.address, failure)
        log.warn(
          { ...event, err: { message: failure }, againMs: waitMs },
          `the ${this.#kind} hook failed; retrying`,
        )
      }
      await this.#wait(waitMs, signal)
    }
  }

  /** The notification of a VIP that has not succeeded yet. */
  pendingFor(address: string): Event | undefined {
    const controller = this.#pending.get(address)
    return controller && this.#events.get(controller)
  }

  /** Cancels the pending notifications of the selected VIPs. */
  cancel(isSelected: (address: string) => boolean): void {
    for (const [address, controller] of this.#pending)
      if (isSelected(address)) {
        controller.abort()
        this.#pending.delete(address)
        this.#options.onResult?.(address)
      }
  }

  async #call(event: Event, signal: AbortSignal): Promise<void> {
    if (this.#calls >= maxCalls) await new Promise<void>(resolve => this.#waiters.push(resolve))
    if (signal.aborted) return this.#waiters.shift()?.()
    this.#calls++
    try {
      await this.#options.tell(event, signal)
    } finally {
      this.#calls--
      this.#waiters.shift()?.()
    }
  }

  /** Resolves after `ms`, or on abort. */
  #wait(ms: number, signal: AbortSignal): Promise<void> {
    const pause = sleep<unknown>(this.#options.clock, ms)
    signal.addEventListener('abort', pause.wake)
    return pause.then(() => signal.removeEventListener('abort', pause.wake))
  }

  [Symbol.dispose](): void {
    this.cancel(() => true)
  }
}
