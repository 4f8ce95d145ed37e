import type { SpeakerEvent } from '@carillon/core'
import { describeFailure, mergeMoves, repeatsHealthEvent } from '@carillon/core/unstable'
import { CarillonError, type Clock } from '@carillon/runtime'
import { backOffMs, within } from '@carillon/runtime/unstable'
import { noService } from '../client.ts'
import type { EventsOptions } from '../command-line/flags/queries.ts'
import type { FollowEvents, StreamMessage } from '../follow-events.ts'
import { groupName } from '../service-name.ts'
import { type Printer, paint } from '../terminal.ts'

/** Dependencies of `--follow`. */
export interface FollowContext {
  readonly listen: FollowEvents
  readonly clock: Clock
  /** Resolves when the command must stop. */
  readonly stopped: Promise<unknown>
}

const reconnectBackOff = { firstMs: 250, maxMs: 5000 }

/** Idle timeout of the stream, in milliseconds. A speaker sends a keepalive every 5 s. */
const idleTimeoutMs = 15_000

/** Up to this many VIPs of one failover get a line each, such as a dual-stack pair or a small sync group. */
const maxSingleLines = 3

const alarming: readonly SpeakerEvent['type'][] = [
  'addressConflict',
  'addressMisdirected',
  'kernelRefused',
  'dsrPathFailed',
  'hookFailed',
  'addressSilent',
  'addressUnannounced',
  'announcementFailed',
  'announcerFailed',
  'configurationRefused',
  'healthCheckFailed',
  'nodeDown',
  'peerDown',
  'silenced',
  'sourceFailed',
]

function line(event: SpeakerEvent, terminal: Printer): string {
  const { at, type, syncGroup } = event
  const message = [event.message, syncGroup && `sync group ${groupName(syncGroup)}`, describeFailure(event)]
    .filter(Boolean)
    .join('; ')
  return `${at}  ${paint(terminal, alarming.includes(type) ? 'red' : 'cyan', type.padEnd(20))}  ${message}`
}

/**
 * `carillon events`: prints the recent events of a running speaker, oldest first. With `follow` it streams
 * new events until it is stopped, and reconnects if the speaker restarts. JSON output is an array, or one
 * object per line when following. Throws if the speaker is unreachable at the start.
 */
export async function events(
  options: EventsOptions,
  terminal: Printer,
  context: FollowContext,
): Promise<number> {
  if (options.follow) return await new Follower(options, terminal, context).run()
  const { events: latest } = await options.getStatus(noService)
  if (options.json) terminal.json(latest)
  else
    for (const event of mergeMoves(
      latest.filter(event => !repeatsHealthEvent(event)),
      maxSingleLines,
    ))
      terminal.print(line(event, terminal))
  return 0
}

const stop = Symbol('stop')

/** Prints each event once and in order, across reconnects. */
class Follower {
  readonly #options: EventsOptions
  readonly #terminal: Printer
  readonly #context: FollowContext
  readonly #stopped: Promise<typeof stop>
  #last: string | undefined
  #node: string | undefined
  #disconnected = false
  #failures = 0

  constructor(options: EventsOptions, terminal: Printer, context: FollowContext) {
    this.#options = options
    this.#terminal = terminal
    this.#context = context
    this.#stopped = context.stopped.then(() => stop)
  }

  async run(): Promise<number> {
    for (;;) {
      const why = await this.#followOnce()
      if (why === stop) return 0
      if (!this.#disconnected) this.#terminal.warn(`carillon: ${why}; reconnecting`)
      this.#disconnected = true
      const retryMs = backOffMs(reconnectBackOff, ++this.#failures)
      if ((await within(this.#context.clock, retryMs, this.#stopped)) === stop) return 0
    }
  }

  /** Prints the events of one connection; returns why it ended. */
  async #followOnce(): Promise<string | typeof stop> {
    const abort = new AbortController()
    const stream = this.#context.listen(this.#last, abort.signal)[Symbol.asyncIterator]()
    try {
      for (;;) {
        const next = stream.next()
        const result = await within(this.#context.clock, idleTimeoutMs, Promise.race([this.#stopped, next]))
        if (result === stop) return stop
        if (result === undefined)
          return `no data from ${this.#node ?? 'the speaker'} for ${idleTimeoutMs / 1000} s`
        if (result.done) return `${this.#node ?? 'the speaker'} closed the connection`
        this.#print(result.value)
      }
    } catch (error) {
      // Before the first connection an error is final: there may be no speaker at all.
      if (!(error instanceof CarillonError) || this.#node === undefined) throw error
      return error.message
    } finally {
      abort.abort()
    }
  }

  #print(message: StreamMessage): void {
    if (message.says === 'speaker') {
      const { node } = message
      if (this.#disconnected)
        this.#terminal.warn(`carillon: ${node === this.#node ? 'reconnected' : 'connected'} to ${node}`)
      this.#node = node
      this.#disconnected = false
      this.#failures = 0
    } else if (message.says === 'happened') {
      const missed = missing(this.#last, message.id)
      if (missed > 0)
        this.#terminal.warn(`carillon: ${missed} events were dropped because they arrived too fast`)
      this.#last = message.id
      if (this.#options.json) this.#terminal.json(message.event, 0)
      else if (!repeatsHealthEvent(message.event)) this.#terminal.print(line(message.event, this.#terminal))
    }
  }
}

/** The number of events between two event ids of one process. */
function missing(before: string | undefined, now: string): number {
  const [process, number] = now.split('-')
  const [processBefore, numberBefore] = before?.split('-') ?? []
  return process === processBefore ? Number(number) - Number(numberBefore) - 1 : 0
}
