import type { Plan } from '@carillon/model'
import { CarillonError, type Clock, type Logger } from '@carillon/runtime'
import {
  type ArpSettings,
  type Loopback,
  type LoopbackChange,
  sameSet,
  sleep,
} from '@carillon/runtime/unstable'
import type { KernelReconciler } from '../reconciler/kernel-reconciler.ts'
import type { KernelRefusal } from '../refusals/kernel-refusal.ts'
import { decodeMark, encodeMark, type Mark, markedPort, settingsToRestore, strict } from './arp-settings.ts'
import type { DeliveryBackend } from './delivery-backend.ts'
import { AddressRenewal, type OpenRenewal, type Renewal } from './renewal.ts'
import { servedAddresses } from './targets.ts'

export interface LoopbackOptions {
  readonly loopback: Loopback
  readonly clock: Clock
  readonly log: Logger
  /** Identifies this speaker among the speakers on the host. */
  readonly gossipPort: number
  /** See `LocalDeliveryOptions`. */
  readonly lifetimeSeconds?: number | undefined
  /** @default the lifetime is renewed in this thread */
  readonly openRenewal?: OpenRenewal | undefined
  /** Fences the addresses from before they are added until they are removed. Another program's address is then an error, because it would outlast the fence. */
  readonly openFence?: ((loopback: Loopback, mark: number) => Promise<AsyncDisposable>) | undefined
  /** Restores the addresses and ARP settings if another program changes them. Absent: nothing is restored. */
  readonly keeper?: Pick<KernelReconciler, 'add'>
}

/** The index of lo, in every network namespace. */
const loopbackIndex = 1

/** How long a released address stays on lo, so that replies in flight can still be sent. */
const lingerMs = 300

const retryMs = 5000

/**
 * Poll interval for the ARP sysctls, which have no change events. Short, because a reset makes the kernel
 * reply to ARP for VIPs.
 */
const arpPollIntervalMs = 1000

/** A marker address that is on lo while the speaker runs. Its metric preserves the original ARP settings across a crash. */
const markerOf = (port: number): string =>
  port === 0 ? '127.74.72.1' : `127.75.${Math.floor(port / 256)}.${port % 256}`

/**
 * Adds the announced VIPs to lo, for processes that listen on this host. An address that another program
 * added is never removed. Enables strict ARP: the kernel must not reply for a VIP, which can fail over at any
 * moment.
 */
export class LoopbackBackend implements DeliveryBackend {
  readonly via = 'lo'
  onChange: DeliveryBackend['onChange'] = () => {}
  readonly #options: LoopbackOptions
  readonly #port: number
  readonly #marker: string
  /** Addresses that this speaker added to lo. */
  readonly #held = new Set<string>()
  /** Desired addresses that another program had already added. */
  readonly #foreign = new Set<string>()
  readonly #adding = new Set<string>()
  /** Addresses that the kernel refused. They are retried while the plan has them, so that this host can become eligible again. */
  readonly #errors = new Map<string, CarillonError>()
  #wanted: ReadonlySet<string> = new Set()
  #originalArp: ArpSettings = { ignore: 0, announce: 0 }
  #cancelRetry: (() => void) | undefined
  #renewal: Renewal | undefined
  #fence: AsyncDisposable | undefined
  #registrations: readonly Disposable[] = []
  #changes: Promise<unknown> = Promise.resolve()

  constructor(options: LoopbackOptions) {
    this.#options = options
    this.#port = markedPort(options.gossipPort)
    this.#marker = markerOf(this.#port)
  }

