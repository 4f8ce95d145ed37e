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

/** A queue of announcements by due time. Has no clock: times are arguments. */
export class Schedule<Item> {
  readonly #rounds: Rounds
  /** In trigger order; an item moves to the end after each round. */
  readonly #due = new Map<Item, Due>()

  constructor(rounds: Rounds) {
    this.#rounds = rounds
  }

  /** Starts over with a first round that is due now. */
  trigger(item: Item, now: number): void {
    this.#due.delete(item)
    this.#due.set(item, { at: now, remaining: this.#rounds.rounds })
  }

  /** Starts over after a first round that was sent just now. Returns the next due time. */
  sent(item: Item, now: number, hasRepeats: boolean): number | undefined {
    const { rounds, intervalMs, refreshMs } = this.#rounds
    this.#due.delete(item)
    if (hasRepeats && rounds > 1) this.#due.set(item, { at: now + intervalMs, remaining: rounds - 1 })
    else if (refreshMs > 0) this.#due.set(item, { at: now + refreshMs, remaining: 1 })
    return this.#due.get(item)?.at
  }

  cancel(item: Item): void {
    this.#due.delete(item)
  }

  /** Takes up to `limit` due items and schedules the next round of each. */
  takeDue(now: number, limit: number): Item[] {
    const taken: Item[] = []
    for (const [item, { at }] of this.#due) {
      if (taken.length === limit) break
      if (at <= now) taken.push(item)
    }
    const { intervalMs, refreshMs } = this.#rounds
    for (const item of taken) {
      const { at, remaining } = this.#due.get(item) as Due
      this.#due.delete(item)
      // Count from the due time so that delays do not accumulate, but do not catch up on rounds missed during
      // a pause.
      if (remaining > 1)
        this.#due.set(item, { at: Math.max(at, now - intervalMs) + intervalMs, remaining: remaining - 1 })
      else if (refreshMs > 0)
        this.#due.set(item, { at: Math.max(at, now - refreshMs) + refreshMs, remaining: 1 })
    }
    return taken
  }

  /** The next due time; undefined when there is none. */
  next(): number | undefined {
    let first: number | undefined
    for (const { at } of this.#due.values()) if (first === undefined || at < first) first = at
    return first
  }
}
