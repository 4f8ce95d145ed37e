import { changedKeys, differingElements } from '@carillon/runtime/unstable'
import { nameOf, serviceNameOf, shortNameOf } from './address-resources.ts'
import type { Entry } from './entry-reader.ts'
import type { StandIns } from './pending-entries.ts'

/** An address of an active entry. */
export interface ListedAddress {
  readonly address: string
  /** See `addressNames`. */
  readonly name: string
  /** See `VipSpec.id`. */
  readonly id: string
  readonly entry: Entry
  /** Whether peers get a hash of the entry, by which a newer list outdates it. */
  readonly isHashed: boolean
}

/** One version of an address list. Immutable. */
export interface ListVersion {
  /** By key. */
  readonly entries: ReadonlyMap<string, Entry>
  readonly revision?: string | undefined
  /** The keys whose entry depends on earlier lists, so that a node that has just started cannot outdate it. */
  readonly pinned?: ReadonlySet<string>
  /** These replace the entries of their keys. */
  readonly standIns?: StandIns
}

const noKeys: ReadonlySet<string> = new Set()

const entryIn = ({ entries, standIns }: ListVersion, key: string): Entry | undefined =>
  standIns?.has(key) ? standIns.get(key) : entries.get(key)

/** The short name of an IPv6 address such as 1:2::3:4 is that of an IPv4 address. */
const ipv4Name = /^(\d{1,3}-){3}\d{1,3}$/

/** Gives each address of a list its name, and collects the changes for the compiler. */
export class ListedAddresses {
  readonly #byAddress = new Map<string, ListedAddress>()
  /** The IPv6 addresses by short name. Several may have the same. */
  readonly #byShortName = new Map<string, readonly string[]>()
  #version: ListVersion = { entries: new Map() }
  /** By id. Undefined: removed. */
  #changes = new Map<string, ListedAddress | undefined>()

  get size(): number {
    return this.#byAddress.size
  }

  get(address: string): ListedAddress | undefined {
    return this.#byAddress.get(address)
  }

  /** Returns whether an address has changed. */
  update(version: ListVersion): boolean {
    const { revision, pinned = noKeys } = version
    const keys = this.#changedKeys(version)
    const changes = new Map<string, Pick<ListedAddress, 'entry' | 'isHashed'> | undefined>()
    for (const key of keys)
      for (const address of entryIn(this.#version, key)?.addresses ?? [])
        if (this.#byAddress.get(address)?.entry.key === key) changes.set(address, undefined)
    for (const key of keys) {
      const entry = entryIn(version, key)
      const isHashed = revision !== undefined && !pinned.has(key)
      for (const address of entry?.addresses ?? []) changes.set(address, { entry: entry as Entry, isHashed })
    }
    this.#version = version
    // Its name changes if it is the only address with its short name, or was.
    for (const [address, after] of [...changes])
      for (const other of this.#index(address, after !== undefined))
        if (!changes.has(other)) changes.set(other, this.#byAddress.get(other))
    return this.#apply(changes)
  }

  #changedKeys({ entries, revision, pinned = noKeys, standIns }: ListVersion): ReadonlySet<string> {
    const before = this.#version
    const areAllRehashed = (before.revision === undefined) !== (revision === undefined)
    return new Set([
      ...changedKeys(before.entries, entries),
      ...differingElements(before.pinned ?? noKeys, pinned),
      ...(before.standIns?.keys() ?? []),
      ...(standIns?.keys() ?? []),
      ...(areAllRehashed ? entries.keys() : []),
    ])
  }

  /** Returns the other addresses with the same short name. */
  #index(address: string, isListed: boolean): readonly string[] {
    if (!address.includes(':')) return []
    const name = shortNameOf(address)
    const others = (this.#byShortName.get(name) ?? []).filter(other => other !== address)
    const all = isListed ? [...others, address] : others
    if (all.length > 0) this.#byShortName.set(name, all)
    else this.#byShortName.delete(name)
    return others
  }

  #nameOf(address: string): string {
    if (!address.includes(':')) return nameOf(address, false)
    const short = shortNameOf(address)
    return nameOf(address, this.#byShortName.get(short)?.length !== 1 || ipv4Name.test(short))
  }

  #apply(changes: ReadonlyMap<string, Pick<ListedAddress, 'entry' | 'isHashed'> | undefined>): boolean {
    const added: ListedAddress[] = []
    let hasChanged = false
    for (const [address, after] of changes) {
      const before = this.#byAddress.get(address)
      const name = after && this.#nameOf(address)
      if (before?.entry === after?.entry && before?.isHashed === after?.isHashed && before?.name === name)
        continue
      hasChanged = true
      if (before) this.#changes.set(before.id, undefined)
      this.#byAddress.delete(address)
      if (after && name !== undefined)
        added.push({
          address,
          name,
          id: `default/${serviceNameOf(name)}`,
          entry: after.entry,
          isHashed: after.isHashed,
        })
    }
    // After the removals, because an address may take the name of another.
    for (const listed of added) {
      this.#byAddress.set(listed.address, listed)
      this.#changes.set(listed.id, listed)
    }
    return hasChanged
  }

  /** The changes since the last call, by id. */
  takeChanges(): Map<string, ListedAddress | undefined> {
    const changes = this.#changes
    this.#changes = new Map()
    return changes
  }
}
