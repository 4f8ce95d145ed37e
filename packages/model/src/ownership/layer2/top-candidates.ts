import { type CandidateSet, candidatesWithout } from './candidate-set.ts'

/** The candidates with the highest score. Only these nodes can own the address. */
export class TopCandidates {
  readonly #candidates: CandidateSet
  readonly #without = new Map<string, TopCandidates>()

  constructor(candidates: CandidateSet) {
    this.#candidates = candidates
  }

  get best(): readonly string[] {
    return this.#candidates.top
  }

  get score(): number {
    return this.#candidates.topScore
  }

  /** The top candidates if `node` failed. */
  without(node: string): TopCandidates {
    if (!this.has(node)) return this
    let remaining = this.#without.get(node)
    if (!remaining) {
      remaining = new TopCandidates(candidatesWithout(this.#candidates, node))
      this.#without.set(node, remaining)
    }
    return remaining
  }

  bestWithout(node: string): readonly string[] {
    return this.without(node).best
  }

  /** Whether `node` is a top candidate, optionally assuming that the node `without` failed. */
  has(node: string, without?: string): boolean {
    const { scores, top, topScore } = this.#candidates
    if (node === without) return false
    if (without !== undefined && top.length === 1 && top[0] === without)
      return this.bestWithout(without).includes(node)
    return scores.get(node) === topScore
  }
}
