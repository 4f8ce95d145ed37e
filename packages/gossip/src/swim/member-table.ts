import { isLive, type MemberRecord } from './member-record.ts'
import { addressText, sameBytes } from './node-address.ts'
import { shuffle, swap } from './shuffle.ts'

/** All known members in probe order, including this node and recently dead members. */
export class MemberTable {
  readonly #byName = new Map<string, MemberRecord>()
  /** Names by IP address. Members can share an IP if they use different ports, or if a node rejoined under a new name. */
  readonly #byAddress = new Map<string, readonly string[]>()
  /** Names of dead and left members. */
  readonly #deadOrLeft = new Set<string>()
  /** Cache of `liveNames`. */
  #liveNames: ReadonlySet<string> | undefined
  #order: string[] = []
  /** Names that `roundRobin` has not yet returned in the current round. */
  #round: string[] = []

  get size(): number {
    return this.#byName.size
  }

  get liveCount(): number {
    return this.#byName.size - this.#deadOrLeft.size
  }

  /** Names of the alive and suspect members. Returns the same instance until the set changes. */
  liveNames(): ReadonlySet<string> {
    this.#liveNames ??= new Set([...this.#byName.keys()].filter(name => !this.#deadOrLeft.has(name)))
    return this.#liveNames
  }

  get(name: string): MemberRecord | undefined {
    return this.#byName.get(name)
  }

  /** The member at an address, preferring a live member. */
  atAddress(address: string, port: number): MemberRecord | undefined {
    let found: MemberRecord | undefined
    for (const name of this.#byAddress.get(address) ?? []) {
      const record = this.#byName.get(name)
      if (record?.port !== port) continue
      if (isLive(record)) return record
      found ??= record
    }
    return found
  }

  at(index: number): MemberRecord | undefined {
    const name = this.#order[index]
    return name === undefined ? undefined : this.#byName.get(name)
  }

  all(): IterableIterator<MemberRecord> {
    return this.#byName.values()
  }

  /** Dead and left members. */
  deadOrLeft(): readonly MemberRecord[] {
    return [...this.#deadOrLeft].map(name => this.#byName.get(name) as MemberRecord)
  }

  /** Adds or updates a member. A new member gets a random position in the probe order and in the current gossip round. */
  set(record: MemberRecord, random: () => number): void {
    const old = this.#byName.get(record.name)
    if (!old) {
      insert(this.#order, record.name, random)
      if (this.#round.length > 0) insert(this.#round, record.name, random)
    }
    this.#byName.set(record.name, record)
    if (isLive(record) !== (old !== undefined && isLive(old))) this.#liveNames = undefined
    if (isLive(record)) this.#deadOrLeft.delete(record.name)
    else this.#deadOrLeft.add(record.name)
    if (old && sameBytes(old.addr, record.addr)) return
    if (old) this.#unindex(old)
    const key = addressText(record.addr)
    this.#byAddress.set(key, [...(this.#byAddress.get(key) ?? []), record.name])
  }

  #unindex(record: MemberRecord): void {
    const key = addressText(record.addr)
    const rest = (this.#byAddress.get(key) ?? []).filter(name => name !== record.name)
    if (rest.length > 0) this.#byAddress.set(key, rest)
    else this.#byAddress.delete(key)
  }

  shuffle(random: () => number): void {
    shuffle(this.#order, random)
  }

  /** Removes the members that match `isExpired` and returns their names. */
  reap(deadOrLeft: (record: MemberRecord) => boolean): readonly string[] {
    const reaped: string[] = []
    for (const record of [...this.#byName.values()]) {
      if (!deadOrLeft(record)) continue
      reaped.push(record.name)
      this.#byName.delete(record.name)
      if (isLive(record)) this.#liveNames = undefined
      this.#deadOrLeft.delete(record.name)
      this.#unindex(record)
    }
    if (reaped.length > 0) this.#order = this.#order.filter(name => this.#byName.has(name))
    return reaped
  }

  /** Picks up to `count` eligible members, round-robin in an order that is reshuffled for each round. */
  roundRobin(
    count: number,
    random: () => number,
    eligible: (record: MemberRecord) => boolean,
  ): readonly MemberRecord[] {
    const found: MemberRecord[] = []
    for (let tried = 0; tried < 2 * this.size && found.length < count; tried++) {
      if (this.#round.length === 0) this.#round = shuffle([...this.#byName.keys()], random)
      const record = this.#byName.get(this.#round.pop() as string)
      if (record && eligible(record) && !found.includes(record)) found.push(record)
    }
    return found
  }

  /** Picks up to `count` eligible members at random. */
  sample(
    count: number,
    random: () => number,
    eligible: (record: MemberRecord) => boolean,
  ): readonly MemberRecord[] {
    const found: MemberRecord[] = []
    const size = this.#order.length
    if (size === 0) return found
    // In large tables a few random draws are cheaper than filtering all members.
    if (size > 64) {
      for (let draw = 0; draw < 3 * count + 8 && found.length < count; draw++) {
        const record = this.at(Math.floor(random() * size))
        if (record && !found.includes(record) && eligible(record)) found.push(record)
      }
      if (found.length === count) return found
    }
    const rest = [...this.#byName.values()].filter(record => !found.includes(record) && eligible(record))
    while (found.length < count && rest.length > 0) {
      const at = Math.floor(random() * rest.length)
      found.push(rest[at] as MemberRecord)
      rest[at] = rest.at(-1) as MemberRecord
      rest.pop()
    }
    return found
  }
}

/** Inserts a name at a random index and moves the displaced name to the end. */
function insert(names: string[], name: string, random: () => number): void {
  names.push(name)
  swap(names, names.length - 1, Math.floor(random() * names.length))
}
