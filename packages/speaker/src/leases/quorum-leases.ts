import { isDeepStrictEqual } from 'node:util'
import { type LeasedVips, missingVotersAdvice } from '@carillon/core/unstable'
import type { Check } from '@carillon/host'
import { defaultTiming, LeasedAddresses, leasedVipCheck, type TermStore } from '@carillon/host/unstable'
import type { AnnouncerContext } from '@carillon/model'
import type { Gauge } from '@carillon/runtime'
import { within } from '@carillon/runtime/unstable'
import { Fences } from './fences.ts'
import { LeasedVip, type LeasedVipContext, type QuorumLeaseParts } from './leased-vip.ts'
import { taskOf } from './quorum-group.ts'

/** How often the reason for a missing lease is updated. */
const reportMs = 500
/** A lease that the previous holder has to give up first takes this long at most, beyond its own duration. */
const graceMs = 1000
/** How long the leased VIPs may delay the handover of the others, for example by a check that hangs. */
const stopMs = 1000

/**
 * The leased VIPs of a node. The speakers elect an owner as for any VIP, and only that node bids for the
 * lease. It holds the VIP while it has the lease, and the kernel enforces the lease. So a wrong election can
 * delay a failover, but cannot cause two holders.
 */
export class QuorumLeases {
  /** The leased VIPs whose lease this node does not have; see `SpeakerOptions.barred`. */
  readonly barred: Set<string> = new Set()
  /** Pass it to the node as `accept.leased`. */
  readonly addresses: LeasedAddresses
  readonly #context: LeasedVipContext
  /** Every VIP that has had a lease. A reload may restore one while its last term is still being cleaned up. */
  readonly #known = new Map<string, LeasedVip>()
  /** The VIPs that need a lease now. */
  readonly #vips = new Set<LeasedVip>()
  readonly #voterGauge: Gauge
  /** Includes the VIPs that this node may not hold. */
  #allAddresses: readonly string[] = []
  #state: LeasedVips | undefined
  #running: QuorumLeaseParts | undefined
  #cancel: (() => void) | undefined
  #isStopped = false

