import type { Speaker } from '@carillon/core'
import { watchesSegment } from '@carillon/model/unstable'
import { type Clock, type Family, familyOf, type LinkAddress, type Logger } from '@carillon/runtime'
import {
  type InterfaceVip,
  type InterfaceVipKernel,
  interfaceVipGoneMs,
  interfaceVipSeconds,
  within,
} from '@carillon/runtime/unstable'
import type { KernelRefusal, ReportRefusals } from '../../refusals/kernel-refusal.ts'
import { ReplyFilter } from './reply-filter.ts'

interface InterfaceVipsOptions {
  readonly clock: Clock
  readonly log: Logger
  readonly speaker: Pick<Speaker, 'announcers' | 'events' | 'links' | 'announcementFinder'>
  readonly kernel: InterfaceVipKernel
  readonly report: ReportRefusals
  /** Called when `isPending` has become false for some VIP. */
  readonly onAdded?: () => void
}

/** How long an address waits for its reply filter. Clients wait too, so a slower filter follows the address. */
const filterWaitMs = 50

const keyOf = (vip: InterfaceVip): string => `${vip.address}%${vip.interface}`

const isUniqueLocal = (address: string): boolean => /^f[cd][\da-f]{2}:/.test(address)

/**
 * Whether the host's own address can be the source of its connections in place of an IPv6 VIP. The kernel would choose the VIP, and a
 * failover would break them. A unique local address has global scope, but is not routed as far as a public VIP (RFC 4193).
 */
function replacesAsSource({ address, scope, usable, transient }: LinkAddress, vip: string): boolean {
  if (familyOf(vip) !== 6 || familyOf(address) !== 6) return false
  return scope === 'global' && usable && !transient && (isUniqueLocal(vip) || !isUniqueLocal(address))
}

/**
 * Adds VIPs to their interfaces as well as to lo. Such an address exists only while this host announces the VIP: the kernel
 * sends its own ARP requests from it, and would answer ARP and NDP for it without the reply filter.
 */
export class InterfaceVips implements AsyncDisposable {
  readonly #options: InterfaceVipsOptions
  readonly #filter: ReplyFilter
  #vips: readonly InterfaceVip[] = []
  #added: ReadonlyMap<string, InterfaceVip> = new Map()
  /** The VIPs that were announced in the last complete pass. */
  #settled: ReadonlySet<string> = new Set()
  #passes: Promise<void> = Promise.resolve()
  #isQueued = false
  #cancelRenewal: (() => void) | undefined
  #cancelRepeat: (() => void) | undefined

  constructor(options: InterfaceVipsOptions) {
    this.#options = options
    this.#filter = new ReplyFilter(options.kernel, options.clock, options.log)
    const changed = (): void => {
      if (this.#vips.length > 0) this.#queuePass()
    }
    options.speaker.events.on('announcements:changed', changed)
    options.speaker.events.on('plan:changed', changed)
  }

  /** Why the kernel answers ARP or NDP for a VIP that this host holds. */
  get filterFailure(): string | undefined {
    return this.#filter.failure
  }

  /** Whether a VIP has yet to be added to its interface. A refused address is not pending. */
  isPending(address: string): boolean {
    return !this.#settled.has(address) && this.#vips.some(vip => vip.address === address)
  }

  set(vips: readonly InterfaceVip[]): void {
    this.#vips = vips
    this.#queuePass()
  }

  /** See `ReplyFilter.removeUnused`. */
  removeUnusedFilter(family: Family): Promise<void> {
    return this.#filter.removeUnused(family)
  }

  #queuePass(): void {
    if (this.#isQueued) return
    this.#isQueued = true
    this.#passes = this.#passes.then(() => this.#pass())
  }

  #announced(): readonly InterfaceVip[] {
    if (this.#vips.length === 0) return []
    const announcementsOf = this.#options.speaker.announcementFinder('layer2')
    return this.#vips.filter(({ address, interface: name }) =>
      announcementsOf(address).some(({ status }) => status.via.includes(name)),
    )
  }

  #wanted(announced: readonly InterfaceVip[]): ReadonlyMap<string, InterfaceVip> {
    const { speaker } = this.#options
    const wanted = new Map<string, InterfaceVip>()
    for (const vip of announced) {
      // The links list only the addresses of other programs, which must be neither replaced nor removed.
      const addresses = speaker.links.find(({ name }) => name === vip.interface)?.addresses ?? []
      if (addresses.some(own => own.address === vip.address)) continue
      const isDeprecated = addresses.some(own => replacesAsSource(own, vip.address))
      wanted.set(keyOf(vip), { ...vip, isDeprecated })
    }
    return wanted
  }

  async #pass(): Promise<void> {
    this.#isQueued = false
    this.#cancelRenewal?.()
    const { clock, kernel, report, onAdded } = this.#options
    const before = this.#added
    const announced = this.#announced()
    const wanted = this.#wanted(announced)
    this.#added = wanted
    if ([...wanted.keys()].some(key => !before.has(key))) this.#repeatAfterExpiry()

    // An address that cannot be removed expires.
    for (const [key, vip] of before) if (!wanted.has(key)) await kernel.setAddress(vip, false).catch(() => {})
    await within(clock, filterWaitMs, this.#filter.set([...wanted.values()]))

    const refusals: KernelRefusal[] = []
    for (const vip of wanted.values())
      await kernel
        .setAddress(vip, true)
        .catch(({ message }: Error) =>
          refusals.push({ feature: 'onInterface', cause: message, addresses: [vip.address] }),
        )
    report(refusals)

    const hasNew = announced.some(({ address }) => !this.#settled.has(address))
    this.#settled = new Set(announced.map(({ address }) => address))
    if (hasNew) onAdded?.()
    if (wanted.size > 0)
      this.#cancelRenewal = clock.after((1000 * interfaceVipSeconds) / 3, () => void this.#renew())
    else this.#cancelRepeat?.()
  }

  /** Without the network thread, the VIPs leave lo. They must then expire here too, or two kernels would use them. */
  async #renew(): Promise<void> {
    await this.#options.speaker.announcers.find(watchesSegment)?.ping()
    this.#queuePass()
  }

  /** A killed owner's kernel sends ARP requests from the address until that has expired, and so wins some neighbours back. */
  #repeatAfterExpiry(): void {
    const { clock, speaker } = this.#options
    this.#cancelRepeat?.()
    this.#cancelRepeat = clock.after(interfaceVipGoneMs, () => {
      for (const announcer of speaker.announcers) if (announcer.speakers === 'one') announcer.reannounce?.()
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.set([])
    await this.#passes
    // A filter that is still there after this wait expires.
    await within(this.#options.clock, 10 * filterWaitMs, this.#filter.set([]))
  }
}
