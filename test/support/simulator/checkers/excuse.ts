import type { Case, VipState } from './exceptions/case.ts'

interface Period {
  readonly from: number
  /** Infinity while the case still applies. */
  until: number
}

/** Records when one case has applied to one VIP, and decides which violations that explains. */
export class Excuse {
  readonly case: Case
  readonly #reactionMs: number
  readonly #periods: Period[] = []
  #current: Period | undefined

  /** @param reactionMs how long the nodes may take to react to a change */
  constructor(each: Case, reactionMs: number) {
    this.case = each
    this.#reactionMs = reactionMs
  }

  observe(vip: VipState, now: number): void {
    const applies = this.case.applies(vip)
    if (applies && !this.#current) {
      this.#current = { from: now, until: Number.POSITIVE_INFINITY }
      this.#periods.push(this.#current)
    } else if (!applies && this.#current) {
      this.#current.until = now
      this.#current = undefined
    }
  }

  /** Whether the case explains a violation that has lasted `since` then, and was caused at `causedAt`. */
  covers(invariant: string, since: number, causedAt: number): boolean {
    const { during, atEnd, after } = this.case
    const beganIn = (from: number, until: number): boolean =>
      since >= from && causedAt < until + this.#reactionMs
    // The nodes may still have been reacting to an earlier fault when the case began.
    if (after?.includes(invariant))
      return this.#periods.some(({ from, until }) => beganIn(from - this.#reactionMs, until))
    if (atEnd?.includes(invariant)) return this.#periods.some(({ until }) => beganIn(until, until))
    return this.#current !== undefined && during?.includes(invariant) === true
  }

  /** Whether the case would explain some violation that begins now. */
  coversAny(now: number): boolean {
    const { during = [], atEnd = [], after = [] } = this.case
    return [...during, ...atEnd, ...after].some(invariant => this.covers(invariant, now, now))
  }
}
