import type { Advertisement } from '@carillon/model'
import { diffLists } from '@carillon/runtime/unstable'
import type { SerializedAddresses, SerializedChange } from './procedures.ts'

/** An advertisement. For a standby address, `after` names the current owner. */
export interface Item {
  readonly advertisement: Advertisement
  readonly after?: string
}

/** A list of advertisements that is replicated to the worker thread by sending deltas. Items are compared by identity. */
export class ReplicatedSet<Entry> {
  readonly #itemOf: (entry: Entry) => Item
  #list: readonly Entry[] = []
  /** The first entry of each address. */
  readonly #entries = new Map<string, Entry>()

  constructor(itemOf: (entry: Entry) => Item) {
    this.#itemOf = itemOf
  }

  has(address: string): boolean {
    return this.#entries.has(address)
  }

  /** The distinct addresses, in the caller's order. */
  get addresses(): readonly string[] {
    const all = this.#list.map(this.#addressOf)
    return all.length === this.#entries.size ? all : [...new Set(all)]
  }

  readonly #addressOf = (entry: Entry): string => this.#itemOf(entry).advertisement.address

  /** Replaces the list. Returns the delta for the worker and the new addresses, or undefined if nothing changed. */
  update(
    list: readonly Entry[],
  ): { readonly change: SerializedChange; readonly added: readonly string[] } | undefined {
    const before = this.#list
    // The caller may change its list later.
    this.#list = [...list]
    const { removed, added } = diffLists(before, list)
    // If an address is listed twice, an unchanged entry may become its first.
    const hadDuplicates = before.length !== this.#entries.size
    const gone = new Set((hadDuplicates ? before : removed).map(this.#addressOf))
    const set: Entry[] = []
    const newAddresses: string[] = []
    for (const entry of hadDuplicates ? list : added) {
      const address = this.#addressOf(entry)
      const isKnown = this.#entries.has(address)
      const replaces = gone.delete(address)
      if (isKnown && !replaces) continue
      if (!isKnown) newAddresses.push(address)
      this.#entries.set(address, entry)
      set.push(entry)
    }
    for (const address of gone) this.#entries.delete(address)
    if (set.length + gone.size === 0) return undefined
    return { change: { set: this.#serialize(set), removed: [...gone].join(' ') }, added: newAddresses }
  }

  /** Returns the whole set as a delta, for a newly started worker. */
  all(): SerializedChange | undefined {
    return this.#entries.size === 0
      ? undefined
      : { set: this.#serialize(this.#entries.values()), removed: '' }
  }

  #serialize(entries: Iterable<Entry>): SerializedChange['set'] {
    const groups = new Map<string, { sample: Item; addresses: string[] }>()
    for (const entry of entries) {
      const item = this.#itemOf(entry)
      const { address, options } = item.advertisement
      const key =
        options.interfaces === 'all' ? `all ${item.after}` : JSON.stringify([options.interfaces, item.after])
      const group = groups.get(key)
      if (group) group.addresses.push(address)
      else groups.set(key, { sample: item, addresses: [address] })
    }
    return Array.from(groups.values(), serialize)
  }
}

function serialize({
  sample: { advertisement, after },
  addresses,
}: {
  readonly sample: Item
  readonly addresses: readonly string[]
}): SerializedAddresses {
  const { interfaces } = advertisement.options
  return { interfaces, ...(after !== undefined && { after }), addresses: addresses.join(' ') }
}
