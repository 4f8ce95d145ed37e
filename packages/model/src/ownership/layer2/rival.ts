import type { Winner } from '@carillon/runtime'
import { better } from '@carillon/runtime/unstable'
import { lazyBetter } from './hash-winner.ts'

/** The winner of an address among the nodes with a divergent election config. */
export class Rival implements Winner {
  readonly node: string
  readonly score: number
  readonly #winner: Winner
  readonly #without: (failed: string) => Winner | undefined

  constructor(winner: Winner, without: (failed: string) => Winner | undefined) {
    this.node = winner.node
    this.score = winner.score
    this.#winner = winner
    this.#without = without
  }

  get head(): number {
    return this.#winner.head
  }

  /** The winner among the same nodes after a failure. With `spread`, any node's failure can change it. */
  without(failed: string): Winner | undefined {
    return this.#without(failed)
  }
}

/** See `Rival.without`. A program may pass plain winners to a planner, and those have no runner-up. */
export function rivalWithout(rival: Winner | undefined, failed: string): Winner | undefined {
  if (rival instanceof Rival) return rival.without(failed)
  return rival?.node === failed ? undefined : rival
}

function merge(a: Winner, b: Winner): Rival {
  return new Rival(better(a, b), failed => lazyBetter(rivalWithout(a, failed), rivalWithout(b, failed)))
}

/** Merges the winners of several groups of nodes into one rival for each address. */
export function bestRivals(groups: readonly ReadonlyMap<string, Winner>[]): ReadonlyMap<string, Winner> {
  const rivals = new Map<string, Winner>()
  for (const winners of groups)
    for (const [address, winner] of winners) {
      const known = rivals.get(address)
      rivals.set(address, known ? merge(known, winner) : winner)
    }
  return rivals
}
