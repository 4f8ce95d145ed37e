import {
  claimAt,
  decodeChangedTaskClaims,
  entryOffsets,
  hasSameKeys,
  type TaskClaim,
  type TaskClaims,
} from './task-claims.ts'

/**
 * An immutable map of claims that stays in wire format, and decodes a claim on access. An election changes a few
 * claims and keeps all keys, and members usually offer the same tasks, so tables share the index of their keys.
 */
export class TaskClaimTable implements ReadonlyMap<string, TaskClaim> {
  readonly #bytes: Uint8Array
  readonly #view: DataView
  readonly #offsets: ReadonlyMap<string, number>

  /**
   * @param bytes valid wire format. If a key occurs twice, the later entry counts.
   * @param others tables that may have the same keys in the same order
   */
  constructor(bytes: Uint8Array, others: Iterable<TaskClaimTable> = []) {
    this.#bytes = bytes
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    this.#offsets = this.#sharedOffsets(others) ?? entryOffsets(bytes)
  }

  #sharedOffsets(others: Iterable<TaskClaimTable>): ReadonlyMap<string, number> | undefined {
    for (const other of others) if (hasSameKeys(other.#view, this.#view)) return other.#offsets
    return undefined
  }

  /** Whether `bytes` is the wire format of this table. */
  isEncodedAs(bytes: Uint8Array): boolean {
    return Buffer.compare(this.#bytes, bytes) === 0
  }

  /** The claims of `after` that may differ from `before`. Undefined unless both are tables with the same keys in order. */
  static changesBetween(before: TaskClaims, after: TaskClaims): TaskClaims | undefined {
    if (!(#bytes in before && #bytes in after)) return undefined
    const changed = decodeChangedTaskClaims(before.#bytes, after.#bytes)
    // A later entry may override a changed one.
    return changed && new Map([...changed.keys()].map(key => [key, after.get(key) as TaskClaim]))
  }

  get size(): number {
    return this.#offsets.size
  }

  has(key: string): boolean {
    return this.#offsets.has(key)
  }

  get(key: string): TaskClaim | undefined {
    const offset = this.#offsets.get(key)
    return offset === undefined ? undefined : claimAt(this.#view, offset)
  }

  forEach(visit: (claim: TaskClaim, key: string, claims: TaskClaims) => void): void {
    this.#offsets.forEach((offset, key) => {
      visit(claimAt(this.#view, offset), key, this)
    })
  }

  keys(): MapIterator<string> {
    return this.#offsets.keys()
  }

  values(): MapIterator<TaskClaim> {
    return Array.from(this.#offsets.values(), offset => claimAt(this.#view, offset)).values()
  }

  entries(): MapIterator<[string, TaskClaim]> {
    return Array.from(this.#offsets, ([key, offset]): [string, TaskClaim] => [
      key,
      claimAt(this.#view, offset),
    ]).values()
  }

  [Symbol.iterator](): MapIterator<[string, TaskClaim]> {
    return this.entries()
  }
}
