import { inspect } from 'node:util'
import type { Logger } from '@carillon/runtime'
import { checkKnownOptions } from '@carillon/runtime/unstable'
import type { AskOptions } from './messages/requests.ts'

const askOptionNames: readonly string[] = ['signal', 'timeoutMs']

/** Checks the arguments of a group's methods. A key that is no string and a binary payload log one warning. Any other mistake throws a `TypeError`. */
export class ArgumentChecks {
  readonly #log: Logger
  readonly #warned = new Set<string>()

  constructor(log: Logger) {
    this.#log = log
  }

  /** A number is not converted, because members of 1.0.0-rc.1 would then disagree on its owner. */
  key(key: unknown): void {
    if (typeof key === 'string') return
    if (key === undefined || key === null) throw new TypeError(`key must be a string, not ${key}`)
    this.#warn('key must be a string, or all keys may have the same owner: pass String(key) on all members')
  }

  task(task: unknown): void {
    if (typeof task !== 'string')
      throw new TypeError(`task must be a name such as 'mail-queue', not ${inspect(task)}`)
  }

  /** Without a handler, `answer` removes the previous handler. */
  answerHandler(handler: unknown): void {
    if (handler && typeof handler !== 'function')
      throw new TypeError(
        'answer: handler must be a function; for a named request, use handle(name, handler)',
      )
  }

  payload(name: string, value: unknown): void {
    if (ArrayBuffer.isView(value))
      this.#warn(`${name} is sent as JSON, so bytes arrive as a plain object: encode them as base64`)
  }

  askOptions(method: string, options: AskOptions): void {
    checkKnownOptions(method, options, askOptionNames)
    const { signal, timeoutMs = 0 } = options
    if (signal && typeof signal.throwIfAborted !== 'function')
      throw new TypeError(`${method}: signal must be an AbortSignal, such as controller.signal`)
    if (Number.isNaN(Number(timeoutMs)))
      throw new TypeError(`${method}: timeoutMs must be a number of milliseconds, not ${inspect(timeoutMs)}`)
  }

  #warn(message: string): void {
    if (this.#warned.has(message)) return
    this.#warned.add(message)
    this.#log.warn({}, message)
  }
}
