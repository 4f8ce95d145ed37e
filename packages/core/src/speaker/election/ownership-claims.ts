import { type Clock, canonicalAddress } from '@carillon/runtime'
import { defenceMs, reannounceMs } from '../timeouts.ts'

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
  /** The announced address, if `address` is only its host part. */
  readonly vip?: string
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
export function encodeOwnershipClaims(claims: Iterable<OwnershipClaim>): Uint8Array {
  const rows = Array.from(claims, ({ address, node, term, since }) => [address, node, term, since])
  return new TextEncoder().encode(JSON.stringify(rows))
}

/** Decodes claims. Returns an empty list for any other message, and never throws. */
export function decodeOwnershipClaims(bytes: Uint8Array): readonly OwnershipClaim[] {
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

/**
 * The evidence that a node has been on the clients' side of a partition:
 *
 * - `serving`: it was isolated, but a gateway or a client replied, and no other host answered for its VIPs.
 * - `connected`: it has not lost most of its peers.
 * - `gateway`: it was on the smaller side, but not isolated, and its default gateway has replied throughout.
 * - `receiving`: it was isolated, but received frames or replies from a member's host, and no other host answered for its VIPs.
 *   No node whose default gateway was silent has better evidence than this.
 * - `none`: it was isolated, on the smaller side, paused or down.
 */
export type Evidence = 'serving' | 'connected' | 'gateway' | 'receiving' | 'none'

/** How often a node outbids a challenger. If both nodes were `connected`, the earlier owner has the last bid. */
const maxDefences = (evidence: Evidence, isEarlier: boolean): number =>
  ({ serving: 4, connected: isEarlier ? 3 : 2, gateway: 2, receiving: 1, none: 0 })[evidence]

/**
 * The replicated table behind sticky ownership. Each owner claims the addresses that it was elected for,
 * every node stores the winning claim per address, and the election prefers the claimant for as long as it is
 * eligible.
 *
 * Claims are totally ordered by term, time and node name, so all nodes converge on the same table regardless
 * of delivery order. The term cannot show which side of a partition had the clients, so a claim that would displace a live
 * owner is a challenge at first, and `settle` decides it.
 */
export class OwnershipClaims {
  /** Changes whenever a claim is set or all are removed. */
  version = 0
  readonly #clock: Clock
  readonly #claims = new Map<string, OwnershipClaim>()
  /** Expiry time of each claim whose address is not in the plan. */
  readonly #unplanned = new Map<string, number>()
  /** By address and challenger. */
  readonly #challenges = new Map<string, OwnershipClaim>()
  /** The number of recent defences by address and challenger, and the time of the last. */
  readonly #defences = new Map<string, number>()
  #defendedAt = Number.NEGATIVE_INFINITY
  /** The claims of this node for addresses that it has stopped holding. They are not shared, and yield to any takeover. */
  readonly #released = new WeakSet<OwnershipClaim>()
  #planned: ReadonlyMap<string, unknown> = new Map()
  #incumbents: ReadonlyMap<string, string> | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** The owner of each address; a new map after each change. */
  get stickyOwners(): ReadonlyMap<string, string> {
    this.#incumbents ??= new Map(Array.from(this.#claims.values(), ({ address, node }) => [address, node]))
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

  /** Whether this node has just outbid a challenger. */
  get isDefending(): boolean {
    return this.#clock.now() - this.#defendedAt <= defenceMs
  }

  /** The nodes whose claims wait for `settle`. */
  get challengers(): ReadonlySet<string> {
    return new Set(Array.from(this.#challenges.values(), ({ node }) => node))
  }

  /**
   * Merges claims received from a peer, and returns the replies. If a claim loses to a claim of `self`, the sender has missed that
   * claim, so it is repeated. If it is released and the sender has taken over, the sender gets a higher term instead. So does
   * the owner, if a claim of `self` from before its takeover comes back.
   */
  merge(
    claims: readonly OwnershipClaim[],
    self: string,
    alive: ReadonlySet<string>,
    unconfirmed?: ReadonlySet<string>,
  ): readonly OwnershipClaim[] {
    const replies: OwnershipClaim[] = []
    for (const claim of claims) {
      const { address, node } = claim
      const known = this.#claims.get(address)
      if (!this.#planned.has(address)) this.#unplanned.set(address, this.#clock.now() + keepMs)
      const isOutdated = known && node === self && known.node !== self && claim.since < known.since
      if (isOutdated && beats(claim, known)) replies.push(this.#set({ ...known, term: claim.term + 1 }))
      else if (!known || beats(claim, known)) {
        const key = `${address} ${node}`
        if (!known || known.node === node || !this.#isContested(known, claim, self, alive)) this.#set(claim)
        else if (!beats(this.#challenges.get(key) ?? claim, claim)) this.#challenges.set(key, claim)
      } else if (known.node === self && node !== self) {
        const isTakeover = this.#released.has(known) && claim.since > known.since
        replies.push(isTakeover ? this.#set({ ...claim, term: known.term + 1 }) : known)
      } else if (known.node !== self && node === self) {
        // The sender leaves the address to `self`, and would ignore the claim of a node that is down or unconfirmed.
        if (alive.has(known.node) && !unconfirmed?.has(known.node)) replies.push(known)
        else if (claim.since > known.since) this.#set(claim)
      }
    }
    return replies
  }

  /** A node that seems to be down may be on the other side of a partition that is healing, or may have failed there. */
  #isContested(
    known: OwnershipClaim,
    claim: OwnershipClaim,
    self: string,
    alive: ReadonlySet<string>,
  ): boolean {
    return known.node === self ? !this.#released.has(known) : alive.has(known.node) && !alive.has(claim.node)
  }

  /**
   * Decides the challenges, and returns the claims with which `self` defends its addresses. Only a live challenger can win.
   *
   * @param isRecent a peer may just have taken `self` for failed. Otherwise a takeover has another reason, such as newer endpoints.
   */
  settle(
    self: string,
    alive: ReadonlySet<string>,
    evidenceFor: (address: string) => Evidence,
    isRecent: boolean,
  ): readonly OwnershipClaim[] {
    const defences: OwnershipClaim[] = []
    const now = this.#clock.now()
    if (!this.isDefending) this.#defences.clear()
    for (const [key, claim] of this.#challenges) {
      const { address } = claim
      const known = this.#claims.get(address)
      if (known && beats(claim, known)) {
        const isContested = this.#isContested(known, claim, self, alive)
        const isEarlier = known.since < claim.since
        // A node that has only just taken over from a live owner has no clients to keep.
        const hasServed = !isEarlier && this.#clock.date().getTime() - known.since > reannounceMs
        const count = (this.#defences.get(key) ?? 0) + 1
        if (
          isContested &&
          known.node === self &&
          (isRecent || hasServed) &&
          count <= maxDefences(evidenceFor(address), isEarlier)
        ) {
          this.#defences.set(key, count)
          this.#defendedAt = now
          defences.push(this.#set({ ...known, term: claim.term + 1 }))
        } else if (isContested && !alive.has(claim.node)) continue
        else this.#set(claim)
      }
      this.#challenges.delete(key)
    }
    return defences
  }

  /** Removes all claims. */
  clear(): void {
    this.version++
    this.#claims.clear()
    this.#challenges.clear()
    this.#incumbents = undefined
  }

  /** Releases the claims of `self` for the addresses that it does not hold. If no peer takes over, they stay in effect. */
  release(self: string, holds: (address: string) => boolean): void {
    for (const claim of this.#claims.values())
      if (claim.node === self && !holds(claim.address)) this.#released.add(claim)
  }

  /**
   * Claims the addresses that the plan newly assigns to `self`, and returns the new claims for broadcast.
   * Also expires claims whose address has been absent from the plan for `keepMs`.
   *
   * @param isProvisional `self` or a peer is isolated, so the previous owner may still serve. Its claim then keeps the term, and so loses to the previous
   * claim unless that is released, or `self` defends its claim.
   */
  claim(
    plannedOwners: ReadonlyMap<string, PlannedOwner>,
    self: string,
    isProvisional = false,
  ): readonly OwnershipClaim[] {
    const made: OwnershipClaim[] = []
    const [now, since] = [this.#clock.now(), this.#clock.date().getTime()]
    this.#planned = plannedOwners
    for (const address of this.#claims.keys()) {
      const until = this.#unplanned.get(address)
      if (plannedOwners.has(address)) this.#unplanned.delete(address)
      else if (until === undefined) this.#unplanned.set(address, now + keepMs)
      else if (now >= until) {
        this.#unplanned.delete(address)
        this.#claims.delete(address)
        this.#incumbents = undefined
      }
    }
    for (const { address, node } of plannedOwners.values()) {
      const known = this.#claims.get(address)
      if (node !== self || (known?.node === self && !this.#released.has(known))) continue
      const term = known && isProvisional ? known.term : (known?.term ?? 0) + 1
      const claim =
        known?.node === self
          ? { ...known }
          : { address, node, term, since: Math.max(since, (known?.since ?? 0) + 1) }
      made.push(this.#set(claim))
    }
    return made
  }

  /** Raises the term of a provisional claim, unless it has been replaced or released. */
  confirm(claim: OwnershipClaim): readonly OwnershipClaim[] {
    const isCurrent = this.#claims.get(claim.address) === claim && !this.#released.has(claim)
    return isCurrent ? [this.#set({ ...claim, term: claim.term + 1 })] : []
  }

  #set(claim: OwnershipClaim): OwnershipClaim {
    if (this.#claims.get(claim.address)?.node !== claim.node) this.#incumbents = undefined
    this.version++
    this.#claims.set(claim.address, claim)
    return claim
  }
}
