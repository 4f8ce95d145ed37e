import type { Advertisement, Plan } from '@carillon/model'
import type { Clock, Membership } from '@carillon/runtime'
import { changedKeys, diffLists } from '@carillon/runtime/unstable'
import { type Outgoing, PeerDelivery } from '../../peer-delivery.ts'
import { encodeMessage, SpeakerMessages } from '../../speaker-messages.ts'
import type { Peers } from '../inputs/peers.ts'
import type { ExternalClaimSettings } from '../options.ts'
import { handoverMs } from '../timeouts.ts'
import { type Connectivity, MissingPeers } from './missing-peers.ts'
import { PeerRestarts } from './peer-restarts.ts'

interface ExternalClaimOrderContext extends ExternalClaimSettings {
  readonly node: string
  readonly clock: Clock
  readonly membership: Membership | undefined
  readonly peers: Peers
  /** Whether the plan lacks VIPs, because the address list of this node is outdated. */
  readonly isOutdated: () => boolean
  /** A peer may have claimed these VIPs after this node. Undefined: any VIP. */
  readonly overtaken: (addresses: ReadonlySet<string> | undefined) => void
}

interface ExternalClaim {
  startedAt: number
  endedAt: number
  /** The number of claims in progress. */
  running: number
  /** For a VIP that this node does not hold: the owner that has received this claim, and when. */
  reported?: { readonly to: string; readonly at: number } | undefined
}

/** The claims that one owner is told about, by VIP. */
type Report = ReadonlyMap<string, ExternalClaim>

/** By then all nodes agree on the owner, so no further node needs to learn of a claim. */
const retentionMs = 60_000

/** The value of `NodeMetadata.run`. */
export const runIdOf = ({ earlier }: ExternalClaimSettings, startedAt: Date): string =>
  earlier ? '0' : startedAt.getTime().toString(36)

/**
 * Makes the owner's external claim of a VIP the last one, with no needless repeat: hooks often restart a service.
 *
 * A node that no longer holds a VIP reports the age of its last claim to the owner, which claims again if its own claim is older.
 * Ages need no common clock, and a report can be sent any number of times. Without a report, the owner repeats only if the peer cannot
 * send one: see `PeerRestarts` and `MissingPeers`. MetalLB's speakers send no reports either.
 */
export class ExternalClaimOrder implements Disposable {
  readonly #context: ExternalClaimOrderContext
  readonly #claims = new Map<string, ExternalClaim>()
  readonly #held = new Set<string>()
  /** The VIPs in `#claims` whose owner may not have the report. */
  readonly #unreported = new Set<string>()
  /** Since when each VIP in `#claims` has been missing from the plan, oldest first. */
  readonly #unplanned = new Map<string, number>()
  /** The reports that wait for a free connection or for a retry, by owner. */
  readonly #unsent = new Map<string, Map<string, ExternalClaim>>()
  readonly #delivery: PeerDelivery<Report>
  readonly #missingPeers: MissingPeers
  readonly #restarts: PeerRestarts
  #list: readonly Advertisement[] = []
  #plan: Plan | undefined
  #isClosed = false

