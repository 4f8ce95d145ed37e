import { CarillonError, type ErrorDetails } from '../errors.ts'

/** An error in a form that can cross threads. Structured cloning would drop the class and code of an `Error`. */
export interface SerializedError {
  readonly code: string | undefined
  readonly message: string
  readonly details: ErrorDetails
  readonly stack: string | undefined
}

/** Serializes an error for another thread. */
export function serializeError(error: unknown): SerializedError {
  const { code, message, stack } = error as Partial<NodeJS.ErrnoException>
  const details = error instanceof CarillonError ? error.details : {}
  return { code, message: message ?? String(error), details, stack }
}

/** Restores a serialized error, as a `CarillonError` if it has a code. */
export function deserializeError({ code, message, details, stack }: SerializedError): Error {
  const error = code === undefined ? new Error(message) : new CarillonError(code, message, details)
  if (stack !== undefined) error.stack = stack
  return error
}

/** The procedures that one end of a channel offers to the other. */
export type Procedures<Offered> = { readonly [Name in keyof Offered]: (...values: never[]) => unknown }

type Message =
  | readonly ['notify', name: string, values: readonly unknown[]]
  | readonly ['request', name: string, values: readonly unknown[], id: number]
  | readonly ['response', id: number, value: unknown]
  | readonly ['rejection', id: number, error: SerializedError]
  | readonly ['error', error: SerializedError]
  | readonly ['refusal', error: SerializedError]

interface PendingRequest {
  readonly resolve: (value: unknown) => void
  readonly reject: (error: Error) => void
}

/** The part of Node's `MessagePort` that a channel uses. */
export interface ThreadPort {
  postMessage(message: unknown): void
  on(event: 'message', listener: (message: unknown) => void): unknown
  /** `cause` is the error that has ended the other thread, if the port knows it. */
  once(event: 'close', listener: (cause?: unknown) => void): unknown
  close(): void
}

/** Ends the channel at the other end of a port that this thread cannot serve. Its requests fail with `error` as their cause. */
export function refuseChannel(port: ThreadPort, error: unknown): void {
  port.postMessage(['refusal', serializeError(error)] satisfies Message)
}

function threadEnded(cause: Error | undefined): CarillonError {
  const reason = cause ? `: ${cause.message}` : ''
  return new CarillonError('THREAD_ENDED', `the worker thread has exited${reason}`, {}, cause && { cause })
}

/** The event handlers of a channel. */
export interface ChannelEvents {
  /** The other end has closed the channel, or its thread has ended. The error has the code `THREAD_ENDED`. */
  readonly closed?: (error: CarillonError) => void
  /** A procedure called with `tell` threw an error. */
  readonly failed?: (error: Error) => void
}

/** RPC between two threads over a message port. Each end offers procedures to the other. Calls arrive in order. */
export class Channel<Remote extends Procedures<Remote>> {
  readonly #port: ThreadPort
  readonly #procedures: Readonly<Record<string, (...values: readonly unknown[]) => unknown>>
  readonly #failed: (error: Error) => void
  readonly #pending = new Map<number, PendingRequest>()
  #nextId = 0
  #open = true
  /** Why the other thread has ended, or has refused the channel. */
  #cause: Error | undefined

  constructor(port: ThreadPort, offered: object, { closed, failed }: ChannelEvents = {}) {
    this.#port = port
    this.#procedures = offered as Readonly<Record<string, (...values: readonly unknown[]) => unknown>>
    this.#failed = failed ?? (() => {})
    port.on('message', message => this.#receive(message as Message))
    port.once('close', cause => {
      const expected = !this.#open
      this.#open = false
      if (cause instanceof Error) this.#cause ??= cause
      for (const { reject } of this.#pending.values()) reject(threadEnded(this.#cause))
      this.#pending.clear()
      if (!expected) closed?.(threadEnded(this.#cause))
    })
  }

  /** Sends a one-way notification: calls a remote procedure without waiting for a response. */
  tell<Name extends keyof Remote & string>(name: Name, ...values: Parameters<Remote[Name]>): void {
    if (this.#open) this.#port.postMessage(['notify', name, values] satisfies Message)
  }

  /** Sends a request: calls a remote procedure and resolves to its result. Rejects with its error, or `THREAD_ENDED`. */
  ask<Name extends keyof Remote & string>(
    name: Name,
    ...values: Parameters<Remote[Name]>
  ): Promise<Awaited<ReturnType<Remote[Name]>>> {
    return new Promise((resolve, reject) => {
      if (!this.#open) return reject(threadEnded(this.#cause))
      const id = this.#nextId++
      this.#pending.set(id, { resolve: resolve as (value: unknown) => void, reject })
      this.#port.postMessage(['request', name, values, id] satisfies Message)
    })
  }

  #receive(message: Message): void {
    const [kind, subject] = message
    if (kind === 'notify') this.#call(subject, message[2])
    else if (kind === 'request') void this.#respond(message[3], subject, message[2])
    else if (kind === 'error') this.#failed(deserializeError(subject))
    else if (kind === 'refusal') this.#refused(deserializeError(subject))
    else {
      const request = this.#pending.get(subject)
      this.#pending.delete(subject)
      if (kind === 'response') request?.resolve(message[2])
      else request?.reject(deserializeError(message[2]))
    }
  }

  #refused(cause: Error): void {
    this.#cause = cause
    this.#port.close()
  }

  #call(name: string, values: readonly unknown[]): void {
    try {
      this.#procedures[name]?.(...values)
    } catch (error) {
      // Report the error to the caller. Throwing here would terminate the thread and every protocol in it.
      this.#port.postMessage(['error', serializeError(error)] satisfies Message)
    }
  }

  async #respond(id: number, name: string, values: readonly unknown[]): Promise<void> {
    let response: Message
    try {
      response = ['response', id, await this.#procedures[name]?.(...values)]
    } catch (error) {
      response = ['rejection', id, serializeError(error)]
    }
    if (this.#open) this.#port.postMessage(response)
  }

  close(): void {
    this.#open = false
    this.#port.close()
  }
}
