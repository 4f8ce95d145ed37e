import type { Plan } from '@carillon/model'
import { dutyOf } from '@carillon/model/unstable'
import { type CarillonError, type Clock, familyOf, type Logger } from '@carillon/runtime'
import type { RouteRetention } from '@carillon/runtime/unstable'
import { type ArpSettings, type Loopback, sameList } from '@carillon/runtime/unstable'
import { localTable } from '@carillon/sockets/unstable'
import type { KernelReconciler } from '../../reconciler/kernel-reconciler.ts'
import type { KernelRefusal } from '../../refusals/kernel-refusal.ts'
import type { OpenInThread } from '../accept-thread.ts'
import type { DeliveryBackend } from '../delivery-backend.ts'
import { servedAddresses } from '../targets.ts'
import {
  type AcceptedAddresses,
  AddressReconciler,
  type AddressState,
  type ReconcilerEvents,
} from './address-reconciler.ts'
import { decodeMark, encodeMark, type Mark, markedPort, settingsToRestore, strict } from './arp-settings.ts'
import type { LeasedAddresses } from './leased-addresses.ts'

/** The fence around all VIPs of a delivery. It is disposed after they have left this host. */
export interface DeliveryFence extends AsyncDisposable {
  /** Called while the VIPs are still on this host. Never rejects. */
  endSessions(): Promise<void>
}

export interface LoopbackOptions {
  readonly loopback: Loopback
  /** The name of this node, by which a handover to another node is recognized. */
  readonly node?: string
  readonly clock: Clock
  readonly log: Logger
  /** Identifies this speaker among the speakers on the host. */
  readonly gossipPort: number
  /** See `LocalDeliveryOptions`. */
  readonly lifetimeSeconds?: number | undefined
  /** @default the addresses are added and renewed in this thread */
  readonly openInThread?: OpenInThread | undefined
  /** The VIPs that are the source of a route. They are never local routes, because Linux removes such a route only with an address. */
  readonly pinned?: (() => readonly string[]) | undefined
  readonly leased?: LeasedAddresses | undefined
  /** The stall timeout of the speaker, if that also limits the BGP hold time. */
  readonly stallTimeoutMs?: number | undefined
  /** Fences the addresses from before they are added until they are removed. Another program's address is then an error, because it would outlast the fence. */
  readonly openFence?: ((loopback: Loopback, mark: number) => Promise<DeliveryFence>) | undefined
  /** Restores the addresses and ARP settings if another program changes them. Absent: nothing is restored. */
  readonly keeper?: Pick<KernelReconciler, 'add'>
}

const noAddresses: ReadonlySet<string> = new Set()

/** The index of lo, in every network namespace. */
const loopbackIndex = 1

/**
 * Poll interval for the ARP sysctls, which have no change events. Short, because a reset makes the kernel
 * reply to ARP for VIPs.
 */
const arpPollIntervalMs = 1000

/** A marker address that is on lo while the speaker runs. Its metric preserves the original ARP settings across a crash. */
const markerOf = (port: number): string =>
  port === 0 ? '127.74.72.1' : `127.75.${Math.floor(port / 256)}.${port % 256}`

/**
 * Makes this host accept the announced VIPs, for processes that listen here; see `AddressReconciler`. Enables strict ARP: the
 * kernel must not reply for a VIP, which can fail over at any moment.
 */
export class LoopbackBackend implements DeliveryBackend {
  readonly via = 'lo'
  readonly acceptanceId: number | undefined
  onChange: DeliveryBackend['onChange'] = () => {}
  isExpiring = false
  readonly #options: LoopbackOptions
  readonly #port: number
  readonly #marker: string
  /** The states that `#addresses` has reported. */
  readonly #accepted = new Set<string>()
  readonly #errors = new Map<string, CarillonError>()
  #addresses: AcceptedAddresses | undefined
  #starting: Promise<void> | undefined
  #plan: Plan | undefined
  #pinned: readonly string[] = []
  #wanted: ReadonlySet<string> | undefined
  #routed = noAddresses
  #keepsRouted = false
  #originalArp: ArpSettings = { ignore: 0, announce: 0 }
  #fence: DeliveryFence | undefined
  #registrations: readonly Disposable[] = []

  constructor(options: LoopbackOptions) {
    this.#options = options
    this.#port = markedPort(options.gossipPort)
    this.#marker = markerOf(this.#port)
    this.acceptanceId = options.openInThread ? this.#port : undefined
  }

