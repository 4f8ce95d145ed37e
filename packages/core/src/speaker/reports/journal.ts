import type { EventEmitter } from 'eventemitter3'
import type { SpeakerEvents, SpeakerOptions } from '../options.ts'
import type { SpeakerEvent } from '../speaker-event.ts'
import { FailoverLog } from './failover-log.ts'
import { FailoverMetrics } from './failover-metrics.ts'
import { History } from './history.ts'
import { mergeMoves } from './merged-moves.ts'

/** Up to this many moves with one cause stay single entries, which name their Services. */
const maxSingleMoves = 10

/** Takes the events of all parts of a speaker, for its history, its failover log, its metrics and its listeners. */
export class Journal {
  readonly history: History = new History()
  readonly failoverLog: FailoverLog
  readonly failoverMetrics: FailoverMetrics
  readonly #options: SpeakerOptions
  readonly #events: EventEmitter<SpeakerEvents>
  /** The `ownerChanged` events of the current plan. */
  #moves: SpeakerEvent[] = []
  /** Announcers report each address of a failover, most of them within the same millisecond. */
  #time = { ms: Number.NaN, text: '' }

  constructor(options: SpeakerOptions, startedAt: Date, events: EventEmitter<SpeakerEvents>) {
    const { node, clock, log, metrics } = options
    this.#options = options
    this.#events = events
    this.failoverLog = new FailoverLog(clock, log, `${node} ${startedAt.getTime()}`)
    this.failoverMetrics = new FailoverMetrics(metrics, node)
  }

  readonly report = (event: Omit<SpeakerEvent, 'at'>): void => {
    // The moves of one plan are one failover, however long it takes to report them.
    const dated = { at: this.#moves[0]?.at ?? this.#now(), ...event }
    if (event.type === 'ownerChanged') this.#moves.push(dated)
    else this.#remember(dated)
    this.failoverLog.countMove(event)
    this.failoverMetrics.countMove(event)
    this.#events.emit('speaker:event', dated)
  }

  #now(): string {
    const now = this.#options.clock.date()
    if (now.getTime() !== this.#time.ms) this.#time = { ms: now.getTime(), text: now.toISOString() }
    return this.#time.text
  }

  /** Call after the moves of a plan. A large failover becomes one entry, so that it does not erase the history. */
  flush(): void {
    const moves = this.#moves
    this.#moves = []
    for (const event of mergeMoves(moves, maxSingleMoves)) this.#remember(event)
  }

  #remember(event: SpeakerEvent): void {
    this.history.add(event)
    this.#events.emit('history:added', event)
  }
}
