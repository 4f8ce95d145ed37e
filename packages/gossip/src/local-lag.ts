import type { Clock } from '@carillon/runtime'

/** A timer that fires less than this late is on time. */
const toleranceMs = 10
/** Lateness counts once it has occurred this often. A single pause is no overload. */
const occurrences = 3
/** How long a late timer counts. A long delay counts longer, because few of them fit into this time. */
const lifetimeMs = (lateMs: number): number => 3000 + 3 * Math.min(lateMs, 3000)
/** The product of lag and members at which the protocol runs at half its speed: 10 ms with 100 members. */
const halfSpeed = 1000
const maxSlowdown = 16

/**
 * Measures by how much this node's timers are repeatedly late, and slows the protocol down accordingly.
 *
 * A node that lacks CPU time misses responses, and its peers are often late for the same reason. Fixed timeouts
 * would then cause retries, suspicions and refutations, whose cost sustains the overload. Lifeguard's local
 * health multiplier has the same purpose, but it reacts only to failed probes, and slows only the probes. The
 * slowdown also grows with the cluster, because the number of messages that a change causes does.
 *
 * The timers of a real-time thread stay punctual while it takes the CPU from all other threads, including the main
 * thread and V8's compiler. The time that the main thread waits for a CPU therefore counts as lag too.
 */
export class LocalLag {
  /** The given clock, with each timer measured. */
  readonly clock: Clock
  #samples: readonly { readonly lateMs: number; readonly until: number }[] = []
  #recordedAt = Number.NEGATIVE_INFINITY
  readonly #members: () => number
  readonly #runQueueDelayMs: () => number

  /**
   * @param members returns the size of the cluster
   * @param runQueueDelayMs see `MemberOptions`
   */
  constructor(clock: Clock, members: () => number, runQueueDelayMs: () => number = () => 0) {
    this.#members = members
    this.#runQueueDelayMs = runQueueDelayMs
    this.clock = {
      now: () => clock.now(),
      date: () => clock.date(),
      after: (ms, run) => {
        const dueAt = clock.now() + Math.max(0, ms)
        return clock.after(ms, () => {
          this.record(clock.now() - dueAt)
          run()
        })
      },
    }
  }

  /** Records a wake-up that is `lateMs` late. All timers that one delay has held up count once. */
  record(lateMs: number): void {
    if (lateMs < toleranceMs) return
    const now = this.clock.now()
    if (now - lateMs < this.#recordedAt) return
    this.#recordedAt = now
    this.#samples = [...this.#current(), { lateMs, until: now + lifetimeMs(lateMs) }].sort(
      (a, b) => b.lateMs - a.lateMs,
    )
  }

  /** The lag in milliseconds. It is 0 on a node that is not overloaded. */
  get ms(): number {
    return Math.max(this.#timerLagMs, this.#runQueueDelayMs())
  }

  get #timerLagMs(): number {
    if (this.#samples.length < occurrences) return 0
    this.#samples = this.#current()
    return this.#samples[occurrences - 1]?.lateMs ?? 0
  }

  /** Extends an interval or timeout in proportion to the lag. */
  stretch(ms: number): number {
    const lagMs = this.ms
    return lagMs === 0 ? ms : ms * Math.min(maxSlowdown, 1 + (lagMs * this.#members()) / halfSpeed)
  }

  /**
   * Returns a clock whose timers are stretched. A timer is extended once if the lag has grown since its start, or if it is late: the
   * response that it waits for may be in the socket's queue.
   */
  stretched(clock: Clock): Clock {
    return {
      now: () => clock.now(),
      date: () => clock.date(),
      after: (ms, run) => {
        const startedAt = clock.now()
        const firstMs = this.stretch(ms)
        let cancel = clock.after(firstMs, () => {
          const elapsedMs = clock.now() - startedAt
          const leftMs = Math.max(this.stretch(ms) - elapsedMs, Math.min(elapsedMs - firstMs, toleranceMs))
          if (leftMs < toleranceMs) run()
          else cancel = clock.after(leftMs, run)
        })
        return () => cancel()
      },
    }
  }

  #current(): readonly { readonly lateMs: number; readonly until: number }[] {
    const now = this.clock.now()
    return this.#samples.filter(({ until }) => now < until)
  }
}
