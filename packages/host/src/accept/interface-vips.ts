import type { Speaker } from '@carillon/core'
import { watchesSegment } from '@carillon/model/unstable'
import { type Clock, familyOf, type LinkAddress } from '@carillon/runtime'
import { type InterfaceVip, interfaceVipSeconds, setInterfaceVip } from '@carillon/sockets/unstable'
import type { KernelRefusal, ReportRefusals } from '../refusals/kernel-refusal.ts'
import { type DeferringSpeaker, GroupDeferrals } from './group-deferrals.ts'

interface InterfaceVipsOptions {
  readonly clock: Clock
  readonly speaker: DeferringSpeaker & Pick<Speaker, 'events' | 'links' | 'announcementFinder'>
  readonly gossipPort: number
  readonly report: ReportRefusals
  /** @default the kernel of this host */
  readonly setVip?: typeof setInterfaceVip | undefined
}

type Wanted = Pick<InterfaceVip, 'address' | 'interface'>

const lifetimeMs = 1000 * interfaceVipSeconds
/** The kernel looks for expired addresses about once a second. */
const expirySlackMs = 2000

const keyOf = (vip: Wanted): string => `${vip.address}%${vip.interface}`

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
 * Adds VIPs to their interfaces as well as to lo. The kernel answers ARP and NDP for such an address, so it exists only while this
 * host announces the VIP.
 */
export class InterfaceVips implements AsyncDisposable {
  readonly #options: InterfaceVipsOptions
  readonly #deferrals: GroupDeferrals
  #vips: readonly Wanted[] = []
  #added: ReadonlyMap<string, InterfaceVip> = new Map()
  #passes: Promise<void> = Promise.resolve()
  #isQueued = false
  #cancelRenewal: (() => void) | undefined
  #cancelRepeat: (() => void) | undefined

  constructor(options: InterfaceVipsOptions) {
    this.#options = options
    this.#deferrals = new GroupDeferrals(options.clock, options.speaker)
    const changed = (): void => {
      if (this.#vips.length > 0) this.#queuePass()
    }
    options.speaker.events.on('announcements:changed', changed)
    options.speaker.events.on('plan:changed', changed)
  }

  set(vips: readonly Wanted[]): void {
    this.#vips = vips
    this.#deferrals.set(vips)
    this.#queuePass()
  }

  #queuePass(): void {
    if (this.#isQueued) return
    this.#isQueued = true
    this.#passes = this.#passes.then(() => this.#pass())
  }

  #wanted(): ReadonlyMap<string, InterfaceVip> {
    const { speaker, gossipPort } = this.#options
    const announcementsOf = speaker.announcementFinder('layer2')
    const isAnnounced = ({ address, interface: name }: Wanted): boolean =>
      announcementsOf(address).some(({ status }) => status.via.includes(name))
    const wanted = new Map<string, InterfaceVip>()
    for (const vip of this.#vips.filter(isAnnounced)) {
      // The links list only the addresses of other programs, which must be neither replaced nor removed.
      const addresses = speaker.links.find(({ name }) => name === vip.interface)?.addresses ?? []
      if (addresses.some(own => own.address === vip.address)) continue
      const isDeprecated = addresses.some(own => replacesAsSource(own, vip.address))
      wanted.set(keyOf(vip), { ...vip, gossipPort, isDeprecated })
    }
    return wanted
  }

  async #pass(): Promise<void> {
    this.#isQueued = false
    this.#cancelRenewal?.()
    const { clock, report, setVip = setInterfaceVip } = this.#options
    const before = this.#added
    const wanted = this.#vips.length === 0 ? new Map<string, InterfaceVip>() : this.#wanted()
    this.#added = wanted
    if ([...wanted.keys()].some(key => !before.has(key))) this.#repeatAfterExpiry()

    // An address that cannot be removed expires.
    for (const [key, vip] of before) if (!wanted.has(key)) await setVip(vip, false).catch(() => {})
    const refusals: KernelRefusal[] = []
    for (const vip of wanted.values())
      await setVip(vip, true).catch(({ message }: Error) =>
        refusals.push({ feature: 'onInterface', cause: message, addresses: [vip.address] }),
      )
    report(refusals)
    if (wanted.size > 0) this.#cancelRenewal = clock.after(lifetimeMs / 3, () => void this.#renew())
    else this.#cancelRepeat?.()
  }

  /** Without the network thread, the VIPs leave lo. They must then expire here too, or a standby would defer for ever. */
  async #renew(): Promise<void> {
    await this.#options.speaker.announcers.find(watchesSegment)?.ping()
    this.#queuePass()
  }

  /** If the previous owner's process was killed, its kernel answers until the address expires, and so wins some clients back. */
  #repeatAfterExpiry(): void {
    const { clock, speaker } = this.#options
    this.#cancelRepeat?.()
    this.#cancelRepeat = clock.after(lifetimeMs + expirySlackMs, () => {
      for (const announcer of speaker.announcers) if (announcer.speakers === 'one') announcer.reannounce?.()
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.set([])
    await this.#passes
  }
}
