import { sameMap } from '@carillon/runtime/unstable'
import type { InvalidAddress } from '../virtual-address.ts'
import { type Entry, EntryReader, type FieldError, type Protocols, type RawEntry } from './entry-reader.ts'

/**
 * The entries that are active after a series of lists, in which a bad entry affects only itself:
 *
 * - An address stays with the key that uses it. A free address goes to the first entry that requests it.
 * - An entry that is invalid, or requests the address of another key, leaves the last valid entry of its key active.
 */
export class AddressList {
  /** By key. The map changes only when its content does. */
  entries: ReadonlyMap<string, Entry> = new Map()
  /** By key. */
  errors: ReadonlyMap<string, FieldError> = new Map()
  /** The key of each address that several entries request. */
  contested: ReadonlyMap<string, string> = new Map()
  readonly #reader: EntryReader
  #requested: ReadonlyMap<string, Entry | FieldError> = new Map()
  #repeatedKeys: InvalidAddress[] = []
  /** The key of each address. */
  #users = new Map<string, string>()

  constructor(protocols: Protocols) {
    this.#reader = new EntryReader(protocols)
  }

  get invalid(): readonly InvalidAddress[] {
    return [...Array.from(this.errors, ([key, error]) => ({ key, ...error })), ...this.#repeatedKeys]
  }

  keyOf(address: string): string | undefined {
    return this.#users.get(address)
  }

  set(list: Iterable<RawEntry>): void {
    const requested = new Map<string, Entry | FieldError>()
    this.#repeatedKeys = []
    this.#reader.beginList()
    for (const raw of list) {
      const key = String(raw?.key ?? raw?.address ?? raw?.addresses)
      const known = this.entries.get(key)
      const entry = this.#reader.read(key, raw, known)
      const first = requested.get(key)
      if (!first || entry === known || 'field' in first) requested.set(key, entry)
      if (first) this.#repeatedKeys.push({ key, field: 'key', message: 'is used by another address' })
    }
    const isUnchanged = sameMap(requested, this.#requested)
    this.#requested = requested
    if (!isUnchanged) this.#resolve()
  }

  /** Follows a peer that knows more of the history of contested addresses. Returns whether an address has changed its key. */
  adopt(userOf: (address: string) => string | undefined): boolean {
    const before = this.entries
    const differing = [...this.contested].flatMap(([address, own]) => {
      const key = userOf(address) ?? own
      const entry = this.#requested.get(key)
      return key !== own && entry && 'addresses' in entry && entry.addresses.includes(address)
        ? { address, key }
        : []
    })
    for (const { address, key } of differing) this.#users.set(address, key)
    if (differing.length > 0) this.#resolve()
    return this.entries !== before
  }

  #resolve(): void {
    const errors = new Map<string, FieldError>()
    const contested = new Map<string, string>()
    for (const [key, entry] of this.#requested) if ('field' in entry) errors.set(key, entry)
    let users: Map<string, string> | undefined
    while (!users) users = this.#assign(errors, contested)
    const entries = new Map<string, Entry>()
    for (const key of this.#requested.keys()) {
      const entry = this.#candidate(key, errors)
      if (entry) entries.set(key, entry)
    }
    this.#users = users
    this.errors = errors
    if (!sameMap(contested, this.contested)) this.contested = contested
    if (!sameMap(entries, this.entries)) this.entries = entries
  }

  /** The requested entry of a key or, after an error, its last valid entry. */
  #candidate(key: string, errors: ReadonlyMap<string, FieldError>): Entry | undefined {
    if (!errors.has(key)) return this.#requested.get(key) as Entry
    const last = this.entries.get(key)
    return last?.addresses.every(address => this.#users.get(address) === key) ? last : undefined
  }

  /** Returns the key of each address, and records the conflicts. Undefined if a key needs its earlier addresses back, which takes another pass. */
  #assign(errors: Map<string, FieldError>, contested: Map<string, string>): Map<string, string> | undefined {
    const users = new Map<string, string>()
    const requesting = new Set<Entry>()
    for (const key of this.#requested.keys()) {
      const entry = this.#candidate(key, errors)
      if (!entry) continue
      for (const address of entry.addresses)
        if (this.#users.get(address) === key) users.set(address, key)
        else requesting.add(entry)
    }
    let isFinal = true
    for (const { key, addresses, isGroup } of requesting) {
      const taken = addresses.filter(address => (users.get(address) ?? key) !== key)
      const [first] = taken
      if (first === undefined) for (const address of addresses) users.set(address, key)
      else {
        errors.set(key, {
          field: isGroup ? 'addresses' : 'address',
          message: `${first} is already used by ${users.get(first)}`,
        })
        for (const address of taken) contested.set(address, users.get(address) ?? key)
        isFinal &&= !this.entries.has(key)
      }
    }
    return isFinal ? users : undefined
  }
}
