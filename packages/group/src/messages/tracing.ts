import type { Logger } from '@carillon/runtime'
import { isRecord } from '@carillon/runtime/unstable'

/**
 * Carries a context, such as the W3C `traceparent`, from the sender of a message or request to its listener or
 * handler. With OpenTelemetry:
 *
 * ```js
 * const group = await join({
 *   propagation: {
 *     inject: headers => propagation.inject(context.active(), headers),
 *     run: (headers, handler) => context.with(propagation.extract(ROOT_CONTEXT, headers), handler),
 *   },
 * })
 * ```
 */
export interface ContextPropagation {
  /** Writes the caller's context into `headers`. Called for each message and request that this member sends. */
  inject(headers: Record<string, string>): void
  /** Calls `handler` synchronously, in the context that `headers` describe. Empty if the sender has set none. */
  run(headers: Readonly<Record<string, string>>, handler: () => void): void
}

/** Applies a `ContextPropagation`. A failure of the hook is logged, and never loses a message. */
export class Tracing {
  readonly #propagation: ContextPropagation | undefined
  readonly #log: Logger

  constructor(propagation: ContextPropagation | undefined, log: Logger) {
    this.#propagation = propagation
    this.#log = log
  }

  /** The headers for an outgoing frame; undefined if there are none. */
  headers(): Readonly<Record<string, string>> | undefined {
    if (!this.#propagation) return undefined
    const headers: Record<string, string> = {}
    try {
      this.#propagation.inject(headers)
    } catch (error) {
      this.#log.error({ err: error }, 'propagation.inject failed')
    }
    return Object.keys(headers).length > 0 ? headers : undefined
  }

  /** Calls `handler` exactly once, in the context of a received frame's headers. */
  run(headers: unknown, handler: () => void): void {
    let isCalled = false
    const callOnce = (): void => {
      if (isCalled) return
      isCalled = true
      handler()
    }
    try {
      this.#propagation?.run(stringsOf(headers), callOnce)
    } catch (error) {
      this.#log.error({ err: error }, 'propagation.run failed')
    }
    callOnce()
  }
}

const stringsOf = (headers: unknown): Record<string, string> =>
  Object.fromEntries(
    Object.entries(isRecord(headers) ? headers : {}).filter(
      (entry): entry is [string, string] => typeof entry[1] === 'string',
    ),
  )
