import type { Speaker, SpeakerEvent } from '@carillon/core'
import type { Clock } from '@carillon/runtime'
import { eventText, type LoggedEvent, parseEventId } from './event-log.ts'
import { Subscription } from './subscription.ts'

export interface EventStreamOptions {
  readonly speaker: Speaker
  readonly clock: Clock
  /** Distinguishes the event ids of this process. */
  readonly epoch: string
  /**
   * Minimum number of events to keep for slow and reconnecting clients. After a minute without clients, only
   * the initial events for a new client are kept.
   * @default 5000
   */
  readonly capacity?: number
  /**
   * Maximum number of clients.
   * @default 32
   */
  readonly readers?: number
}

/** Events that a new client gets first, as many as the status shows. */
const initialEvents = 200

/** Time allowed for clients to reconnect, in milliseconds. */
const reconnectMs = 60_000

/** Delay before clients are notified, in milliseconds: a failover may produce thousands of events. */
const notifyDelayMs = 50

/**
 * The events of a speaker with sequence numbers, for clients that follow them. It starts with the events that
 * the speaker remembers.
 */
export class EventStream implements Disposable {
  readonly #options: EventStreamOptions
  readonly #capacity: number
  readonly #subscriptions = new Set<Subscription>()
  #events: SpeakerEvent[]
  /** Sequence number of `#events[0]`. */
  #first = 1
  /** When the last client left. */
  #leftAt = Number.NEGATIVE_INFINITY
  #cancel: (() => void) | undefined

  constructor(options: EventStreamOptions) {
    this.#options = options
    this.#capacity = options.capacity ?? 5000
    this.#events = [...options.speaker.overview().events]
    options.speaker.events.on('history:added', this.#onEvent)
  }

  readonly #onEvent = (event: SpeakerEvent): void => {
    this.#events.push(event)
    const isRead = this.#subscriptions.size > 0 || this.#options.clock.now() < this.#leftAt + reconnectMs
    const kept = isRead ? this.#capacity : Math.min(this.#capacity, initialEvents)
    const surplus = this.#events.length - kept
    // In blocks, as each removal moves the whole array.
    if (surplus >= kept / 10) {
      this.#events = this.#events.slice(surplus)
      this.#first += surplus
    }
    if (this.#subscriptions.size === 0) return
    this.#cancel ??= this.#options.clock.after(notifyDelayMs, () => {
      this.#cancel = undefined
      for (const subscription of this.#subscriptions) subscription.notify()
    })
  }

  /** Number of the newest event. */
  get sequence(): number {
    return this.#first + this.#events.length - 1
  }

  /** Whether all later events are kept. */
  covers(sequence: number): boolean {
    return sequence <= this.sequence && sequence >= this.#first - 1
  }

  /** The next event; undefined if there is none yet. */
  after(sequence: number): LoggedEvent | undefined {
    const event = this.#events[sequence + 1 - this.#first]
    if (!event) return undefined
    const id = `${this.#options.epoch}-${sequence + 1}`
    return { sequence: sequence + 1, text: eventText('happened', event, id) }
  }

  /**
   * Adds a client; undefined if there are too many. The client first gets the speaker's name, then events.
   *
   * @param last id of the client's last event, after which it resumes if possible. With an id from another
   * process it gets all buffered events, and without an id the most recent events.
   * @param notify called when there are new events
   */
  subscribe(last: string | undefined, notify: () => void): Subscription | undefined {
    const { speaker, epoch, readers = 32 } = this.#options
    if (this.#subscriptions.size >= readers) return undefined
    const { node, startedAt } = speaker
    const header = `event: speaker\ndata: ${JSON.stringify({ node, startedAt })}\n\n`
    const subscription = new Subscription(this, [header], this.#startOf(last, epoch), notify)
    this.#subscriptions.add(subscription)
    return subscription
  }

  #startOf(last: string | undefined, epoch: string): number {
    if (last === undefined) return Math.max(this.#first - 1, this.sequence - initialEvents)
    const known = parseEventId(last, epoch)
    return known !== undefined && this.covers(known) ? known : this.#first - 1
  }

  unsubscribe(subscription: Subscription): void {
    this.#subscriptions.delete(subscription)
    this.#leftAt = this.#options.clock.now()
  }

  [Symbol.dispose](): void {
    this.#cancel?.()
    this.#options.speaker.events.off('history:added', this.#onEvent)
  }
}