  constructor(context: ExternalClaimOrderContext) {
    const { node, clock, membership, peers, earlier = [] } = context
    this.#context = context
    this.#delivery = new PeerDelivery({
      clock,
      membership,
      isUrgent: true,
      // A report has ages, so it is valid in any order.
      mayOvertake: true,
      next: owner => this.#nextReport(owner),
      send: (owner, outgoing) => this.#send(owner, outgoing),
    })
    this.#missingPeers = new MissingPeers({
      clock,
      membership,
      mayHaveClaimed: lostAt => this.#repeatOlderThan(lostAt),
    })
    this.#restarts = new PeerRestarts({
      node,
      clock,
      membership,
      peers,
      holdsAnyVip: () => this.#held.size > 0,
      mayHaveClaimed: until => this.#repeatOlderThan(until),
    })
    for (const [address, date] of earlier) {
      const at = clock.now() - Math.max(0, clock.date().getTime() - date.getTime())
      this.#claims.set(address, { startedAt: at, endedAt: at, running: 0 })
      this.#unreported.add(address)
    }
    if (membership) SpeakerMessages.of(membership).on('claimed', ({ ages }) => this.#receive(ages))
  }

  /** Records a claim, such as the call of a hook. Returns the function that ends it. */
  begin(address: string): () => void {
    const claim = this.#note(address)
    claim.running++
    return () => {
      claim.running--
      claim.endedAt = this.#context.clock.now()
      if (this.#held.has(address)) return

      // The claim has outlasted the release, so it may now be newer than the owner's. The owner needs another report.
      claim.reported = undefined
      this.#unreported.add(address)
      this.#report()
    }
  }

  /** Records that a claim starts now. */
  #note(address: string): ExternalClaim {
    const now = this.#context.clock.now()
    const claim = this.#claims.get(address) ?? { startedAt: now, endedAt: now, running: 0 }
    this.#claims.set(address, Object.assign(claim, { startedAt: now, endedAt: now, reported: undefined }))
    return claim
  }

  /** Call after each plan. */
  update(plan: Plan, held: readonly Advertisement[], connectivity: Connectivity): void {
    const before = this.#plan
    const { removed, added } = diffLists(this.#list, held)
    this.#plan = plan
    this.#list = held

    // An updated VIP is both removed and added. This node has held it throughout, so that is no new claim.
    const kept = new Set(added.map(({ address }) => address))
    for (const { address } of removed) if (!kept.has(address)) this.#held.delete(address)
    for (const address of kept) {
      if (!this.#held.has(address) && !this.#context.areExplicit) this.#note(address)
      this.#held.add(address)
    }

    // With explicit claims, a node without hooks never claims. It has nothing to report, and skips the comparison of the plans.
    if (this.#claims.size > 0) {
      for (const { address } of removed) this.#unreported.add(address)
      for (const address of changedKeys(before?.addresses, plan.addresses)) this.#unreported.add(address)
      this.#report()
    }

    this.#restarts.update(connectivity.isIsolated)
    this.#missingPeers.update(connectivity)
  }

  /** Call when a peer may have announced these VIPs of this node, or any. */
  contested(addresses: ReadonlySet<string> | undefined): void {
    const { peers } = this.#context
    // A current peer reports its claims, and `#receive` decides. An older one does not, so this node must assume the worst.
    const hasOlderPeer = peers.others().some(peer => peers.metadataOf(peer)?.run === undefined)
    if (hasOlderPeer) this.#repeat(addresses)
  }

  #repeatOlderThan(time: number): void {
    const older = [...this.#held].filter(address => this.#claimedAt(address) < time)
    if (older.length > 0) this.#repeat(new Set(older))
  }

  #claimedAt(address: string): number {
    return this.#claims.get(address)?.startedAt ?? Number.NEGATIVE_INFINITY
  }

  /** Handles a peer's report, and claims again where the peer's claim may have been the last. */
  #receive(ages: unknown): void {
    if (!Array.isArray(ages)) return
    const now = this.#context.clock.now()
    const overtaken = new Set<string>()
    for (const row of ages) {
      const [address, ageMs] = Array.isArray(row) ? row : []
      if (!this.#held.has(address) || typeof ageMs !== 'number') continue
      // Within `handoverMs`, the order of two claims is unknown, so the peer's counts as the later one.
      if (now - ageMs > this.#claimedAt(address) - handoverMs) overtaken.add(address)
    }
    if (overtaken.size > 0) this.#repeat(overtaken)
  }

  #repeat(addresses: ReadonlySet<string> | undefined): void {
    if (this.#isClosed) return

    // An explicit claim is recorded by `begin`, when the hook runs again.
    if (!this.#context.areExplicit)
      for (const address of addresses ?? this.#held) if (this.#held.has(address)) this.#note(address)
    this.#context.overtaken(addresses)
  }

  /** Sends each owner one report of this node's unreported claims. */
  #report(): void {
    if (this.#isClosed) return

    const owners = new Set<string>()
    for (const address of this.#unreported) {
      this.#expire(address)
      const claim = this.#claims.get(address)
      if (!claim) continue

      const recipients = this.#ownersOf(address).filter(owner => owner !== claim.reported?.to)
      for (const owner of recipients) {
        claim.reported = { to: owner, at: this.#context.clock.now() }
        this.#queue(owner, address, claim)
        owners.add(owner)
      }
    }

    // A VIP without a recipient can be dropped too, because `update` adds it again when its owner changes.
    this.#unreported.clear()
    this.#forgetUnplanned()
    this.#delivery.flush(owners)
  }

  #queue(owner: string, address: string, claim: ExternalClaim): void {
    const report = this.#unsent.get(owner) ?? new Map<string, ExternalClaim>()
    report.set(address, claim)
    this.#unsent.set(owner, report)
    this.#delivery.addPeer(owner)
  }

  /** Forgets a claim that was reported long ago, and starts the retention of a claim whose VIP has left the plan. */
  #expire(address: string): void {
    const now = this.#context.clock.now()
    const claim = this.#claims.get(address)
    this.#unplanned.delete(address)
    if (!claim) return
    if (claim.reported && now - claim.reported.at > retentionMs) this.#claims.delete(address)
    if (!this.#plan?.addresses.has(address)) this.#unplanned.set(address, now)
  }

  /** The peers that may own a VIP that this node does not hold. */
  #ownersOf(address: string): readonly string[] {
    const { node, peers, isOutdated } = this.#context
    if (this.#held.has(address)) return []

    const planned = this.#plan?.addresses.get(address)
    // An outdated plan lacks VIPs that exist. Any peer may own such a VIP, so all of them get the report.
    if (!planned && isOutdated()) return peers.others().map(({ name }) => name)
    if (planned?.node === undefined || planned.node === node) return []
    return [planned.node]
  }

  /** A VIP may be missing only from this node's plan, while its list is outdated or not read yet. So its claim is kept for a while. */
  #forgetUnplanned(): void {
    for (const [address, since] of this.#unplanned) {
      if (this.#context.clock.now() - since <= retentionMs) return
      this.#unplanned.delete(address)
      this.#claims.delete(address)
    }
  }

  #nextReport(owner: string): Outgoing<Report> | undefined {
    const report = this.#unsent.get(owner)
    if (!report) return undefined
    this.#unsent.delete(owner)

    for (const [address, claim] of report) {
      const isNeeded = this.#claims.has(address) && this.#ownersOf(address).includes(owner)
      if (isNeeded) {
        claim.reported = { to: owner, at: this.#context.clock.now() }
        continue
      }

      // The VIP has moved while the report waited. If it returns to this peer, the peer still needs a report.
      report.delete(address)
      if (claim.reported?.to === owner) claim.reported = undefined
    }
    if (report.size === 0) return undefined

    // A message may wait for the end of an outage, and its ages would then make old claims look new. So an empty report goes
    // first, and `#send` writes the real one only when that has arrived.
    return { message: this.#encode(new Map()), state: report }
  }

  async #send(owner: string, { message: emptyReport, state: report }: Outgoing<Report>): Promise<boolean> {
    const { membership } = this.#context
    let hasArrived = await membership?.send?.(owner, emptyReport)
    if (hasArrived !== false) hasArrived = await membership?.send?.(owner, this.#encode(report))
    if (hasArrived !== false) return true

    // The delivery retries the report. A plan that comes sooner sends it too, because the outage may have ended.
    for (const [address, claim] of report) {
      claim.reported = undefined
      this.#unreported.add(address)
      this.#queue(owner, address, claim)
    }
    return false
  }

  #encode(report: Report): Uint8Array {
    const now = this.#context.clock.now()
    const ageOf = ({ running, endedAt }: ExternalClaim): number =>
      running > 0 ? 0 : Math.floor(now - endedAt)
    const ages = [...report].map(([address, claim]) => [address, ageOf(claim)])
    return encodeMessage({ says: 'claimed', ages })
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#delivery[Symbol.dispose]()
    this.#restarts[Symbol.dispose]()
    this.#missingPeers[Symbol.dispose]()
  }
}
