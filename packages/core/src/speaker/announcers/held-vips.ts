import type { Advertisement, VipStatus } from '@carillon/model'
import { answersLocally } from '@carillon/model/unstable'
import { familyOf } from '@carillon/runtime'
import { differingElements, holdsVip, sameSet, sortedIndexOf } from '@carillon/runtime/unstable'
import type { AnnouncePolicy } from '../inputs/rejoin/policy.ts'
import type { AnnouncerRunner } from './announcer-runner.ts'

type Policy = Pick<AnnouncePolicy, 'isPaused' | 'probesFirst'> & {
  readonly barred: ReadonlySet<string>
  /** Withheld like a VIP in its first probes. */
  readonly awaited?: ReadonlySet<string>
}

/**
 * Decides for which of its elected VIPs this node does the owner's work. While the node probes first, that follows the VIP state
 * machines of ARP and NDP, so that `lo`, hooks, events, ownership claims and custom announcers agree with the wire.
 */
export class HeldVips {
  /** The announcers that probe. They get all elected VIPs, and the other layer 2 announcers follow their results. */
  readonly probers: readonly AnnouncerRunner[]
  /** The VIPs that this node holds. Without probing, this is the planner's list itself. */
  held: readonly Advertisement[] = []
  /** `held`, and the VIPs in their first probes: the host must accept a VIP before its first announcement. */
  accepted: readonly Advertisement[] = []
  #elected: readonly Advertisement[] = []
  #withheld: ReadonlySet<string> = new Set()
  #refused: ReadonlySet<string> = new Set()

  constructor(runners: readonly AnnouncerRunner[]) {
    this.probers = runners.filter(({ announcer }) => announcer.askFirst && answersLocally(announcer))
  }

  /** The VIPs for which `withholds` is true. A new set after each change. */
  get withheld(): ReadonlySet<string> {
    return this.#withheld
  }

  /** Whether this node is elected for the VIP, but is paused, barred, probing or deferring. */
  withholds(address: string): boolean {
    return this.#withheld.has(address)
  }

  /** Whether this node withholds the VIP, and does not accept it either. */
  refuses(address: string): boolean {
    return this.#refused.has(address)
  }

  /** Whether this node serves a VIP on a working link, although it is isolated. */
  get isAnyVerified(): boolean {
    return this.#hasState(({ cause }) => cause === 'verified')
  }

  /** Whether this isolated node is elected for VIPs, but has no sign that it serves any of them. */
  get areAllInDoubt(): boolean {
    return this.#hasState(() => true) && !this.isAnyUncontested(() => true)
  }

  /** Whether this isolated node serves a matching VIP that no other host claims. */
  isAnyUncontested(matches: (address: string) => boolean): boolean {
    return this.#hasState(
      ({ name, isContested }, address) => name === 'active' && !isContested && matches(address),
    )
  }

  #hasState(matches: (state: VipStatus, address: string) => boolean): boolean {
    return this.probers.some(runner => {
      const statusOf = runner.statusFinder()
      return runner.desired.some(({ address }) => {
        const state = statusOf(address)?.vip
        return state !== undefined && matches(state, address)
      })
    })
  }

  /** Returns a function that finds the state of one VIP. Use it before the announcers change again. */
  stateFinder(): (address: string) => VipStatus | undefined {
    const finders = this.probers.map(runner => runner.statusFinder())
    return address => finders.map(statusOf => statusOf(address)?.vip).find(state => state !== undefined)
  }

  /** The state of each VIP, while this node probes first. */
  states(): readonly (readonly [address: string, state: VipStatus])[] {
    return this.probers.flatMap(runner =>
      runner.status().flatMap(({ address, vip }) => (vip ? [[address, vip] as const] : [])),
    )
  }

  /** Returns the VIPs for which `withholds` has changed. */
  update(elected: readonly Advertisement[], policy: Policy): readonly string[] {
    const { withheld, refused } = this.#restrictions(elected, policy)
    const changed = differingElements(this.#withheld, withheld)
    const hasSameVips = elected === this.#elected
    const without = (addresses: ReadonlySet<string>): readonly Advertisement[] =>
      addresses.size === 0 ? elected : elected.filter(({ address }) => !addresses.has(address))
    if (changed.length > 0) this.#withheld = withheld
    if (!hasSameVips || changed.length > 0) this.held = without(withheld)
    if (!hasSameVips || !sameSet(refused, this.#refused)) this.accepted = without(refused)
    this.#refused = refused
    this.#elected = elected
    return changed
  }

  /** The elected VIPs that this node does not hold, and those of them that it does not accept either. */
  #restrictions(
    elected: readonly Advertisement[],
    { isPaused, probesFirst, barred, awaited }: Policy,
  ): Record<'withheld' | 'refused', ReadonlySet<string>> {
    const silent = isPaused
      ? elected
      : barred.size > 0
        ? elected.filter(({ address }) => barred.has(address))
        : []
    const withheld = new Set(silent.map(({ address }) => address))
    const refused = new Set(withheld)
    if (awaited?.size) for (const { address } of elected) if (awaited.has(address)) withheld.add(address)
    for (const runner of probesFirst ? this.probers : []) {
      const statusOf = runner.statusFinder()
      for (const { address } of elected) {
        if (!runner.announcer.families.includes(familyOf(address))) continue
        const status = statusOf(address)
        // The prober has no state for a VIP until it has learned that it must probe.
        const holds = status?.vip
          ? holdsVip(status.vip)
          : status?.state === 'announced' || this.#holds(address)
        if (!holds) withheld.add(address)
        if (status?.vip?.name === 'deferring') refused.add(address)
      }
    }
    return { withheld, refused }
  }

  #holds(address: string): boolean {
    return this.held[sortedIndexOf(this.held, each => each.address, address)]?.address === address
  }
}
