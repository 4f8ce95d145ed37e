import { seededRandom } from '@carillon/core/testing'

/** Random choices that a seed determines. */
export class Dice {
  readonly #random: () => number

  constructor(seed: number) {
    this.#random = seededRandom(Math.imul(seed, 0x9e3779b1))
  }

  chance(probability: number): boolean {
    return this.#random() < probability
  }

  between(min: number, max: number): number {
    return Math.round(min + this.#random() * (max - min))
  }

  pick<const Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#random() * items.length)] as Item
  }

  /** Each of these fields, with this probability. */
  some<Fields extends object>(probability: number, fields: Fields): Partial<Fields> {
    return Object.fromEntries(
      Object.entries(fields).filter(() => this.chance(probability)),
    ) as Partial<Fields>
  }
}
