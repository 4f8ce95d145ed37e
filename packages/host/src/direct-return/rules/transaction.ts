import { listed } from '../../accept/nftables/nft-table.ts'
import { directTable, type RulesPart } from './syntax.ts'

/** A map element needs about 1 kB. */
const kilobytesPerRule = 8

/** The table and name of a chain, set or map, as nft commands take them. */
export const idOf = (table: string, name: string): string => `${table} ${directTable} ${name}`

/** The elements of a part, by set and key. */
function elementsOf({
  elements,
}: RulesPart): ReadonlyMap<string, ReadonlyMap<string | number, string | undefined>> {
  const sets = new Map<string, Map<string | number, string | undefined>>()
  for (const { table, set, entries } of elements) {
    const known = sets.get(idOf(table, set)) ?? new Map()
    for (const [key, value] of entries) known.set(key, value)
    sets.set(idOf(table, set), known)
  }
  return sets
}

/** The commands of one `nft` run, which the kernel applies atomically. */
export class Transaction {
  /** Commands that create objects, which precede the commands that refer to them. */
  readonly declarations: string[] = []
  readonly commands: string[] = []
  /** Approximates the memory that nft needs, in kB. */
  size = 0

  get isEmpty(): boolean {
    return this.declarations.length + this.commands.length === 0
  }

  addRules(chain: string, rules: readonly string[]): void {
    this.commands.push(...rules.map(rule => `add rule ${chain} ${rule}`))
    this.size += kilobytesPerRule * rules.length
  }

  changeElements(verb: 'add' | 'delete', set: string, elements: readonly (string | number)[]): void {
    if (elements.length === 0) return
    this.commands.push(`${verb} element ${set} ${listed(elements.map(String))}`)
    this.size += elements.length
  }

  /** Returns the input for `nft -f`, and starts the next transaction. */
  take(): string {
    this.size = 0
    return [...this.declarations.splice(0), ...this.commands.splice(0), ''].join('\n')
  }
}

/** Adds the commands that turn the elements of one part into those of another. */
export function changeElements(transaction: Transaction, before: RulesPart, now: RulesPart): void {
  if (before.elements === now.elements) return
  const [old, wanted] = [elementsOf(before), elementsOf(now)]
  type Entries = ReadonlyMap<string | number, string | undefined> | undefined
  const missingFrom = (other: Entries, entries: Entries): readonly (readonly [string | number, unknown])[] =>
    [...(entries ?? [])].filter(([key, value]) => !other?.has(key) || other.get(key) !== value)
  for (const set of new Set([...old.keys(), ...wanted.keys()])) {
    const removed = missingFrom(wanted.get(set), old.get(set)).map(([key]) => key)
    const added = missingFrom(old.get(set), wanted.get(set))
    transaction.changeElements('delete', set, removed)
    transaction.changeElements(
      'add',
      set,
      added.map(([key, value]) => (value === undefined ? key : `${key} : ${value}`)),
    )
  }
}
