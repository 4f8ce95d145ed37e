import type { Counter, Gauge, Metrics } from '@carillon/runtime'
import type { AddressFault } from '../fault-message.ts'
import type { SpeakerEvent } from '../speaker-event.ts'

type Reason = NonNullable<SpeakerEvent['failure']> | 'handover'

const reasons: readonly Reason[] = ['nodeDown', 'healthCheck', 'network', 'handover']

/** Metrics of failovers to this node, and of split brain. */
export class FailoverMetrics {
  readonly #node: string
  readonly #failovers: Counter
  readonly #splitBrain: Gauge
  /** The failovers counted in the current plan, by reason and previous owner. */
  readonly #counted = new Set<string>()

  constructor(metrics: Metrics, node: string) {
    this.#node = node
    this.#failovers = metrics.counter(
      'carillon_failovers_total',
      'Times that this node took over addresses from another node',
      ['reason'],
    )
    // `increase()` misses the first increment of a series that does not start at 0.
    for (const reason of reasons) this.#failovers.inc({ reason }, 0)
    this.#splitBrain = metrics.gauge(
      'carillon_split_brain_addresses',
      'Addresses for which two nodes answer, as detected by this node',
    )
    this.#splitBrain.set(0)
  }

  /** Counts one failover for all addresses that a plan moves here from one node for one reason. */
  countMove({ type, from, to, failure }: Omit<SpeakerEvent, 'at'>): void {
    if (type !== 'ownerChanged' || from === undefined || to !== this.#node) return
    const reason: Reason = failure ?? 'handover'
    const key = `${reason} ${from}`
    if (!this.#counted.has(key)) this.#failovers.inc({ reason })
    this.#counted.add(key)
  }

  /** Call after each plan. */
  endPlan(): void {
    this.#counted.clear()
  }

  /** A conflict with a known node is a split brain, unless the owner has deferred to that node. */
  setFaults(faults: readonly AddressFault[]): void {
    const contested = faults.filter(
      ({ on, leftTo, foundBy }) => on !== undefined && leftTo === undefined && foundBy === this.#node,
    )
    this.#splitBrain.set(contested.length)
  }
}