  /** @param mark identifies the fences of this node on its host */
  constructor(context: AnnouncerContext, mark: number, terms: TermStore) {
    this.addresses = new LeasedAddresses(context.clock)
    const fences = new Fences(context, mark)
    this.#context = { ...context, addresses: this.addresses, fences, terms, changed: this.#changed }
    this.#voterGauge = context.metrics.gauge(
      'carillon_quorum_voters',
      'The voters of the leases that answer this node, that do not, and that a lease needs',
      ['state'],
    )
  }

  /** See `SpeakerOptions.leasedVips`. */
  get state(): LeasedVips | undefined {
    return this.#state
  }

  #vipOf(address: string): LeasedVip {
    const vip = this.#known.get(address) ?? new LeasedVip(address, this.#context)
    this.#known.set(address, vip)
    return vip
  }

  /** The form of a check that guards a leased VIP. */
  adapt(check: Check, address: string): Check {
    const own = { ...check, address, ...(check.id !== undefined && { id: `leased ${address} ${check.id}` }) }
    if (check.hasOwnTiming) return own
    return leasedVipCheck(own, this.#vipOf(address), this.#context.clock, this.#context.log)
  }

  /** A strict check that fails on a host that cannot enforce a lease, so that such a host is never elected. */
  checkFor(address: string): Check {
    const ask = () => this.#context.fences.failure()
    return { ...defaultTiming(1), id: `lease ${address}`, address, isStrict: true, ask }
  }

  /**
   * Makes these VIPs need a lease. The returned function ends that for all others. The VIPs change in between,
   * and `isRead` resolves when the speaker's source has that change.
   */
  replace(
    addresses: readonly string[],
    allAddresses: readonly string[] = addresses,
  ): (isRead: Promise<unknown>) => void {
    this.#allAddresses = allAddresses
    for (const vip of addresses.map(address => this.#vipOf(address))) {
      vip.isWanted = !this.#isStopped
      this.#vips.add(vip)
    }
    this.#bar()
    this.#updateState()
    this.#running?.node.speaker.replan()
    return isRead => {
      for (const vip of this.#vips)
        if (vip.isWanted && !addresses.includes(vip.address)) void this.#drop(vip, isRead)
    }
  }

  async #drop(vip: LeasedVip, isRead: Promise<unknown>): Promise<void> {
    await vip.stop({ keepsSessions: false })
    await vip.untilFenceRemoved()
    // An outdated or frozen plan still has the VIP, and would announce it without a lease.
    await isRead
    if (vip.isWanted || this.#isStopped) return
    this.#vips.delete(vip)
    this.#changed(vip)
  }

  #bar(): void {
    this.addresses.set(Array.from(this.#vips, ({ address }) => address))
    this.barred.clear()
    for (const { address, isHeld } of this.#vips) if (!isHeld) this.barred.add(address)
  }

  readonly #changed = ({ address }: LeasedVip): void => {
    this.#bar()
    this.#running?.node.speaker.faults.resolve(address, 'failed', this)
    this.#running?.node.speaker.replan()
  }

  /** Call once the node has started. */
  follow(parts: QuorumLeaseParts): void {
    const update = (): void => {
      for (const vip of this.#vips) vip.update(parts)
    }
    this.#running = parts
    parts.node.speaker.events.on('plan:changed', update)
    parts.group.onLeaderChanged(() => this.#updateState())
    update()
    this.#tick(parts)
    this.#dropInherited(parts)
  }

  /** The previous process may have kept the sessions of a VIP that has since been removed from the file. */
  #dropInherited(parts: QuorumLeaseParts): void {
    for (const address of [...this.#context.terms.keys()]) {
      const vip = this.#vipOf(address)
      const isOrdinary =
        parts.node.speaker.plan?.addresses.has(address) && !this.#allAddresses.includes(address)
      if (this.#vips.has(vip) || isOrdinary) continue
      this.#vips.add(vip)
      this.#bar()
      vip.update(parts)
      void this.#drop(vip, Promise.resolve())
    }
  }

  #updateState(): void {
    if (!this.#running || this.#isStopped) return
    const { node, group, voters } = this.#running
    const { needed = 0, missingVoters: missing = [] } = group.quorum ?? {}
    const present = voters.filter(voter => !missing.includes(voter))
    const addresses = new Set(this.#allAddresses)
    const holders = new Map<string, string>()
    for (const address of addresses) {
      const holder = group.leader(taskOf(address))
      if (holder !== undefined) holders.set(address, holder)
    }
    for (const vip of this.#vips) {
      const holder = holders.get(vip.address)
      if (holder !== undefined && holder !== node.speaker.node) vip.onOtherTerm()
    }
    const state = { addresses, holders, needed, present, missing }
    if (isDeepStrictEqual(state, this.#state)) return

    this.#state = state
    this.#voterGauge.set(present.length, { state: 'present' })
    this.#voterGauge.set(missing.length, { state: 'missing' })
    this.#voterGauge.set(needed, { state: 'needed' })
    node.speaker.replan()
  }

  #tick(parts: QuorumLeaseParts): void {
    this.#updateState()
    this.#reportMissingLeases(parts)
    for (const vip of this.#vips) vip.tick(reportMs)
    this.#cancel = this.#context.clock.after(reportMs, () => this.#tick(parts))
  }

  #reportMissingLeases({ node, group, leaseMs }: QuorumLeaseParts): void {
    const { faults, node: name } = node.speaker
    const { ready = false, needed, missingVoters = [] } = group.quorum ?? {}
    const lacksQuorum = !ready && missingVoters.length > 0
    const cause = lacksQuorum
      ? `no quorum of ${needed} voters; missing voters: ${missingVoters.join(', ')}`
      : 'the voters have not granted the lease'
    const advice = lacksQuorum ? missingVotersAdvice : `see the log of ${name}`
    for (const { address, biddingMs } of this.#vips) {
      const isOverdue = biddingMs !== undefined && (lacksQuorum || biddingMs > leaseMs + graceMs)
      const message = `node "${name}" has no lease for ${address}: ${cause}`
      if (isOverdue) faults.report({ address, code: 'failed', node: name, message, advice }, this)
      else faults.resolve(address, 'failed', this)
    }
  }

  /**
   * Gives up all leases, and closes the node. The node closes last only because the resets need its delivery:
   * the guarantee holds in any order.
   *
   * With `restart`, the sessions wait for the next process. Otherwise they are reset.
   */
  async close({ restart }: { readonly restart: boolean }, closeNode: () => Promise<void>): Promise<void> {
    this.#isStopped = true
    this.#cancel?.()
    const vips = [...this.#vips]
    const stopped = Promise.all(vips.map(vip => vip.stop({ keepsSessions: restart })))
    const { clock, log } = this.#context
    const isLate = (await within(clock, stopMs, stopped)) === undefined
    if (isLate) log.warn({}, 'timed out releasing the leased VIPs; some clients may get no reset')
    await Promise.all([closeNode(), stopped])
    await Promise.all(vips.map(vip => vip.untilFenceRemoved()))
  }
}
