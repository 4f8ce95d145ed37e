import type { LabelMap, Pool } from '@carillon/model'
import { matchesAny } from '@carillon/model/unstable'
import { sharedPoolName } from '../address-resources.ts'
import type { CompiledPolicy, PoolMember } from './compiled-policy.ts'

/** See `CompiledList.summaryOn`. It has one pool for all addresses whose policies are alike for one node. */
export class PoolSummary {
  readonly labels: LabelMap
  /** `policy` stands for the policies of all members. */
  readonly #groups = new Map<string, { readonly policy: CompiledPolicy; readonly members: Set<PoolMember> }>()
  #pools: readonly Pool[] | undefined

  constructor(labels: LabelMap, members: Iterable<PoolMember>) {
    this.labels = labels
    for (const member of members) this.add(member)
  }

  #keyOf({ l2Ad, bgpAd }: CompiledPolicy): string {
    const selects = [l2Ad, bgpAd].map(ad => ad && matchesAny(ad.nodeSelectors, this.labels))
    return `${selects} ${l2Ad?.interfaces}`
  }

  add(member: PoolMember): void {
    const key = this.#keyOf(member.policy)
    const group = this.#groups.get(key) ?? { policy: member.policy, members: new Set() }
    group.members.add(member)
    this.#groups.set(key, group)
    this.#pools = undefined
  }

  delete(member: PoolMember): void {
    const key = this.#keyOf(member.policy)
    const members = this.#groups.get(key)?.members
    members?.delete(member)
    if (members?.size === 0) this.#groups.delete(key)
    this.#pools = undefined
  }

  /** The same list while no member changes. */
  get pools(): readonly Pool[] {
    this.#pools ??= Array.from(this.#groups.values(), ({ policy: { l2Ad, bgpAd }, members }) => ({
      name: sharedPoolName('', true),
      labels: {},
      entries: [],
      ranges: [...members],
      autoAssign: false,
      avoidBuggyIPs: false,
      l2Advertisements: l2Ad ? [l2Ad] : [],
      bgpAdvertisements: bgpAd ? [bgpAd] : [],
    }))
    return this.#pools
  }
}
