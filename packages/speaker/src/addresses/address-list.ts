import { ipv6LimitMessage, maxLocalIpv6Vips } from '@carillon/model/unstable'
import { sameMap, VersionedMap } from '@carillon/runtime/unstable'
import type { InvalidAddress } from '../virtual-address.ts'
import {
  type Entry,
  EntryReader,
  type FieldError,
  isUnchanged,
  type Protocols,
  type RawEntry,
} from './entry-reader.ts'

/** What the latest list has for a key. */
interface Request {
  result: Entry | FieldError
  /** Its position in that list, which decides between two requests for a free address. */
  index: number
  /** The number of that list. */
  list: number
}

/** The outcome for the keys that `AddressList` has resolved. */
interface Resolution {
  readonly errors: Map<string, FieldError>
  readonly contested: Map<string, string>
}

const isError = (result: Entry | FieldError): result is FieldError => 'field' in result

const isIpv6 = (address: string): boolean => address.includes(':')

const addressField = ({ isGroup }: Entry): string => (isGroup ? 'addresses' : 'address')

/**
 * The entries that are active after a series of lists, in which a bad entry affects only itself:
 *
 * - An address stays with the key that uses it. A free address goes to the first entry that requests it.
 * - An entry that is invalid, requests the address of another key, or exceeds the limit of IPv6 VIPs, leaves the last valid entry of its key active.
 *
 * A key whose entry is active and unchanged keeps its addresses, so only the other keys are resolved again.
 */
export class AddressList {
  /** By key. A new version after each change. */
  entries: VersionedMap<Entry> = VersionedMap.empty()
  /** By key. */
  errors: ReadonlyMap<string, FieldError> = new Map()
  /** The key of each address that several entries request. */
  contested: ReadonlyMap<string, string> = new Map()
  readonly #reader: EntryReader
  readonly #acceptsLocally: boolean
  readonly #requests = new Map<string, Request>()
  #lists = 0
  #repeatedKeys: InvalidAddress[] = []
  /** The key of each address. */
  readonly #users = new Map<string, string>()

  constructor(protocols: Protocols, { acceptsLocally = false }: { readonly acceptsLocally?: boolean } = {}) {
    this.#acceptsLocally = acceptsLocally
    this.#reader = new EntryReader(protocols)
  }

