import { backOffMs as exponentialBackOff, TimerQueue } from '@carillon/runtime/unstable'

/** Result of an attempt. */
export type Outcome =
  | { readonly type: 'done' }
  /** Retry this key; other keys are not affected. */
  | { readonly type: 'retry' }
  /** No key can be written; try again after `ms`, at the earliest, and back off for at most `maxMs`. */
  | { readonly type: 'unavailable'; readonly ms?: number; readonly maxMs?: number }

/** Settings of a work queue. Times in milliseconds. */
export interface WorkQueueConfig {
  /** Concurrent attempts. */
  readonly concurrency: number
  /** Minimum time from the start of an attempt for a key to the attempt for its next desired state. */
  readonly intervalMs: number
  /** Initial and maximum back-off after a failure; the back-off doubles each time. */
  readonly backOffMs: number
  readonly maxBackOffMs: number
  /** 0 <= x < 1 */
  readonly random: () => number
}

interface Entry<State> {
  desired: State
  running: boolean
  /** Dropped while running. The entry is kept until the attempt ends, so that the key never runs twice at once. */
  dropped: boolean
  attempts: number
  dueAt: number
  cancelTimer: (() => void) | undefined
}

/**
 * A keyed queue of desired states (client-go: workqueue). A newer state replaces an unwritten older state, a
 * key has at most one attempt running, and failures are retried with back-off. During an outage, only one
 * attempt runs at a time.
 *
 * The queue has no timers and does no I/O: its owner calls `next` to start an attempt and `done` to report
 * the result.
 */
export class WorkQueue<State> {
  readonly #config: WorkQueueConfig
  readonly #entries = new Map<string, Entry<State>>()
  readonly #ready = new Map<string, Entry<State>>()
  readonly #delayed = new TimerQueue()
  /** Start of the last attempt by key, for as long as `intervalMs` matters. */
  readonly #startedAt = new Map<string, number>()
  #running = 0
  #dropped = 0
  #failedAttempts = 0
  #backOffUntil = Number.NEGATIVE_INFINITY

  constructor(config: WorkQueueConfig) {
    this.#config = config
  }

  /** Keys that are queued or running. */
  get size(): number {
    return this.#entries.size - this.#dropped
  }

  /** Whether the last attempt reported an outage. */
  get backingOff(): boolean {
    return this.#failedAttempts > 0
  }

  /** The desired state that is queued or being written for a key, unless it was dropped. */
  desired(key: string): State | undefined {
    const entry = this.#entries.get(key)
    return entry?.dropped ? undefined : entry?.desired
  }

  add(key: string, desired: State, now: number): void {
    const known = this.#entries.get(key)
    if (known) {
      known.desired = desired
      if (known.dropped) this.#dropped--
      known.dropped = false
      return
    }
    const startedAt = this.#startedAt.get(key)
    const dueAt = startedAt === undefined ? now : startedAt + this.#config.intervalMs
    const entry: Entry<State> = {
      desired,
      running: false,
      dropped: false,
      attempts: 0,
      dueAt,
      cancelTimer: undefined,
    }
    this.#entries.set(key, entry)
    this.#schedule(key, entry, now)
  }

  /** Drops the desired state of a key. A running attempt is not cancelled. */
  drop(key: string): void {
    const entry = this.#entries.get(key)
    if (!entry || entry.dropped) return
    if (entry.running) {
      entry.dropped = true
      this.#dropped++
      return
    }
    this.#unschedule(key, entry)
    this.#entries.delete(key)
  }

  clear(): void {
    for (const key of [...this.#entries.keys()]) this.drop(key)
  }

  /** The next attempt to start, if any is due. It counts as running until `done` is called. */
  next(now: number): { readonly key: string; readonly desired: State } | undefined {
    if (now < this.#backOffUntil) return undefined
    if (this.#running >= (this.backingOff ? 1 : this.#config.concurrency)) return undefined
    for (let due = this.#delayed.take(now); due; due = this.#delayed.take(now)) due.run()
    const [first] = this.#ready
    if (!first) return undefined
    const [key, entry] = first
    this.#ready.delete(key)
    this.#running++
    entry.running = true
    if (this.#config.intervalMs > 0) {
      this.#startedAt.delete(key)
      this.#startedAt.set(key, now)
    }
    return { key, desired: entry.desired }
  }

  /** When to call `next` again; undefined: after the next `add` or `done`. */
  wakeAt(): number | undefined {
    if (this.#running >= (this.backingOff ? 1 : this.#config.concurrency)) return undefined
    const due = this.#ready.size > 0 ? Number.NEGATIVE_INFINITY : this.#delayed.next
    return due === undefined ? undefined : Math.max(due, this.#backOffUntil)
  }

  /** Reports the end of an attempt. */
  done(key: string, desired: State, outcome: Outcome, now: number): void {
    this.#running--
    if (outcome.type === 'unavailable') this.#backOff(now, outcome)
    else this.#failedAttempts = 0
    this.#pruneStartTimes(now)
    const entry = this.#entries.get(key)
    if (!entry) return
    entry.running = false
    if (entry.dropped) this.#dropped--
    if (entry.dropped || (outcome.type === 'done' && entry.desired === desired)) {
      this.#entries.delete(key)
      return
    }
    if (outcome.type === 'done') {
      entry.attempts = 0
      entry.dueAt = (this.#startedAt.get(key) ?? now) + this.#config.intervalMs
    } else if (outcome.type === 'retry') {
      entry.attempts++
      entry.dueAt = now + this.#backOffMs(entry.attempts)
    }
    this.#schedule(key, entry, now)
  }

  #backOff(now: number, { ms, maxMs }: Extract<Outcome, { type: 'unavailable' }>): void {
    // Concurrent attempts that fail in the same outage increase the back-off only once.
    if (!this.backingOff || this.#running === 0) this.#failedAttempts++
    const pause = this.#backOffMs(this.#failedAttempts, maxMs)
    this.#backOffUntil = now + Math.max(pause, (ms ?? 0) * (1 + this.#config.random() / 4))
  }

  #backOffMs(attempts: number, maxMs = this.#config.maxBackOffMs): number {
    const { backOffMs, random } = this.#config
    return exponentialBackOff({ firstMs: backOffMs, maxMs, random }, attempts)
  }

  #schedule(key: string, entry: Entry<State>, now: number): void {
    if (entry.dueAt <= now) this.#ready.set(key, entry)
    else {
      entry.cancelTimer = this.#delayed.plan(entry.dueAt, () => {
        entry.cancelTimer = undefined
        this.#ready.set(key, entry)
      })
    }
  }

  #unschedule(key: string, entry: Entry<State>): void {
    entry.cancelTimer?.()
    entry.cancelTimer = undefined
    if (this.#ready.get(key) === entry) this.#ready.delete(key)
  }

  /** Drops start times that no longer delay anything; the oldest come first. */
  #pruneStartTimes(now: number): void {
    for (const [key, startedAt] of this.#startedAt) {
      if (now - startedAt < this.#config.intervalMs) break
      this.#startedAt.delete(key)
    }
  }
}