  async start(): Promise<void> {
    const { loopback, keeper, openFence } = this.#options
    const { arp } = loopback
    this.#originalArp = (await this.#listMarked()).at(-1)?.mark.before ?? arp.read()
    this.#updateOriginalArp()
    const refused = await this.#addMarker()
    if (refused && refused.code !== 'EEXIST') throw refused
    try {
      await arp.write(strict(this.#originalArp))
    } catch (error) {
      await this.#removeMarker()
      throw error
    }
    try {
      this.#fence = await openFence?.(loopback, this.#port)
      // The network thread starts with the first plan, because creating a speaker must not wait for a simulated clock.
      if (!this.#options.openInThread) await this.#start()
    } catch (error) {
      await this[Symbol.asyncDispose]()
      throw error
    }
    if (!keeper) return
    this.#registrations = [
      keeper.add({
        name: 'the addresses on lo',
        isHit: ({ kind, of }) =>
          (kind === 'address' && of === loopbackIndex) || (kind === 'route' && of === localTable),
        // Listing thousands of routes takes time, and every removal has an event.
        checkMs: 60_000,
        look: () => this.#restore(),
      }),
      keeper.add({
        name: 'the settings of ARP',
        checkMs: arpPollIntervalMs,
        isHit: () => false,
        look: async () => ((await arp.write(strict(this.#updateOriginalArp()))) ? 1 : 0),
      }),
    ]
  }

  #start(openInThread?: OpenInThread): Promise<void> {
    if (this.#starting) return this.#starting
    this.#addresses = this.#openAddresses(openInThread)
    this.#options.leased?.attach(this.#addresses)
    this.#starting = this.#addresses.start()
    return this.#starting
  }

  #openAddresses(openInThread: OpenInThread | undefined): AcceptedAddresses {
    const { loopback, clock, log, lifetimeSeconds, stallTimeoutMs } = this.#options
    const isFenced = this.#fence !== undefined
    const settings = {
      port: this.#port,
      metric: this.#metric,
      marker: this.#marker,
      lifetimeSeconds,
      isFenced,
      stallTimeoutMs,
    }
    const events: ReconcilerEvents = {
      changed: states => this.#record(states),
      failed: error => log.error({ err: error }, 'cannot update the addresses on lo'),
      blocked: isBlocked => {
        if (isBlocked)
          log.warn({}, 'the VIPs may expire: no BGP routes are announced until the network thread responds')
        this.isExpiring = isBlocked
        this.onChange([])
      },
    }
    return openInThread?.(settings, events) ?? new AddressReconciler({ loopback, clock, ...events }, settings)
  }

  /** Updates and returns the settings to restore on exit, which another program may have changed. */
  #updateOriginalArp(): ArpSettings {
    this.#originalArp = settingsToRestore(
      this.#originalArp,
      strict(this.#originalArp),
      this.#options.loopback.arp.read(),
    )
    return this.#originalArp
  }

  get #metric(): number {
    return encodeMark({ port: this.#port, before: this.#originalArp })
  }

  accept(addresses: ReadonlySet<string>, routed: ReadonlySet<string> = noAddresses): void {
    // A fenced address ends with its term, whatever the routers do.
    if (!this.#fence) this.#setRouted(routed)

    const before = this.#wanted
    const added = [...addresses].filter(address => !before?.has(address))
    const removed = [...(before ?? [])].filter(address => !addresses.has(address))
    const handedOver = removed.filter(address => this.#isHandedOver(address))
    this.#wanted = addresses
    // The first call also removes the VIPs of a crashed process.
    if (!before || added.length + removed.length > 0) this.#addresses?.want(added, removed, handedOver)
  }

  #setRouted(routed: ReadonlySet<string>): void {
    const before = this.#routed
    const added = [...routed].filter(address => !before.has(address))
    const removed = [...before].filter(address => !routed.has(address))
    this.#routed = routed
    if (added.length + removed.length > 0) this.#addresses?.route({ added, removed })
  }

  setRetention(retention: RouteRetention): void {
    this.#addresses?.route({ retention })
  }

  keepRouted(): void {
    this.#keepsRouted = true
  }

  #isHandedOver(address: string): boolean {
    const { node = '' } = this.#options
    const { unable, drained } = this.#plan?.nodes.get(node)?.inability ?? {}
    // A node that is silent because it is isolated must not keep serving its side of a partition.
    if (unable?.[dutyOf(familyOf(address))] !== undefined && !drained) return false
    return (this.#plan?.addresses.get(address)?.node ?? node) !== node
  }

  endHandovers(addresses: readonly string[], isAnnounced: (address: string) => boolean): void {
    const lingering = addresses.filter(address => this.#accepted.has(address) && !this.#wanted?.has(address))
    const ended = lingering.filter(isAnnounced)
    if (ended.length > 0) this.#addresses?.want([], ended)
  }

  async planned(plan: Plan): Promise<void> {
    this.#plan = plan
    const started = this.#start(this.#options.openInThread)
    const pinned = this.#options.pinned?.() ?? []
    if (!sameList(pinned, this.#pinned)) this.#addresses?.pin(pinned)
    this.#pinned = pinned
    await started
    if (this.#errors.size === 0) return
    const served = new Set(servedAddresses(plan).map(({ address }) => address))
    this.#addresses?.abandon([...this.#errors.keys()].filter(address => !served.has(address)))
  }

  refusals(): readonly KernelRefusal[] {
    return [...this.#errors].map(([address, { message }]) => ({
      feature: 'local delivery',
      cause: message,
      addresses: [address],
    }))
  }

  stateOf(address: string): AddressState {
    return this.#accepted.has(address) ? 'accepted' : (this.#errors.get(address) ?? 'pending')
  }

  #record(states: Parameters<ReconcilerEvents['changed']>[0]): void {
    const [logged] = this.#errors.values()
    for (const [address, state] of states) {
      if (state === 'accepted') this.#accepted.add(address)
      else this.#accepted.delete(address)
      if (typeof state === 'string') this.#errors.delete(address)
      else this.#errors.set(address, state)
    }
    this.onChange(states.map(([address]) => address))
    const [first] = this.#errors.values()
    if (first && first.message !== logged?.message)
      this.#options.log.error(
        { err: first, addresses: this.#errors.size },
        'cannot add addresses to lo; retrying',
      )
  }

  async #restore(): Promise<number> {
    const hasMarker = await this.#hasMarker()
    const isOpen = this.#registrations.length > 0
    if (!isOpen) return 0
    if (!hasMarker) await this.#addMarker()
    return (await this.#addresses?.restore()) ?? 0
  }

  /**
   * The addresses of this speaker, and the markers of other speakers. The metric alone does not identify another speaker:
   * its range includes values that administrators choose, such as 1000000.
   */
  async #listMarked(): Promise<readonly { readonly address: string; readonly mark: Mark }[]> {
    return (await this.#options.loopback.list()).flatMap(({ address, metric }) => {
      const mark = decodeMark(metric)
      return mark && (mark.port === this.#port || address === markerOf(mark.port)) ? { address, mark } : []
    })
  }

  async #hasMarker(): Promise<boolean> {
    return (await this.#listMarked()).some(
      ({ address, mark }) => address === this.#marker && mark.port === this.#port,
    )
  }

  async #addMarker(): Promise<CarillonError | undefined> {
    const [error] = await this.#options.loopback.change([
      { add: true, address: this.#marker, metric: this.#metric },
    ])
    return error
  }

  async #removeMarker(): Promise<void> {
    const hasMarker = await this.#hasMarker()
    if (hasMarker) await this.#options.loopback.change([{ add: false, address: this.#marker }])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const registration of this.#registrations) registration[Symbol.dispose]()
    this.#registrations = []
    // Also without a plan, the VIPs of a crashed process must go before the ARP settings are restored.
    await this.#start().catch(() => {})
    if (this.#fence) await this.#fence.endSessions()
    const hasKept = await this.#addresses?.close(this.#keepsRouted)
    this.#options.leased?.detach()
    this.#accepted.clear()
    this.#errors.clear()
    await this.#fence?.[Symbol.asyncDispose]()
    // The remaining VIPs need strict ARP, and the next process needs the marker to restore the settings.
    if (hasKept) return

    // Another speaker on this host still needs strict ARP. The marker goes first, or two speakers that stop together
    // would each leave the settings to the other.
    await this.#removeMarker()
    const isAlone = (await this.#listMarked()).every(({ mark }) => mark.port === this.#port)
    if (isAlone) await this.#options.loopback.arp.write(this.#updateOriginalArp())
  }
}
