import { seededRandom } from '@carillon/core/testing'

/** Random choices that a seed determines. */
export class Dice {
  readonly fraction: () => number

  constructor(seed: number) {
    this.fraction = seededRandom(seed)
  }

  chance(probability: number): boolean {
    return this.fraction() < probability
  }

  /** An integer from 0 to `limit - 1`. */
  below(limit: number): number {
    return Math.floor(this.fraction() * limit)
  }

  /** The list must not be empty. */
  pick<Item>(items: readonly Item[]): Item {
    return items[this.below(items.length)] as Item
  }
}
