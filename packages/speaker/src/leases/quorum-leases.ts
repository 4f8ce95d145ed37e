import type { LeasedVips } from '@carillon/core/unstable'
import type { Check } from '@carillon/host'
import { defaultTiming, LeasedAddresses, leasedVipCheck, type TermStore } from '@carillon/host/unstable'
import type { AnnouncerContext } from '@carillon/model'
import { within } from '@carillon/runtime/unstable'
import { Fences } from './fences.ts'
import { LeaseReport } from './lease-report.ts'
import { LeasedVip, type LeasedVipContext, type QuorumLeaseParts } from './leased-vip.ts'

/** Interval at which the reports and the kept sessions are updated. */
const tickMs = 500
/** How long the leased VIPs may delay the handover of the others, for example by a check that hangs. */
const stopMs = 1000

/**
 * The leased VIPs of a node. The speakers elect an owner as for any VIP, and only that node bids for the
 * lease. It holds the VIP while it has the lease, and the kernel enforces the lease. So a wrong election can
 * delay a failover, but cannot cause two holders.
 *
 * This class keeps the set of those VIPs across reloads. `LeasedVip` runs the terms of one VIP.
 *
 * Invariant: a VIP stays in the set, and so is barred without a lease, until its fence is gone and no plan can
 * have the VIP.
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
  readonly #report: LeaseReport
  /** The leased VIPs of the whole cluster, including those that this node may not hold. */
  #allAddresses: ReadonlySet<string> = new Set()
  /** Set once the node has started. */
  #parts: QuorumLeaseParts | undefined
  #cancelTick: (() => void) | undefined
  #isStopped = false

  /** @param mark identifies the fences of this node on its host */
  constructor(context: AnnouncerContext, mark: number, terms: TermStore) {
    this.addresses = new LeasedAddresses(context.clock)
    const fences = new Fences(context, mark)
    this.#context = { ...context, addresses: this.addresses, fences, terms, changed: this.#onVipChanged }
    this.#report = new LeaseReport(context.metrics)
  }

  /** See `SpeakerOptions.leasedVips`. */
  get state(): LeasedVips | undefined {
    return this.#report.state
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
    this.#allAddresses = new Set(allAddresses)
    for (const vip of addresses.map(address => this.#vipOf(address))) {
      vip.isWanted = !this.#isStopped
      this.#vips.add(vip)
    }
    this.#updateBarred()
    this.#updateState()
    this.#parts?.node.speaker.replan()
    return isRead => {
      for (const vip of this.#vips)
        if (vip.isWanted && !addresses.includes(vip.address)) void this.#drop(vip, isRead)
    }
  }

  /** Ends the term of a VIP that a reload has removed. A further reload may restore the VIP meanwhile. */
  async #drop(vip: LeasedVip, isRead: Promise<unknown>): Promise<void> {
    await vip.stop({ keepsSessions: false })
    await vip.untilFenceRemoved()
    // An outdated or frozen plan still has the VIP, and would announce it without a lease.
    await isRead
    if (vip.isWanted || this.#isStopped) return
    this.#vips.delete(vip)
    this.#onVipChanged(vip)
  }

  #updateBarred(): void {
    this.addresses.set(Array.from(this.#vips, ({ address }) => address))
    this.barred.clear()
    for (const { address, isHeld } of this.#vips) if (!isHeld) this.barred.add(address)
  }

  readonly #onVipChanged = ({ address }: LeasedVip): void => {
    this.#updateBarred()
    if (!this.#parts) return
    this.#report.resolveFault(this.#parts, address)
    this.#parts.node.speaker.replan()
  }

  /** Call once the node has started. */
  follow(parts: QuorumLeaseParts): void {
    const update = (): void => {
      for (const vip of this.#vips) vip.update(parts)
    }
    this.#parts = parts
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
      // The file still has this VIP, but without a lease, so its sessions continue.
      const isOrdinary = parts.node.speaker.plan?.addresses.has(address) && !this.#allAddresses.has(address)
      if (this.#vips.has(vip) || isOrdinary) continue
      this.#vips.add(vip)
      this.#updateBarred()
      vip.update(parts)
      void this.#drop(vip, Promise.resolve())
    }
  }

  /** Follows the holders of the leases, and passes them to the election. */
  #updateState(): void {
    if (!this.#parts || this.#isStopped) return
    const { speaker } = this.#parts.node
    const hasChanged = this.#report.update(this.#parts, this.#allAddresses)
    for (const vip of this.#vips) {
      const holder = this.state?.holders.get(vip.address)
      if (holder !== undefined && holder !== speaker.node) vip.onOtherTerm()
    }
    if (hasChanged) speaker.replan()
  }

  #tick(parts: QuorumLeaseParts): void {
    this.#updateState()
    this.#report.updateFaults(parts, this.#vips)
    for (const vip of this.#vips) vip.tick(tickMs)
    this.#cancelTick = this.#context.clock.after(tickMs, () => this.#tick(parts))
  }

  /**
   * Gives up all leases, and closes the node. The node closes last only because the resets need its delivery:
   * the guarantee holds in any order.
   *
   * With `restart`, the sessions wait for the next process. Otherwise they are reset.
   */
  async close({ restart }: { readonly restart: boolean }, closeNode: () => Promise<void>): Promise<void> {
    this.#isStopped = true
    this.#cancelTick?.()
    const vips = [...this.#vips]
    const stopped = Promise.all(vips.map(vip => vip.stop({ keepsSessions: restart })))
    const { clock, log } = this.#context
    const isLate = (await within(clock, stopMs, stopped)) === undefined
    if (isLate) log.warn({}, 'timed out releasing the leased VIPs; some clients may get no reset')
    await Promise.all([closeNode(), stopped])
    await Promise.all(vips.map(vip => vip.untilFenceRemoved()))
  }
}
