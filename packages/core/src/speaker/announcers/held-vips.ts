import type { Advertisement, VipStatus } from '@carillon/model'
import { answersLocally } from '@carillon/model/unstable'
import { familyOf } from '@carillon/runtime'
import { holdsVip, sameSet } from '@carillon/runtime/unstable'
import type { AnnouncePolicy } from '../inputs/rejoin/policy.ts'
import type { AnnouncerRunner } from './announcer-runner.ts'

/**
 * Decides for which of its elected VIPs this node does the owner's work. While the node probes first, that follows the VIP state
 * machines of ARP and NDP, so that `lo`, hooks, events, claims and custom announcers agree with the wire.
 */
export class HeldVips {
  /** The announcers that probe. They get all elected VIPs, and the other layer 2 announcers follow their results. */
  readonly probers: readonly AnnouncerRunner[]
  /** The VIPs that this node holds. Without probing, this is the planner's list itself. */
  held: readonly Advertisement[] = []
  /** `held`, and the VIPs in their first probes: the host must accept a VIP before its first announcement. */
  accepted: readonly Advertisement[] = []
  #withheld: ReadonlySet<string> = new Set()

  constructor(runners: readonly AnnouncerRunner[]) {
    this.probers = runners.filter(({ announcer }) => announcer.askFirst && answersLocally(announcer))
  }

  /** Whether this node is elected for the VIP, but is paused, probing or deferring. */
  withholds(address: string): boolean {
    return this.#withheld.has(address)
  }

  /** Whether this node serves a VIP on a working link, although it is isolated. */
  get isAnyVerified(): boolean {
    return this.states().some(([, { cause }]) => cause === 'verified')
  }

  /** Whether this isolated node is elected for VIPs, but has no sign that it serves any of them. */
  get areAllInDoubt(): boolean {
    const states = this.states()
    return states.length > 0 && states.every(([, { name, isContested }]) => name !== 'active' || isContested)
  }

  /** The state of each VIP, while this node probes first. */
  states(): readonly (readonly [address: string, state: VipStatus])[] {
    return this.probers.flatMap(runner =>
      runner.status().flatMap(({ address, vip }) => (vip ? [[address, vip] as const] : [])),
    )
  }

  /** Returns whether the set of withheld VIPs has changed. */
  update(
    elected: readonly Advertisement[],
    { isPaused, probesFirst }: Pick<AnnouncePolicy, 'isPaused' | 'probesFirst'>,
  ): boolean {
    const withheld = new Set(isPaused ? elected.map(({ address }) => address) : [])
    const refused = new Set(withheld)
    const wasHeld = new Set(probesFirst ? this.held.map(({ address }) => address) : [])
    for (const runner of probesFirst ? this.probers : []) {
      const statuses = new Map(runner.status().map(status => [status.address, status]))
      for (const { address } of elected) {
        if (!runner.announcer.families.includes(familyOf(address))) continue
        const { vip, state } = statuses.get(address) ?? {}
        if (!(vip ? holdsVip(vip) : state === 'announced' || wasHeld.has(address))) withheld.add(address)
        if (vip?.name === 'deferring') refused.add(address)
      }
    }
    const without = (addresses: ReadonlySet<string>): readonly Advertisement[] =>
      addresses.size === 0 ? elected : elected.filter(({ address }) => !addresses.has(address))
    const before = this.#withheld
    this.#withheld = withheld
    this.held = without(withheld)
    this.accepted = without(refused)
    return !sameSet(before, withheld)
  }
}
