import { hash } from 'node:crypto'

/** The hash of the items of an election config. It is a sum, so their order does not matter, and items can be replaced one by one. */
export class ItemSum {
  /** Two halves of 32 bits, each of which wraps around. */
  #high = 0
  #low = 0

  /** The first 64 bits of the SHA-256 of an item, as 16 hexadecimal digits. */
  static hashOf(text: string): string {
    return hash('sha256', text).slice(0, 16)
  }

  /** @param digest the hash of an item, or the `digest` of another sum */
  add(digest: string, sign: 1 | -1 = 1): void {
    this.#high = (this.#high + sign * Number.parseInt(digest.slice(0, 8), 16)) >>> 0
    this.#low = (this.#low + sign * Number.parseInt(digest.slice(8), 16)) >>> 0
  }

  /** Either text is undefined if the item is only added, or only removed. */
  replace(before: string | undefined, after: string | undefined): void {
    if (before === after) return
    if (before !== undefined) this.add(ItemSum.hashOf(before), -1)
    if (after !== undefined) this.add(ItemSum.hashOf(after))
  }

  /** 16 hexadecimal digits. */
  get digest(): string {
    return [this.#high, this.#low].map(half => half.toString(16).padStart(8, '0')).join('')
  }
}

/** Returns the hash of an election config with these items. */
export function digestOfItems(items: readonly string[]): string {
  const sum = new ItemSum()
  for (const text of items) sum.add(ItemSum.hashOf(text))
  return sum.digest
}
