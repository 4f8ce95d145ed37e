import type { Plan } from '@carillon/model'
import type { Clock, Membership } from '@carillon/runtime'
import { type ClusterChannel, clusterChannel } from '../../cluster-channel.ts'
import type { Blackboard } from '../../deprecated.ts'
import {
  decodeClaims,
  encodeClaims,
  type OwnershipClaim,
  OwnershipClaims,
  type PlannedOwner,
} from './ownership-claims.ts'

interface StickyOwnersContext {
  readonly node: string
  readonly clock: Clock
  readonly membership: Membership | undefined
  readonly channel: ClusterChannel | Blackboard
  /** Called when a peer's claim changes the owner of an address. */
  readonly changed: () => void
}

/** Maximum number of claims per broadcast, which must fit into a gossip packet. */
const maxClaims = 12

/**
 * Returns the planned owners by address. An address with a dynamic prefix is also listed under its host part,
 * which is the election key and survives a prefix change.
 */
function plannedOwnersOf(
  { addresses, services }: Plan,
  isWithheld: (address: string) => boolean,
): ReadonlyMap<string, PlannedOwner & { readonly vip: string }> {
  const all = new Map(
    Array.from(addresses.values(), ({ address, node }) => [
      address,
      { address, vip: address, node: isWithheld(address) ? undefined : node },
    ]),
  )
  for (const { addresses: own, poolAddresses = [] } of services.values())
    for (const [i, address] of poolAddresses.entries()) {
      const owner = all.get(own[i] ?? '')
      if (owner) all.set(address, { ...owner, address })
    }
  return all
}

/**
 * Replicates `OwnershipClaims` between speakers. New claims are broadcast. Lost broadcasts are repaired by
 * push/pull, by sending this node's claims to each member that joins, and by rebroadcasting a claim when a
 * peer sends an outdated claim.
 */
export class StickyOwners {
  readonly #context: StickyOwnersContext
  readonly #channel: ClusterChannel
  readonly #claims: OwnershipClaims
  /** The alive members at the last membership change. */
  #alive: ReadonlySet<string> = new Set()
  /** Every node from which a claim has been seen. */
  readonly #claimants = new Set<string>()
  /** Whether peers that do not publish the sticky flag are assumed to have it. */
  #areLegacyPeersSticky: boolean
  #isEnabled = true
  #wasIsolated = false
  /** The addresses that the announcers have verified since the last plan. */
  readonly #verified = new Set<string>()
  /** The peers that have failed since a peer last joined. */
  #lost = 0
  /** Claimants that gossip may be about to report alive, because a partition is healing. This node must not outbid them. */
  readonly #returning = new Set<string>()

  constructor(context: StickyOwnersContext) {
    this.#context = context
    this.#claims = new OwnershipClaims(context.clock)
    this.#areLegacyPeersSticky = context.membership?.publish === undefined
    this.#channel = clusterChannel(context.channel)
    this.#channel.provideState(() => encodeClaims(this.#claims.all()))
    this.#channel.onMessage(message => {
      const claims = decodeClaims(message)
      for (const { node } of claims) this.#claimants.add(node)
      if (!this.#isEnabled) return
      // A peer's state can arrive just before the event of its return.
      if (claims.length > 0) this.#membersChanged()
      const corrections = this.#claims.corrections(claims, context.node)
      const before = this.byAddress
      if (this.#claims.merge([...claims, ...corrections])) context.changed()
      for (const { address, node } of claims)
        if (
          this.#alive.has(before.get(address) ?? '') &&
          this.byAddress.get(address) === node &&
          !this.#alive.has(node)
        )
          this.#returning.add(node)
      // A longer list is a peer's push/pull state. That peer receives this node's claims in the same exchange.
      this.#broadcast(corrections.filter(({ node }) => claims.length <= maxClaims || node !== context.node))
    })
    context.membership?.events.on('membership:changed', this.#membersChanged)
  }

  /** Sends this node's claims to members that have joined, which may have claimed the same addresses during a partition. */
  readonly #membersChanged = (): void => {
    const { node, membership } = this.#context
    const before = this.#alive
    this.#alive = new Set(membership?.alive())
    const joined = [...this.#alive].filter(name => name !== node && !before.has(name))
    this.#lost += [...before].filter(name => !this.#alive.has(name)).length
    if (joined.length === 0) return
    for (const name of joined) this.#returning.delete(name)
    // The larger side of a partition keeps its VIPs. A single node shows by probes whether it has served.
    if (this.#lost > 1 && before.size > this.#lost) this.#broadcast(this.#claims.renew(node))
    this.#lost = 0
    const own = this.#ownClaims()
    if (own.length > 0) for (const name of joined) void this.#channel.send?.(name, encodeClaims(own))
  }

  /** The owner of each address; a new map after each change. */
  get byAddress(): ReadonlyMap<string, string> {
    return this.#claims.stickyOwners
  }

  /**
   * Whether to treat older peers, which do not publish the sticky flag, as sticky. True from the moment that
   * any of them has claimed an address, and always true if the membership carries no metadata.
   */
  areSticky(legacyPeers: readonly string[]): boolean {
    this.#areLegacyPeersSticky ||= legacyPeers.some(node => this.#claimants.has(node))
    return this.#areLegacyPeersSticky
  }

  /** Disabling drops all claims. After enabling, the owners at that time claim their addresses. */
  setEnabled(isEnabled: boolean): void {
    if (isEnabled === this.#isEnabled) return
    this.#isEnabled = isEnabled
    if (!isEnabled) this.#claims.clear()
  }

  /** See `OwnershipClaims.release`. */
  release(): void {
    this.#claims.release(this.#context.node)
  }

  /** Claims the addresses that this node holds. The peers of an isolated node receive its claims when it rejoins. */
  claim(plan: Plan, isIsolated = false, isWithheld: (address: string) => boolean = () => false): void {
    const { node } = this.#context
    if (!this.#isEnabled) return
    const before = this.byAddress
    if (this.#wasIsolated && !isIsolated)
      for (const name of before.values()) if (!this.#alive.has(name)) this.#returning.add(name)
    const owners = plannedOwnersOf(
      plan,
      address => isWithheld(address) || (!isIsolated && this.#returning.has(before.get(address) ?? '')),
    )
    const claims = this.#claims.claim(owners, node, isIsolated)
    if (isIsolated)
      this.#claims.renew(
        node,
        [...owners.values()].flatMap(({ address, vip }) => (this.#verified.has(vip) ? address : [])),
      )
    else this.#broadcast(this.#wasIsolated ? this.#ownClaims() : claims)
    // A previous owner that missed the broadcast would take the address back.
    for (const name of new Set(claims.map(({ address }) => before.get(address) ?? node)))
      if (name !== node && !isIsolated && this.#alive.has(name))
        void this.#channel.send?.(name, encodeClaims(claims))
    this.#wasIsolated = isIsolated
    this.#verified.clear()
  }

  /** Handles the announcer event `address:acquired`. */
  readonly onAcquired = (address: string): void => {
    this.#verified.add(address)
    this.#context.changed()
  }

  #ownClaims(): readonly OwnershipClaim[] {
    return this.#claims.all().filter(({ node }) => node === this.#context.node)
  }

  #broadcast(claims: readonly OwnershipClaim[]): void {
    for (let at = 0; at < claims.length; at += maxClaims)
      this.#channel.broadcast(encodeClaims(claims.slice(at, at + maxClaims)))
  }

  [Symbol.dispose](): void {
    this.#context.membership?.events.off('membership:changed', this.#membersChanged)
  }
}
