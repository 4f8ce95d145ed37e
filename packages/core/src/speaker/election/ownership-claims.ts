import { type Clock, canonicalAddress } from '@carillon/runtime'

/** A node's published statement that it owns an address. */
export interface OwnershipClaim {
  /** In canonical form. */
  readonly address: string
  readonly node: string
  /** Normally one higher than the term of the claim that it replaces. The highest term wins. */
  readonly term: number
  /** Wall-clock time of the claim in milliseconds. Breaks ties between equal terms: the earlier claim wins. */
  readonly since: number
}

/** The planned owner of an address. */
export interface PlannedOwner {
  readonly address: string
  readonly node: string | undefined
}

const beats = (a: OwnershipClaim, b: OwnershipClaim): boolean =>
  a.term !== b.term ? a.term > b.term : a.since !== b.since ? a.since < b.since : a.node < b.node

const isClaim = (value: unknown): value is readonly [string, string, number, number] => {
  if (!Array.isArray(value) || value.length !== 4) return false
  const [address, node, term, since] = value as readonly unknown[]
  return (
    typeof address === 'string' &&
    canonicalAddress(address) === address &&
    typeof node === 'string' &&
    node !== '' &&
    node.length <= 253 &&
    Number.isSafeInteger(term) &&
    (term as number) > 0 &&
    Number.isSafeInteger(since)
  )
}

/** Encodes claims as a JSON array of `[address, node, term, since]`. */
export function encodeClaims(claims: Iterable<OwnershipClaim>): Uint8Array {
  const rows = Array.from(claims, ({ address, node, term, since }) => [address, node, term, since])
  return new TextEncoder().encode(JSON.stringify(rows))
}

/** Decodes claims. Returns an empty list for any other message, and never throws. */
export function decodeClaims(bytes: Uint8Array): readonly OwnershipClaim[] {
  try {
    const rows: unknown = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes))
    if (!Array.isArray(rows) || !rows.every(isClaim)) return []
    return rows.map(([address, node, term, since]) => ({ address, node, term, since }))
  } catch {
    return []
  }
}

/**
 * How long a claim is kept for an address that is not in the plan. A peer may see a new Service earlier than
 * this node, or a deletion later, and resends its claims with each push/pull.
 */
const keepMs = 600_000

/** A renewal outweighs this many failovers on the other side of a partition, even if the wall clock is behind. */
const minRenewal = 1000

/**
 * The replicated table behind sticky ownership. Each owner claims the addresses that it was elected for,
 * every node stores the winning claim per address, and the election prefers the claimant for as long as it is
 * eligible.
 *
 * Claims are totally ordered by term, time and node name, so all nodes converge on the same table regardless
 * of delivery order.
 */
export class OwnershipClaims {
  readonly #clock: Clock
  readonly #claims = new Map<string, OwnershipClaim>()
  /** Expiry time of each claim whose address is not in the plan. */
  readonly #unplanned = new Map<string, number>()
  /** See `release`. */
  readonly #released = new WeakSet<OwnershipClaim>()
  #planned: ReadonlyMap<string, unknown> = new Map()
  #incumbents: ReadonlyMap<string, string> = new Map()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** The owner of each address; a new map after each change. */
  get stickyOwners(): ReadonlyMap<string, string> {
    return this.#incumbents
  }

  /**
   * Returns the claims to share with peers. Addresses outside the plan are omitted, or the claims of deleted
   * Services would circulate forever.
   */
  all(): readonly OwnershipClaim[] {
    return [...this.#claims.values()].filter(
      claim => this.#planned.has(claim.address) && !this.#released.has(claim),
    )
  }

  /** Merges claims received from a peer. Returns whether any address changed its owner. */
  merge(claims: readonly OwnershipClaim[]): boolean {
    let changed = false
    for (const claim of claims) {
      const known = this.#claims.get(claim.address)
      if (!this.#planned.has(claim.address)) this.#unplanned.set(claim.address, this.#clock.now() + keepMs)
      if (known && !beats(claim, known)) continue
      this.#claims.set(claim.address, claim)
      if (known?.node !== claim.node) changed = true
    }
    if (changed) this.#refresh()
    return changed
  }

  /** Removes all claims. */
  clear(): void {
    this.#claims.clear()
    this.#refresh()
  }

  /** Stops asserting the claims of `self`, because peers may have taken over. If they have not, the claims stay in effect. */
  release(self: string): void {
    for (const claim of this.#claims.values()) if (claim.node === self) this.#released.add(claim)
  }

  /**
   * Returns the replies to received claims that lose to a claim of `self`. The sender has missed that claim, so it is repeated.
   * If it is released and the sender has taken over, the sender gets a higher term instead, so that all nodes agree.
   */
  corrections(claims: readonly OwnershipClaim[], self: string): readonly OwnershipClaim[] {
    return claims.flatMap(claim => {
      const known = this.#claims.get(claim.address)
      if (known?.node !== self || claim.node === self || !beats(known, claim)) return []
      const isTakeover = this.#released.has(known) && claim.since > known.since
      return isTakeover ? { ...claim, term: known.term + 1 } : known
    })
  }

  /**
   * Claims the addresses that the plan newly assigns to `self`, and returns the new claims for broadcast.
   * Also expires claims whose address has been absent from the plan for `keepMs`.
   *
   * @param isProvisional `self` is isolated and may be cut off. Its claim then keeps the term, and so loses to the previous
   * claim unless that is released, or `self` renews its claim.
   */
  claim(
    plannedOwners: ReadonlyMap<string, PlannedOwner>,
    self: string,
    isProvisional = false,
  ): readonly OwnershipClaim[] {
    const made: OwnershipClaim[] = []
    const [now, since] = [this.#clock.now(), this.#clock.date().getTime()]
    let forgotten = false
    this.#planned = plannedOwners
    for (const address of this.#claims.keys()) {
      const until = this.#unplanned.get(address)
      if (plannedOwners.has(address)) this.#unplanned.delete(address)
      else if (until === undefined) this.#unplanned.set(address, now + keepMs)
      else if (now >= until) {
        this.#unplanned.delete(address)
        this.#claims.delete(address)
        forgotten = true
      }
    }
    for (const { address, node } of plannedOwners.values()) {
      const known = this.#claims.get(address)
      // An isolated node that gives an address up has probably been replaced.
      if (isProvisional && node !== self && known?.node === self) this.#released.add(known)
      if (node !== self || (known?.node === self && !this.#released.has(known))) continue
      const term = known && isProvisional ? known.term : (known?.term ?? 0) + 1
      const claim =
        known?.node === self
          ? { ...known }
          : { address, node, term, since: Math.max(since, (known?.since ?? 0) + 1) }
      this.#claims.set(address, claim)
      made.push(claim)
    }
    if (forgotten || made.length > 0) this.#refresh()
    return made
  }

  /**
   * Raises the terms of claims of `self`, which has evidence that it is on the clients' side of a partition. The new terms beat
   * all claims that the other side derives from earlier claims. They come from the wall clock, so that they also beat claims
   * that `self` has never seen, or has lost in a restart.
   */
  renew(self: string, addresses: Iterable<string> = this.#claims.keys()): readonly OwnershipClaim[] {
    const now = this.#clock.date().getTime()
    return [...addresses].flatMap(address => {
      const known = this.#claims.get(address)
      if (known?.node !== self || this.#released.has(known)) return []
      const claim = { ...known, term: Math.max(known.term + minRenewal, now) }
      this.#claims.set(address, claim)
      return claim
    })
  }

  #refresh(): void {
    this.#incumbents = new Map([...this.#claims].map(([address, { node }]) => [address, node]))
  }
}