  get invalid(): readonly InvalidAddress[] {
    return [...Array.from(this.errors, ([key, error]) => ({ key, ...error })), ...this.#repeatedKeys]
  }

  /** How many lists have been set. */
  get lists(): number {
    return this.#lists
  }

  keyOf(address: string): string | undefined {
    return this.#users.get(address)
  }

  /** Returns the entries that are unchanged except for their health check, which is updated in place. */
  set(list: Iterable<RawEntry>): readonly Entry[] {
    // An iterator that throws must change nothing.
    const raws = [...list]
    const unsettled = new Set(this.errors.keys())
    const rechecked: Entry[] = []
    this.#lists++
    this.#repeatedKeys = []
    for (let index = 0; index < raws.length; index++) {
      const raw = raws[index] as RawEntry
      const key = String(raw?.key ?? raw?.address ?? raw?.addresses)
      const active = this.#request(key, raw, index, unsettled)
      if (!active || active.healthCheck === raw.healthCheck) continue
      active.healthCheck = raw.healthCheck
      rechecked.push(active)
    }
    if (this.#requests.size > raws.length - this.#repeatedKeys.length) this.#deleteAbsent(unsettled)
    this.#resolve(unsettled)
    this.#reader.retain(this.entries)
    return rechecked
  }

  /** Records an entry of the list. Returns the active entry of its key if that is equal, and otherwise adds the key to `unsettled`. */
  #request(key: string, raw: RawEntry, index: number, unsettled: Set<string>): Entry | undefined {
    const request = this.#requests.get(key)
    const isRepeated = request?.list === this.#lists
    if (request && !isRepeated) {
      request.index = index
      request.list = this.#lists
      const isSettled = unsettled.size === 0 || !unsettled.has(key)
      if (isSettled && isUnchanged(raw, request.result as Entry)) return request.result as Entry
    }
    const active = this.entries.get(key)
    const result = this.#reader.read(key, raw, active)
    if (isRepeated) this.#repeatedKeys.push({ key, field: 'key', message: 'is used by another address' })
    if (!request) this.#requests.set(key, { result, index, list: this.#lists })
    // Of two entries with one key, the active entry wins, and then the first valid one.
    else if (!isRepeated || result === active || isError(request.result)) request.result = result
    if (result === active) return active
    unsettled.add(key)
    return undefined
  }

  #deleteAbsent(unsettled: Set<string>): void {
    for (const [key, { list }] of this.#requests) {
      if (list === this.#lists) continue
      this.#requests.delete(key)
      unsettled.add(key)
    }
  }

  /** Follows a peer that knows more of the history of contested addresses. Returns whether an address has changed its key. */
  adopt(userOf: (address: string) => string | undefined): boolean {
    const before = this.entries
    const losers: string[] = []
    for (const [address, own] of this.contested) {
      const key = userOf(address) ?? own
      const result = this.#requests.get(key)?.result
      if (key === own || !result || isError(result) || !result.addresses.includes(address)) continue
      this.#users.set(address, key)
      losers.push(own)
    }
    if (losers.length > 0) this.#resolve(new Set([...losers, ...this.errors.keys()]))
    return this.entries !== before
  }

  /** @param unsettled the keys that are new, changed or deleted, or have had an error */
  #resolve(unsettled: ReadonlySet<string>): void {
    const indexOf = (key: string): number => this.#requests.get(key)?.index ?? 0
    const keys = [...unsettled].filter(key => this.#requests.has(key)).sort((a, b) => indexOf(a) - indexOf(b))
    const resolution: Resolution = { errors: new Map(), contested: new Map() }
    const { errors, contested } = resolution
    for (const key of keys) {
      const { result } = this.#requests.get(key) as Request
      if (isError(result)) errors.set(key, result)
    }
    let users: ReadonlyMap<string, string> | undefined
    do users = this.#assign(keys, unsettled, resolution)
    while (!users || this.#refusePastLimit(keys, unsettled, errors))
    const changes = new Map(Array.from(unsettled, key => [key, this.#candidate(key, errors)]))
    // `adopt` gives a contested address to a key whose active entry does not have it.
    const released = [
      ...[...unsettled].flatMap(key => this.entries.get(key)?.addresses ?? []),
      ...this.contested.keys(),
    ]
    for (const address of released)
      if (unsettled.has(this.#users.get(address) as string)) this.#users.delete(address)
    for (const [address, key] of users) this.#users.set(address, key)
    if (errors.size + this.errors.size > 0) this.errors = errors
    if (!sameMap(contested, this.contested)) this.contested = contested
    this.entries = this.entries.with(changes)
  }

  /** Records an error for each entry past the limit of IPv6 VIPs. Returns whether there is a new error, which takes another pass. */
  #refusePastLimit(
    keys: readonly string[],
    unsettled: ReadonlySet<string>,
    errors: Resolution['errors'],
  ): boolean {
    if (!this.#acceptsLocally) return false
    const entries = keys
      .flatMap(key => this.#candidate(key, errors) ?? [])
      .filter(({ addresses }) => addresses.some(isIpv6))
    if (entries.length === 0) return false

    let room = maxLocalIpv6Vips
    for (const [address, key] of this.#users) if (isIpv6(address) && !unsettled.has(key)) room--
    const errorsBefore = errors.size
    for (const entry of this.#inAdmissionOrder(entries)) {
      const count = entry.addresses.filter(isIpv6).length
      if (count <= room) room -= count
      else errors.set(entry.key, { field: addressField(entry), message: ipv6LimitMessage })
    }
    return errors.size > errorsBefore
  }

  /** First the entries whose IPv6 VIPs are all active, then the edits of entries with an IPv6 VIP, and then the others. */
  #inAdmissionOrder(entries: readonly Entry[]): ReadonlySet<Entry> {
    const active = entries.filter(({ addresses }) =>
      addresses.filter(isIpv6).every(address => this.#users.has(address)),
    )
    const edited = entries.filter(({ key }) => this.entries.get(key)?.addresses.some(isIpv6))
    return new Set([...active, ...edited, ...entries])
  }

  /** The requested entry of a key or, after an error, its last valid entry. */
  #candidate(key: string, errors: Resolution['errors']): Entry | undefined {
    if (!errors.has(key)) return this.#requests.get(key)?.result as Entry | undefined
    const last = this.entries.get(key)
    return last?.addresses.every(address => this.#users.get(address) === key) ? last : undefined
  }

  /**
   * Returns the key of each address that these keys get, and records the conflicts. Undefined if a key needs its earlier addresses back,
   * which takes another pass.
   */
  #assign(
    keys: readonly string[],
    unsettled: ReadonlySet<string>,
    { errors, contested }: Resolution,
  ): ReadonlyMap<string, string> | undefined {
    const users = new Map<string, string>()
    const userOf = (address: string): string | undefined => {
      const before = this.#users.get(address)
      return before === undefined || unsettled.has(before) ? users.get(address) : before
    }
    const requesting = new Set<Entry>()
    for (const key of keys) {
      const entry = this.#candidate(key, errors)
      if (!entry) continue
      for (const address of entry.addresses)
        if (this.#users.get(address) === key) users.set(address, key)
        else requesting.add(entry)
    }
    let isFinal = true
    for (const entry of requesting) {
      const { key, addresses } = entry
      const taken = addresses.filter(address => (userOf(address) ?? key) !== key)
      const [first] = taken
      if (first === undefined) {
        for (const address of addresses) users.set(address, key)
        continue
      }
      errors.set(key, {
        field: addressField(entry),
        message: `${first} is already used by ${userOf(first)}`,
      })
      for (const address of taken) contested.set(address, userOf(address) ?? key)
      isFinal &&= !this.entries.has(key)
    }
    return isFinal ? users : undefined
  }
}
