import type { CarillonError, Clock, Stream } from '@carillon/runtime'
import { drive, type Machine } from '@carillon/runtime/unstable'
import type { FsmEvent, OpenParameters } from '../fsm/event.ts'
import type { FsmOutput } from '../fsm/output.ts'
import type { FsmSettings } from '../fsm/settings.ts'
import { type FsmState, initialState, listening } from '../fsm/state.ts'
import { stepOf } from '../fsm/step.ts'
import type { Decoded, DecodeOptions } from '../wire/index.ts'
import type { NotificationMessage } from '../wire/message.ts'
import { Connection, type ConnectionListener } from './connection.ts'

/** The state machine outputs that a channel passes on to its session. Here `send` means that the message was sent. */
export type ChannelOutput = Exclude<FsmOutput, { readonly type: 'connect' | 'close' }>

/** Dependencies and callbacks of a `Channel`. */
export interface ChannelContext {
  readonly settings: FsmSettings
  readonly clock: Clock
  readonly random: () => number
  readonly decoding: DecodeOptions
  /** Connects to the peer. */
  dial(): Promise<Stream>
  /** Parameters of our OPEN on this connection. */
  openParameters(stream: Stream): OpenParameters
  /** Describes a connection that failed. */
  connectError(cause: unknown): CarillonError
  received(channel: Channel, decoded: Decoded): void
  /** The peer's OPEN is accepted. */
  confirmed(channel: Channel): void
  /** There is room to write again. */
  writable(channel: Channel): void
  output(channel: Channel, output: ChannelOutput): void
}

/** A BGP state machine with its connection. A session has two of them during a connection collision. */
export class Channel {
  readonly #context: ChannelContext
  readonly #machine: Machine<FsmState, FsmEvent>
  #connection: Connection | undefined
  /** Resolves when the last connection has closed. */
  #closing: Promise<void> = Promise.resolve()
  /** Number of the current connection attempt. A connection from an earlier attempt is destroyed. */
  #attempt = 0

  /** Pass `failures`, the session's failure count, to create the second channel of a collision. */
  constructor(context: ChannelContext, failures?: number) {
    this.#context = context
    this.#machine = drive<FsmState, FsmEvent, FsmOutput>({
      initial: failures === undefined ? initialState : { ...listening, failures },
      step: stepOf(context.settings, context.random),
      clock: context.clock,
      output: output => this.#perform(output),
    })
  }

  get state(): FsmState {
    return this.#machine.state
  }

  get connection(): Connection | undefined {
    return this.#connection
  }

  handle(event: FsmEvent): void {
    this.#machine.handle(event)
  }

  start(): void {
    this.handle({ type: 'start' })
  }

  /** Takes over an open connection; the state must be Connect or Active. */
  attach(stream: Stream, by: 'us' | 'peer'): void {
    const openParameters = this.#context.openParameters(stream)
    const current = (): boolean => this.#connection === connection
    const listener: ConnectionListener = {
      message: decoded => current() && this.#receive(decoded),
      event: event => {
        if (!current()) return
        if (event.type === 'closed') this.#connection = undefined
        this.handle(event)
      },
      writable: () => current() && this.#context.writable(this),
    }
    const connection = new Connection(stream, by, this.#context.clock, listener, this.#context.decoding)
    this.#connection = connection
    this.handle({ type: 'connected', by, openParameters })
  }

  /** Stops the state machine, after the NOTIFICATION if there is one. Resolves when the connection is closed. */
  async stop(reason: CarillonError, notification?: NotificationMessage): Promise<void> {
    this.handle({ type: 'stop', reason, ...(notification && { notification }) })
    this.#machine.stop()
    await this.#closing
  }

  /** Stops the state machine without events, and closes the connection. */
  discard(): void {
    this.#machine.stop()
    this.#attempt++
    this.#close()
  }

  #receive(decoded: Decoded): void {
    const { message } = decoded
    this.#context.received(this, decoded)
    this.handle({ type: 'message', message })
    const { state } = this
    if (message.type !== 'open' || state.name !== 'OpenConfirm') return
    const { fourOctetAs, extendedMessage } = state.negotiated
    this.#connection?.setDialect({ fourOctetAs, extendedMessage })
    this.#context.confirmed(this)
  }

  #perform(output: FsmOutput): void {
    if (output.type === 'connect') this.#dial()
    else if (output.type === 'close') {
      this.#attempt++
      this.#close()
    } else if (output.type !== 'send' || this.#connection?.send(output.message))
      this.#context.output(this, output)
  }

  #close(): void {
    const connection = this.#connection
    this.#connection = undefined
    if (connection) this.#closing = connection.close()
  }

  #dial(): void {
    const attempt = ++this.#attempt
    this.#context.dial().then(
      stream => {
        if (attempt === this.#attempt) this.attach(stream, 'us')
        else stream.destroy()
      },
      cause => {
        if (attempt !== this.#attempt) return
        this.handle({ type: 'connectFailed', reason: this.#context.connectError(cause) })
      },
    )
  }
}
