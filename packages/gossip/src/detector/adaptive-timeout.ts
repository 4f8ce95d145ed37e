/** The timeout is `factor` times the longest silence of the last `lifetimeMs`. */
const factor = 1.5
const lifetimeMs = 60_000

/** Upper bound of the timeout, as a multiple of the base timeout. */
const maxFactor = 4

interface RecentSilence {
  /** The longest silence, in milliseconds. */
  readonly silenceMs: number
  readonly until: number
}

/**
 * Per-member suspicion timeout. The timeout grows for a member that recently recovered from a silence of
 * nearly the base timeout. Such a member has an overloaded host or a lossy path, and would otherwise flap
 * between dead and alive. Times are in milliseconds.
 */
export class AdaptiveTimeout {
  readonly #minMs: number
  readonly #recent = new Map<string, RecentSilence>()

  /** @param minMs the base timeout */
  constructor(minMs: number) {
    this.#minMs = minMs
  }

  /** @param pingMs the time that a ping needs to end the silence */
  of(member: string, now: number, pingMs = 0): number {
    const recent = this.#recent.get(member)
    const silenceMs = recent && now < recent.until ? recent.silenceMs : 0
    return Math.min(maxFactor * this.#minMs, Math.max(this.#minMs, factor * silenceMs, pingMs))
  }

  /** Records a silence that the member recovered from. A silence above the maximum timeout was a real outage and is ignored. */
  silenceEnded(member: string, silenceMs: number, now: number): void {
    if (factor * silenceMs <= this.#minMs || silenceMs > maxFactor * this.#minMs) return
    const recent = this.#recent.get(member)
    if (recent && now < recent.until && recent.silenceMs > silenceMs) return
    this.#recent.set(member, { silenceMs, until: now + lifetimeMs })
  }

  forget(member: string): void {
    this.#recent.delete(member)
  }
}
