import type { Advertisement } from '@carillon/model'

/** A delta of the announced addresses. */
export interface AnnouncerChange {
  readonly set: readonly Advertisement[]
  readonly removed: readonly string[]
}

interface Standby {
  readonly advertisement: Advertisement
  readonly after: string
}

/**
 * Takes over addresses as soon as gossip declares their owner dead, without waiting for the main thread to
 * compute a new plan, which is slow on a busy node.
 *
 * Invariant: an address is announced if it is in `#planned` or in `#taken`. It is in `#taken` exactly when
 * this node is its standby and its owner is known not to be alive, unless this node has conceded it. Each method
 * returns the resulting delta.
 */
export class FastFailover {
  readonly #planned = new Map<string, Advertisement>()
  readonly #standby = new Map<string, Standby>()
  /** Standby addresses, by current owner. */
  readonly #byOwner = new Map<string, Set<string>>()
  /** Standby addresses whose owner is down. */
  readonly #taken = new Set<string>()
  #alive: ReadonlySet<string> | undefined

  /** Applies a delta of the plan. An address that was taken over stays announced even if the plan removes it. */
  plan(set: readonly Advertisement[], removed: readonly string[]): AnnouncerChange {
    for (const address of removed) this.#planned.delete(address)
    for (const advertisement of set) this.#planned.set(advertisement.address, advertisement)
    return { set, removed: removed.filter(address => !this.#taken.has(address)) }
  }

  /** Applies a delta of the addresses for which this node is the standby. */
  standBy(set: readonly Standby[], removed: readonly string[]): AnnouncerChange {
    const touched = new Set(removed)
    for (const address of removed) this.#forget(address)
    for (const standby of set) {
      const { address } = standby.advertisement
      this.#forget(address)
      this.#standby.set(address, standby)
      const owned = this.#byOwner.get(standby.after) ?? new Set()
      this.#byOwner.set(standby.after, owned.add(address))
      touched.add(address)
    }
    return this.#reconcile(touched)
  }

  /** Updates the set of alive members. If it is undefined (unknown), no member counts as dead. */
  setAliveMembers(alive: ReadonlySet<string> | undefined): AnnouncerChange {
    const touched = new Set<string>()
    for (const [owner, addresses] of this.#byOwner) {
      if ((this.#alive?.has(owner) ?? true) === (alive?.has(owner) ?? true)) continue
      for (const address of addresses) touched.add(address)
    }
    this.#alive = alive
    return this.#reconcile(touched)
  }

  /**
   * Ends a takeover that no plan has confirmed, because another host claims the address. While the main thread is blocked, the
   * standby list can name the wrong owner.
   */
  concede(address: string): AnnouncerChange | undefined {
    if (!this.#taken.has(address) || this.#planned.has(address)) return undefined
    this.#taken.delete(address)
    return { set: [], removed: [address] }
  }

  /** The addresses that this node takes over if `owner` fails. */
  *standbyFor(owner: string): Generator<Advertisement> {
    for (const address of this.#byOwner.get(owner) ?? [])
      yield (this.#standby.get(address) as Standby).advertisement
  }

  #forget(address: string): void {
    const owner = this.#standby.get(address)?.after
    if (owner === undefined) return
    this.#standby.delete(address)
    const owned = this.#byOwner.get(owner)
    owned?.delete(address)
    if (owned?.size === 0) this.#byOwner.delete(owner)
  }

  #reconcile(addresses: Iterable<string>): AnnouncerChange {
    const set: Advertisement[] = []
    const removed: string[] = []
    for (const address of addresses) {
      const standby = this.#standby.get(address)
      const takesOver = standby !== undefined && this.#alive !== undefined && !this.#alive.has(standby.after)
      if (takesOver === this.#taken.has(address)) continue
      if (takesOver) this.#taken.add(address)
      else this.#taken.delete(address)
      if (this.#planned.has(address)) continue
      if (takesOver) set.push(standby.advertisement)
      else removed.push(address)
    }
    return { set, removed }
  }
}
