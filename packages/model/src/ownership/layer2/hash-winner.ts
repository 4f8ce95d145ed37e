import type { Winner } from '@carillon/runtime'
import { better, digestOf, headOf } from '@carillon/runtime/unstable'
import { smallestDigestNode } from './election-group.ts'

/**
 * The winner among candidates with the same score. Its name costs a hash for each candidate, so it is
 * computed only when it is read. The functions below avoid reading it.
 */
export class HashWinner implements Winner {
  /** Never empty. */
  readonly tied: readonly string[]
  readonly score: number
  /** See `Election.address`. */
  readonly key: string
  #node: string | undefined

  constructor(tied: readonly string[], score: number, key: string) {
    this.tied = tied
    this.score = score
    this.key = key
  }

  get node(): string {
    this.#node ??= smallestDigestNode(this.key, this.tied) as string
    return this.#node
  }

  get head(): number {
    return headOf(digestOf(this.node, this.key))
  }
}

/** Like `better`, but postpones the hashes. */
export function lazyBetter(a: Winner | undefined, b: Winner | undefined): Winner | undefined {
  const isTie = a instanceof HashWinner && b instanceof HashWinner && a.score === b.score && a.key === b.key
  return isTie ? new HashWinner(a.tied.concat(b.tied), a.score, a.key) : better(a, b)
}

/** Whether `winner.node` is `node`. Most nodes lose, which shows after a few hashes. */
export function isWinner(node: string, winner: Winner): boolean {
  if (!(winner instanceof HashWinner) || winner.tied.length === 1) return winner.node === node

  const { tied, key } = winner
  if (!tied.includes(node)) return false
  const digest = digestOf(node, key)
  return !tied.some(other => other !== node && digestOf(other, key) < digest)
}

/** The winner or another node with its score. Costs no hash. */
export const anyTiedWith = (winner: Winner): string =>
  winner instanceof HashWinner ? (winner.tied[0] as string) : winner.node