  async start(): Promise<void> {
    const { loopback } = this.#options
    const { arp } = loopback
    this.#originalArp = arp.read()
    for (const { address, mark } of await this.#listMarked()) {
      this.#originalArp = mark.before
      // Adopt the addresses of a crashed process.
      if (mark.port === this.#port && address !== this.#marker) this.#held.add(address)
    }
    this.#updateOriginalArp()
    const [refused] = await loopback.change([{ add: true, address: this.#marker, metric: this.#metric }])
    if (refused && refused.code !== 'EEXIST') throw refused
    try {
      await arp.write(strict(this.#originalArp))
    } catch (error) {
      await this.#removeMarker()
      throw error
    }
    this.#fence = await this.#options.openFence?.(loopback, this.#port).catch(async error => {
      await this[Symbol.asyncDispose]()
      throw error
    })
    this.#renewal = this.#openRenewal()
    const { keeper } = this.#options
    if (!keeper) return
    this.#registrations = [
      keeper.add({
        name: 'the addresses on lo',
        isHit: ({ kind, of }) => kind === 'address' && of === loopbackIndex,
        look: () => this.#reconcile(),
      }),
      keeper.add({
        name: 'the settings of ARP',
        checkMs: arpPollIntervalMs,
        isHit: () => false,
        look: async () => ((await arp.write(strict(this.#updateOriginalArp()))) ? 1 : 0),
      }),
    ]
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

  accept(addresses: ReadonlySet<string>): void {
    if (this.#renewal && !sameSet(addresses, this.#wanted)) {
      // A leftover of a crashed process may be about to expire.
      const hasLeftover = [...this.#held].some(
        address => !this.#wanted.has(address) && addresses.has(address),
      )
      this.#renewal.set([...addresses], hasLeftover)
    }
    this.#wanted = addresses
    for (const address of this.#foreign) if (!this.#wanted.has(address)) this.#foreign.delete(address)
    this.#addMissing()
    this.#removeLater()
  }

  async planned(plan: Plan): Promise<void> {
    if (this.#errors.size === 0) return
    const served = new Set(servedAddresses(plan).map(({ address }) => address))
    const removed = [...this.#errors.keys()].filter(address => !served.has(address))
    for (const address of removed) this.#errors.delete(address)
    if (removed.length > 0) this.onChange(removed)
  }

  refusals(): readonly KernelRefusal[] {
    return [...this.#errors].map(([address, { message }]) => ({
      feature: 'local delivery',
      cause: message,
      addresses: [address],
    }))
  }

  stateOf(address: string): 'pending' | 'accepted' | CarillonError {
    if (this.#held.has(address) || this.#foreign.has(address)) return 'accepted'
    return this.#errors.get(address) ?? 'pending'
  }

  #addMissing(addresses: Iterable<string> = this.#wanted): void {
    const missing = [...addresses].filter(
      address => !this.#held.has(address) && !this.#foreign.has(address) && !this.#adding.has(address),
    )
    if (missing.length === 0) return
    for (const address of missing) this.#adding.add(address)
    this.#track(this.#add(missing))
  }

  async #add(addresses: readonly string[]): Promise<void> {
    const errors = await this.#change(addresses.map(address => this.#addition(address)))
    const ours = errors.some(error => error?.code === 'EEXIST') ? await this.#listOurs() : new Set()
    const [logged] = this.#errors.values()
    for (const [i, address] of addresses.entries()) {
      const error = errors[i]
      this.#adding.delete(address)
      if (error === undefined || ours.has(address)) {
        this.#errors.delete(address)
        this.#held.add(address)
      } else this.#recordFailure(address, error)
    }
    this.onChange(addresses)
    const [first] = this.#errors.values()
    if (first && first.message !== logged?.message)
      this.#options.log.error(
        { err: first, addresses: this.#errors.size },
        'cannot add addresses to lo; retrying',
      )
    this.#cancelRetry?.()
    if (first)
      this.#cancelRetry = this.#options.clock.after(retryMs, () => this.#addMissing(this.#errors.keys()))
    this.#removeLater()
  }

  #recordFailure(address: string, error: CarillonError): void {
    const isWanted = this.#wanted.has(address)
    // The address may have been released during the request, or this backend closed. A retry would then never end.
    if (!isWanted && !this.#errors.has(address)) return
    if (error.code !== 'EEXIST') this.#errors.set(address, error)
    else if (this.#fence) {
      const message = 'another holder or program has added it to lo, where it would outlast the lease'
      this.#errors.set(address, new CarillonError('EEXIST', message))
    } else {
      this.#errors.delete(address)
      if (isWanted) this.#foreign.add(address)
    }
  }

  #addition(address: string): LoopbackChange {
    const { lifetimeSeconds } = this.#options
    return {
      add: true,
      address,
      metric: this.#metric,
      ...(lifetimeSeconds !== undefined && { lifetimeSeconds }),
    }
  }

  #openRenewal(): Renewal | undefined {
    const { loopback, clock, lifetimeSeconds, openRenewal } = this.#options
    if (lifetimeSeconds === undefined) return undefined
    const settings = { port: this.#port, lifetimeSeconds }
    const missing = (): void => this.#track(this.#reconcile())
    return openRenewal?.(settings, missing) ?? new AddressRenewal(loopback, clock, settings, missing)
  }

  #removeLater(): void {
    const released = [...this.#held].filter(address => !this.#wanted.has(address))
    if (released.length > 0) this.#options.clock.after(lingerMs, () => this.#track(this.#remove(released)))
  }

  /** Removes the addresses that are still unwanted, unless another program has replaced them with its own. */
  async #remove(addresses: readonly string[]): Promise<void> {
    const isUnwanted = (address: string): boolean => this.#held.has(address) && !this.#wanted.has(address)
    if (!addresses.some(isUnwanted)) return
    const ours = await this.#listOurs()
    const unwanted = addresses.filter(isUnwanted)
    for (const address of unwanted) this.#held.delete(address)
    const errors = await this.#change(
      unwanted.filter(address => ours.has(address)).map(address => ({ add: false, address })),
    )
    const failed = errors.find(error => error && error.code !== 'EADDRNOTAVAIL')
    if (failed) this.#options.log.error({ err: failed }, 'cannot remove addresses from lo')
    this.#addMissing()
  }

  /** Never rejects. */
  async #change(changes: readonly LoopbackChange[]): Promise<readonly (CarillonError | undefined)[]> {
    try {
      return await this.#options.loopback.change(changes)
    } catch (error) {
      const known =
        error instanceof CarillonError ? error : new CarillonError('HOST_REFUSES', String(error), {})
      return changes.map(() => known)
    }
  }

  /** Restores addresses that were removed, for example by a network restart. Returns their number. */
  async #reconcile(): Promise<number> {
    await this.#changes
    const present = await this.#listOurs()
    const missing = [...this.#held].filter(address => !present.has(address))
    for (const address of missing) this.#held.delete(address)
    if (!present.has(this.#marker)) await this.#restoreMarker()
    // Foreign addresses have no mark, so only an attempt to add them shows whether they still exist.
    const foreign = [...this.#foreign]
    const errors = await this.#change(foreign.map(address => this.#addition(address)))
    for (const [i, address] of foreign.entries()) {
      if (errors[i]?.code === 'EEXIST') continue
      this.#foreign.delete(address)
      if (errors[i] === undefined) this.#held.add(address)
    }
    this.#addMissing()
    this.#removeLater()
    const added = foreign.filter(address => this.#held.has(address))
    return [...missing, ...added].filter(address => this.#wanted.has(address)).length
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

  async #listOurs(): Promise<ReadonlySet<string>> {
    const marked = await this.#listMarked()
    return new Set(marked.filter(({ mark }) => mark.port === this.#port).map(({ address }) => address))
  }

  async #restoreMarker(): Promise<void> {
    if (this.#registrations.length > 0)
      await this.#change([{ add: true, address: this.#marker, metric: this.#metric }])
  }

  async #removeMarker(): Promise<void> {
    if ((await this.#listOurs()).has(this.#marker))
      await this.#change([{ add: false, address: this.#marker }])
  }

  #track(change: Promise<unknown>): void {
    const done = change.catch(error =>
      this.#options.log.error({ err: error }, 'cannot update the addresses on lo'),
    )
    this.#changes = Promise.all([this.#changes, done]).then(() => {})
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const registration of this.#registrations) registration[Symbol.dispose]()
    this.#registrations = []
    this.#cancelRetry?.()
    this.#renewal?.close()
    this.#wanted = new Set()
    this.#errors.clear()
    await this.#changes
    const { clock, loopback } = this.#options
    if (this.#held.size > 0) {
      await sleep(clock, lingerMs)
      await this.#remove([...this.#held])
    }
    await this.#fence?.[Symbol.asyncDispose]()
    // Another speaker on this host still needs strict ARP. The marker goes first, or two speakers that stop together
    // would each leave the settings to the other.
    await this.#removeMarker()
    const isAlone = (await this.#listMarked()).every(({ mark }) => mark.port === this.#port)
    if (isAlone) await loopback.arp.write(this.#updateOriginalArp())
  }
}
