import type { SpeakerOptions } from '../options.ts'
import { FailoverLog } from './failover-log.ts'
import { FailoverMetrics } from './failover-metrics.ts'
import { History, type SpeakerEvent } from './history.ts'

/** Takes the events of all parts of a speaker, for its history, its failover log, its metrics and its listeners. */
export class Journal {
  readonly history: History = new History()
  readonly failoverLog: FailoverLog
  readonly failoverMetrics: FailoverMetrics
  readonly #options: SpeakerOptions
  readonly #emit: (event: SpeakerEvent) => void
  /** A failover has an event for each address, most of them within the same millisecond. */
  #time = { ms: Number.NaN, text: '' }

  constructor(options: SpeakerOptions, startedAt: Date, emit: (event: SpeakerEvent) => void) {
    const { node, clock, log, metrics } = options
    this.#options = options
    this.#emit = emit
    this.failoverLog = new FailoverLog(clock, log, `${node} ${startedAt.getTime()}`)
    this.failoverMetrics = new FailoverMetrics(metrics, node)
  }

  readonly report = (event: Omit<SpeakerEvent, 'at'>): void => {
    const now = this.#options.clock.date()
    if (now.getTime() !== this.#time.ms) this.#time = { ms: now.getTime(), text: now.toISOString() }
    const dated = { at: this.#time.text, ...event }
    this.history.add(dated)
    this.failoverLog.countMove(event)
    this.failoverMetrics.countMove(event)
    this.#emit(dated)
  }
}
