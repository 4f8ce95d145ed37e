import type { AddressHealth } from '../address-health.ts'
import type { AddressList } from './address-list.ts'
import type { Entry } from './entry-reader.ts'

/** For each key whose listed entry does not count yet, the earlier entry that counts instead, if there is one. */
export type StandIns = ReadonlyMap<string, Entry | undefined>

/**
 * Lets an entry take effect only once its health check has answered, so that no node is elected for a check without a result.
 *
 * Until then, the entry's addresses stay as they were: a key keeps its previous entry with that entry's result, and a deleted key keeps
 * the addresses that the waiting key is about to get. So an edit interrupts no VIP, and a new key never has another key's result.
 */
export class PendingEntries {
  /** A new map after each `update`. */
  standIns: StandIns = new Map()
  readonly #list: Pick<AddressList, 'entries' | 'keyOf'>
  readonly #health: AddressHealth

  constructor(list: Pick<AddressList, 'entries' | 'keyOf'>, health: AddressHealth) {
    this.#list = list
    this.#health = health
  }

  /**
   * @param keys those with a new entry, check or result
   * @param before the entries of the list at the previous call
   */
  update(keys: Iterable<string>, before: ReadonlyMap<string, Entry> | undefined): void {
    const standIns = new Map<string, Entry | undefined>()
    const effective: Entry[] = []

    for (const key of new Set([...keys, ...this.standIns.keys()])) {
      const previous = this.standIns.has(key) ? this.standIns.get(key) : before?.get(key)
      if (previous && this.#mayStay(previous)) {
        standIns.set(key, previous)
        continue
      }

      for (const address of previous?.addresses ?? []) this.#health.forget(address)
      const entry = this.#list.entries.get(key)
      if (this.#health.isPending(key)) standIns.set(key, undefined)
      else if (entry) effective.push(entry)
    }

    // After the loop, because an entry may take an address that another key has just released.
    for (const entry of effective) this.#health.activate(entry)
    this.standIns = standIns
  }

  /** Whether every key that replaces this entry, or takes one of its addresses, waits for its check. */
  #mayStay({ key, addresses }: Entry): boolean {
    const successors = addresses.flatMap(address => this.#list.keyOf(address) ?? [])
    if (this.#list.entries.has(key)) successors.push(key)
    return successors.length > 0 && successors.every(successor => this.#health.isPending(successor))
  }

  /** The addresses that are in the election although their key has never had a result. */
  withoutResult(): readonly string[] {
    const addresses: string[] = []
    for (const [key, standIn] of this.standIns)
      for (const address of standIn?.addresses ?? [])
        if (this.#list.keyOf(address) !== key || !this.#health.isChecked(address)) addresses.push(address)
    return addresses
  }
}
