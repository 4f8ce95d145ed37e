/** Gratuitous announcements: `rounds` of them, `intervalMs` apart; then one every `refreshMs`, unless it is 0. */
export interface Rounds {
  readonly rounds: number
  readonly intervalMs: number
  readonly refreshMs: number
}

interface Due {
  readonly at: number
  readonly remaining: number
}

/**
 * A rate limiter in a switch drops the end of each burst, so repeats are spread: at most this many per interval, which is just under 50
 * frames a second by default.
 */
const repeatsPerInterval = 18
/** With more addresses, the pace rises so that a round takes this many intervals. */
const intervalsPerRound = 7

/** A queue of announcements by due time. Has no clock: times are arguments. */
export class Schedule<Item> {
  readonly #rounds: Rounds
  /** An item is in at most one of these queues, each of which is in the order of its due times. */
  readonly #first = new Map<Item, Due>()
  readonly #repeats = new Map<Item, Due>()
  readonly #refreshes = new Map<Item, Due>()
  readonly #queues = [this.#first, this.#repeats, this.#refreshes]
  #nextRepeatAt = Number.NEGATIVE_INFINITY
  /** The greatest length of `#repeats` since it was empty. */
  #roundSize = 0

  constructor(rounds: Rounds) {
    this.#rounds = rounds
  }

  /** Starts over with a first round that is due now. */
  trigger(item: Item, now: number): void {
    this.cancel(item)
    this.#first.set(item, { at: now, remaining: this.#rounds.rounds })
  }

  /** Starts over after a first round that was sent just now. */
  sent(item: Item, now: number, hasRepeats: boolean): void {
    this.#scheduleNext(item, { at: now, remaining: hasRepeats ? this.#rounds.rounds : 1 }, now)
  }

  cancel(item: Item): void {
    for (const queue of this.#queues) queue.delete(item)
  }

  /** The number of items that wait for their first round. `takeDue` returns them first. */
  get triggered(): number {
    return this.#first.size
  }

  /** Takes up to `limit` due items and schedules the next round of each. */
  takeDue(now: number, limit: number): Item[] {
    const { intervalMs } = this.#rounds
    const taken = new Map<Item, Due>()
    this.#roundSize = this.#repeats.size && Math.max(this.#roundSize, this.#repeats.size)
    const gapMs = intervalMs / Math.max(repeatsPerInterval, this.#roundSize / intervalsPerRound)
    for (const queue of this.#queues)
      for (const [item, due] of queue) {
        const at = this.#timeOf(queue, due)
        if (at > now || taken.size === limit) break
        taken.set(item, due)
        if (queue === this.#repeats)
          this.#nextRepeatAt = Math.max(at, now - intervalMs / repeatsPerInterval) + gapMs
      }
    for (const [item, due] of taken) this.#scheduleNext(item, due, now)
    return [...taken.keys()]
  }

  /** The next due time; undefined when there is none. */
  next(): number | undefined {
    const times = this.#queues.flatMap(queue => {
      const [due] = queue.values()
      return due ? this.#timeOf(queue, due) : []
    })
    return times.length > 0 ? Math.min(...times) : undefined
  }

  #timeOf(queue: ReadonlyMap<Item, Due>, { at }: Due): number {
    return queue === this.#repeats ? Math.max(at, this.#nextRepeatAt) : at
  }

  #scheduleNext(item: Item, { at, remaining }: Due, now: number): void {
    const { intervalMs, refreshMs } = this.#rounds
    this.cancel(item)
    // Delays do not accumulate, but rounds that were missed during a pause are skipped.
    if (remaining > 1)
      this.#repeats.set(item, { at: Math.max(at + intervalMs, now), remaining: remaining - 1 })
    // Refreshes stay as spread as the last round was.
    else if (refreshMs > 0) this.#refreshes.set(item, { at: now + refreshMs, remaining: 1 })
  }
}
