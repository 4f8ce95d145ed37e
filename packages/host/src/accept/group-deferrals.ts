import type { Speaker } from '@carillon/core'
import type { Plan } from '@carillon/model'
import { type GroupDeferral, watchesSegment } from '@carillon/model/unstable'
import { type Clock, familyOf } from '@carillon/runtime'
import { type InterfaceVip, interfaceVipSeconds } from '@carillon/sockets/unstable'

export type DeferringSpeaker = Pick<Speaker, 'node' | 'plan' | 'announcers' | 'withholds'>
type Vip = Pick<InterfaceVip, 'address' | 'interface'>

const intervalMs = 500
const replyMs = 100
/** A probe without a clear result is repeated after a back-off of up to this. */
const maxRetryMs = 30_000
/**
 * An owner that answers for longer has renewed its address, so its speaker runs. It then answers for each
 * member on a working link by itself, and the standby must take the others.
 */
const maxDeferralMs = interfaceVipSeconds * 1000 + 2 * intervalMs

interface Owner {
  readonly node: string
  mac?: string | undefined
  probes: number
  probeAt: number
  lastElectedAt: number
}

/** A VIP whose probes stand for its sync group. */
interface Sentinel extends Vip {
  readonly others: readonly string[]
}

/** A kernel answers for all VIPs of one interface and family alike, so one of them suffices for each group. */
function sentinelsOf(vips: readonly Vip[], plan: Plan): readonly Sentinel[] {
  const groups = new Map<string, string[]>()
  for (const { syncGroup, addresses } of plan.services.values()) {
    if (syncGroup === undefined) continue
    const members = groups.get(syncGroup) ?? []
    members.push(...addresses)
    groups.set(syncGroup, members)
  }

  const sentinels = new Map<string, Sentinel>()
  for (const vip of vips) {
    const group = plan.services.get(plan.addresses.get(vip.address)?.decidedBy ?? '')?.syncGroup
    const key = `${group} ${vip.interface} ${familyOf(vip.address)}`
    if (group === undefined || sentinels.has(key)) continue
    const others = groups.get(group)?.filter(member => member !== vip.address) ?? []
    if (others.length > 0) sentinels.set(key, { ...vip, others })
  }
  return [...sentinels.values()]
}

/**
 * Keeps a standby from splitting a sync group. If the owner's speaker hangs, its kernel still answers for the
 * members with `onInterface`, and an isolated standby defers to it. So the standby learns the owner's MAC
 * address in advance, by which ARP and NDP tell that kernel from a foreign device, and defer for all members.
 */
export class GroupDeferrals {
  readonly #clock: Clock
  readonly #speaker: DeferringSpeaker
  readonly #owners = new Map<string, Owner>()
  #vips: readonly Vip[] = []
  #sentinels: readonly Sentinel[] = []
  /** The plan from which `#sentinels` are derived. */
  #plan: Plan | undefined
  #cancel: (() => void) | undefined

  constructor(clock: Clock, speaker: DeferringSpeaker) {
    this.#clock = clock
    this.#speaker = speaker
  }

  /** @param vips those with `onInterface`. An empty list stops the timer. */
  set(vips: readonly Vip[]): void {
    if (vips.length + this.#vips.length === 0) return
    this.#vips = vips
    this.#plan = undefined
    this.#update()
  }

  /** Repeats, which also informs a network thread that has restarted. */
  #update(): void {
    const { plan, announcers } = this.#speaker
    if (plan && plan !== this.#plan) this.#selectSentinels(plan)
    const deferrals = plan ? this.#sentinels.flatMap(vip => this.#deferralOf(vip, plan) ?? []) : []
    for (const announcer of announcers.filter(watchesSegment)) announcer.setGroupDeferrals(deferrals)
    this.#cancel?.()
    if (this.#vips.length > 0) this.#cancel = this.#clock.after(intervalMs, () => this.#update())
  }

  #selectSentinels(plan: Plan): void {
    this.#plan = plan
    this.#sentinels = sentinelsOf(this.#vips, plan)
    const current = new Set(this.#vips.map(({ address }) => address))
    for (const address of this.#owners.keys()) if (!current.has(address)) this.#owners.delete(address)
  }

  #deferralOf(vip: Sentinel, plan: Plan): GroupDeferral | undefined {
    const { address, others } = vip
    // While this node is elected, the entry stays that of the previous owner.
    const node = plan.addresses.get(address)?.node
    if (node !== undefined && node !== this.#speaker.node) void this.#learn(vip, node)
    else if (!this.#speaker.withholds(address)) this.#owners.delete(address)
    const owner = this.#owners.get(address)
    if (owner?.mac === undefined) return undefined
    if (this.#clock.now() - owner.lastElectedAt > maxDeferralMs) return undefined
    return { address, mac: owner.mac, others }
  }

  async #learn({ address, interface: name }: Vip, node: string): Promise<void> {
    const known = this.#owners.get(address)
    const now = this.#clock.now()
    const owner =
      known?.node === node ? known : { node, probes: 0, probeAt: now + intervalMs, lastElectedAt: now }
    owner.lastElectedAt = now
    this.#owners.set(address, owner)
    if (owner.mac !== undefined || now < owner.probeAt) return

    owner.probeAt = now + Math.min(maxRetryMs, intervalMs * 2 ** owner.probes)
    owner.probes++
    const prober = this.#speaker.announcers.find(
      each => each.resolve && each.families.includes(familyOf(address)),
    )
    const answers = await prober?.resolve?.({ address, interfaces: [name], waitMs: replyMs })
    // With several replies, one is from a foreign device, or from an earlier owner.
    if (answers?.length === 1) owner.mac = answers[0]?.mac
  }
}
