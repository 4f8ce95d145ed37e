import { CarillonError, type Clock } from '@carillon/runtime'
import { countDown, type Deadline, type Loopback, sleep } from '@carillon/runtime/unstable'
import { AddressStore, type StoreSettings } from './address-store.ts'
import { RoutedVips, type RouteUpdate } from './routed-vips.ts'

export type AddressState = 'pending' | 'accepted' | CarillonError

export interface ReconcilerSettings extends StoreSettings {
  /** The address that marks the speaker itself, and is no VIP. */
  readonly marker: string
  /** The VIPs have a fence. Another program's address is then an error, because it would outlast the fence. */
  readonly isFenced: boolean
  /** See `LoopbackOptions`. */
  readonly stallTimeoutMs?: number | undefined
}

export interface ReconcilerEvents {
  changed(states: readonly (readonly [address: string, state: AddressState])[]): void
  failed(error: unknown): void
  /** The thread that renews the VIPs has stopped running, or runs again. */
  blocked?(isBlocked: boolean): void
}

/** What the main thread needs from an `AddressReconciler`, in whichever thread that runs. */
export interface AcceptedAddresses {
  /** Adopts the VIPs of a crashed process. They stay until the first `want`. */
  start(): Promise<void>
  /** @param handedOver the part of `removed` that another node is about to announce. Remove those addresses again once it has. */
  want(added: readonly string[], removed: readonly string[], handedOver?: readonly string[]): void
  /** See `RoutedVips`. Call it before the `want` of the same plan. */
  route(update: RouteUpdate): void
  /**
   * Keeps suspended VIPs on this host, or adds them, until `evict` or the deadline. Their fence must last
   * that long. An addition is not reported.
   */
  borrow(addresses: readonly string[], until: Deadline): Promise<void>
  /** Removes VIPs whose term has ended, without lingering. Resolves to whether they are off this host. */
  evict(addresses: readonly string[]): Promise<boolean>
  /** See `LoopbackOptions.pinned`. */
  pin(addresses: readonly string[]): void
  /** Ends the retries of addresses that the kernel has refused. */
  abandon(addresses: readonly string[]): void
  /** Restores the VIPs that were removed, for example by a network restart. Resolves to their number. */
  restore(): Promise<number>
  /** Removes all VIPs, or all that no router may have a route to. Resolves to whether any are left to expire. */
  close(keepsRouted?: boolean): Promise<boolean>
}

interface ReconcilerContext extends ReconcilerEvents {
  readonly loopback: Loopback
  readonly clock: Clock
  /** VIPs that are wanted besides those of `want`. Call `update` after a change. */
  readonly requested?: ReadonlySet<string>
  /** Whether a VIP must leave the host, although it is wanted: at once, unless it is routed. Call `updateAll` after a change. */
  readonly isSuspended?: (address: string) => boolean
  /** Whether the main thread is stalled, which suspends all VIPs. Call `updateAll` after a change. */
  readonly isStalled?: () => boolean
}

/** How long a released address stays on lo, so that replies in flight can still be sent. */
const lingerMs = 300
/** The limit for a handover. Clients send to this host until the next owner announces, and its program may be busy. */
const handoverLingerMs = 3000

/** The same for a suspended address. */
const suspendedLingerMs = 50

const retryMs = 5000

/** Addresses per step. A failover waits for at most one step of other work. */
const stepSize = 64

function takeStep(queue: Set<string>): readonly string[] {
  const taken: string[] = []
  for (const address of queue) {
    if (taken.length === stepSize) break
    taken.push(address)
    queue.delete(address)
  }
  return taken
}

/**
 * Keeps the wanted VIPs in the kernel, and renews them after a third of their lifetime. An address that another program added is
 * never removed. One loop makes all changes, additions first, so that no removal or renewal overtakes a later decision.
 */
export class AddressReconciler implements AcceptedAddresses {
  readonly #context: ReconcilerContext
  readonly #settings: ReconcilerSettings
  readonly #store: AddressStore
  readonly #routed: RoutedVips
  readonly #wanted = new Set<string>()
  /** Wanted addresses that another program had already added. */
  readonly #foreign = new Set<string>()
  /** Addresses that the kernel refused. They are retried even if unwanted, so that this host can become eligible again. */
  readonly #errors = new Map<string, CarillonError>()
  readonly #handedOver = new Set<string>()
  /** The latest release of each address that lingers. The timer of an earlier release must not remove the address. */
  readonly #releases = new Map<string, readonly string[]>()
  /** The time for which each address is still borrowed. */
  readonly #borrowed = new Map<string, () => number>()
  readonly #toBorrow = new Set<string>()
  readonly #toAdd = new Set<string>()
  readonly #toRemove = new Set<string>()
  readonly #toRenew = new Set<string>()
  #toVerify: 'addresses' | 'all' | undefined
  #restored = 0
  #hasPlan = false
  #isClosed = false
  #loop: Promise<void> | undefined
  #cancelRetry: (() => void) | undefined
  #cancelRenewal: (() => void) | undefined

  constructor(context: ReconcilerContext, settings: ReconcilerSettings) {
    this.#context = context
    this.#settings = settings
    this.#routed = new RoutedVips({
      clock: context.clock,
      stallTimeoutMs: settings.stallTimeoutMs,
      changed: addresses => this.#routesChanged(addresses),
    })
    this.#store = new AddressStore(context.loopback, settings, this.#routed)
  }

  async start(): Promise<void> {
    const routed = await this.#store.adopt(this.#settings.marker)
    if (!this.#settings.isFenced) this.#routed.inherit(routed)
    await this.#store.removeStaleRoutes().catch(this.#context.failed)
    const adopted = this.#store.all()
    this.#report(adopted)
    // A leftover may be about to expire.
    this.#renew(adopted)
    this.update([...(this.#context.requested ?? [])])
  }

  isAccepted(address: string): boolean {
    return this.#store.has(address) || this.#foreign.has(address)
  }

  #isWanted(address: string): boolean {
    const { requested, isSuspended } = this.#context
    if (this.#isClosed) return false
    if (this.#routed.isRetained(address)) return true
    if (isSuspended?.(address)) return false
    return this.#wanted.has(address) || requested?.has(address) === true
  }

  want(added: readonly string[], removed: readonly string[], handedOver: readonly string[] = []): void {
    for (const address of [...added, ...removed]) this.#handedOver.delete(address)
    for (const address of handedOver) this.#handedOver.add(address)
    for (const address of removed) this.#wanted.delete(address)
    for (const address of added) this.#wanted.add(address)
    const leftovers = this.#hasPlan ? [] : this.#store.all()
    this.#hasPlan = true
    this.update([...added, ...removed, ...leftovers])
  }

  route(update: RouteUpdate): void {
    this.#routed.update(update)
  }

  #routesChanged(addresses: readonly string[]): void {
    if (this.#isClosed || addresses.length === 0) return
    const renewed = addresses.filter(address => this.#store.has(address) && this.#isWanted(address))
    for (const address of renewed) this.#toRenew.add(address)
    if (renewed.length > 0) this.#toVerify ??= 'addresses'
    this.update(addresses)
  }

  /** Adds or removes these addresses, if they are not as wanted. */
  update(addresses: readonly string[]): void {
    const released: string[] = []
    for (const address of addresses) {
      if (!this.#isWanted(address)) released.push(address)
      else if (!this.isAccepted(address)) this.#toAdd.add(address)
    }
    this.#release(released)
    this.#run()
  }

  /** Call when the result of `isSuspended` may have changed. */
  updateAll(): void {
    const { requested = [], isStalled } = this.#context
    this.#routed.setStalled(isStalled?.() === true)
    this.update([...this.#wanted, ...requested])
  }

  #release(addresses: readonly string[]): void {
    const foreign = addresses.filter(address => this.#foreign.has(address))
    for (const address of foreign) this.#foreign.delete(address)
    this.#report(foreign)
    const held = addresses.filter(address => this.#store.has(address))
    for (const ms of [suspendedLingerMs, lingerMs, handoverLingerMs])
      this.#removeAfter(
        ms,
        held.filter(address => this.#lingerMsOf(address) === ms),
      )
    for (const address of addresses) this.#handedOver.delete(address)
  }

  #lingerMsOf(address: string): number {
    if (this.#context.isSuspended?.(address)) return suspendedLingerMs
    return this.#handedOver.has(address) ? handoverLingerMs : lingerMs
  }

  #removeAfter(ms: number, addresses: readonly string[]): void {
    if (addresses.length === 0) return
    const { clock, isSuspended } = this.#context
    for (const address of addresses) this.#releases.set(address, addresses)
    clock.after(ms, () => {
      const due = addresses.filter(
        address => this.#releases.get(address) === addresses || isSuspended?.(address),
      )
      for (const address of due) this.#releases.delete(address)
      this.#remove(due)
    })
  }

  #remove(addresses: readonly string[]): void {
    const unwanted = addresses.filter(address => this.#store.has(address) && !this.#isWanted(address))
    if (unwanted.length === 0) return
    for (const address of unwanted) this.#toRemove.add(address)
    this.#toVerify ??= 'addresses'
    this.#run()
  }

  #renew(addresses: readonly string[]): void {
    const { lifetimeSeconds } = this.#settings
    if (lifetimeSeconds === undefined || this.#isClosed) return
    this.#cancelRenewal = this.#context.clock.after((1000 * lifetimeSeconds) / 3, () =>
      this.#renew([...this.#store.addresses].filter(address => this.#isWanted(address))),
    )
    for (const address of addresses) this.#toRenew.add(address)
    this.#toVerify ??= 'addresses'
    this.#run()
  }

  async borrow(addresses: readonly string[], until: Deadline): Promise<void> {
    const { clock } = this.#context
    if (this.#isClosed) return
    for (const address of addresses) {
      this.#borrowed.set(address, countDown(until, clock))
      this.#toBorrow.add(address)
    }
    // An address may have expired while this process was paused.
    this.#toVerify ??= 'addresses'
    this.#run()
    await this.#loop
  }

  #isBorrowed(address: string): boolean {
    const remainingMs = this.#borrowed.get(address)
    return remainingMs !== undefined && remainingMs() > 0
  }

  async #borrowStep(queued: readonly string[]): Promise<void> {
    // After a pause of this process, an address may be about to expire.
    await this.#store.renew(queued.filter(address => this.#isBorrowed(address) && this.#store.has(address)))
    await this.#store.add(queued.filter(address => this.#isBorrowed(address) && !this.#store.has(address)))
    this.#remove(queued)
  }

  async evict(addresses: readonly string[]): Promise<boolean> {
    for (const address of addresses) {
      this.#borrowed.delete(address)
      this.#wanted.delete(address)
    }
    // An addition may be in progress.
    await this.#loop
    this.#remove(addresses)
    await this.#loop
    return !addresses.some(address => this.#store.has(address))
  }

  pin(addresses: readonly string[]): void {
    this.#store.pinned = new Set(addresses)
  }

  abandon(addresses: readonly string[]): void {
    for (const address of addresses) this.#errors.delete(address)
    this.#report(addresses)
  }

  async restore(): Promise<number> {
    this.#restored = 0
    this.#toVerify = 'all'
    // Foreign addresses have no mark, so only an attempt to add them shows whether they still exist.
    for (const address of this.#foreign) this.#toAdd.add(address)
    this.#run()
    await this.#loop
    return this.#restored
  }

  #run(): void {
    this.#loop ??= this.#work()
  }

  async #work(): Promise<void> {
    // Collects the changes of this tick, and lets `#run` record the loop before it can end.
    await undefined
    for (let step = this.#nextStep(); step; step = this.#nextStep()) await step.catch(this.#context.failed)
    this.#loop = undefined
  }

  #nextStep(): Promise<void> | undefined {
    if (this.#toAdd.size > 0) return this.#addStep(takeStep(this.#toAdd))
    if (this.#toVerify) return this.#verifyStep()
    if (this.#toBorrow.size > 0) return this.#borrowStep(takeStep(this.#toBorrow))
    if (this.#toRenew.size > 0) return this.#store.renew(takeStep(this.#toRenew))
    if (this.#toRemove.size > 0) return this.#removeStep(takeStep(this.#toRemove))
    return undefined
  }

  async #addStep(queued: readonly string[]): Promise<void> {
    const isRetried = (address: string): boolean =>
      this.#errors.has(address) && !this.#context.isSuspended?.(address)
    const addresses = queued.filter(
      address => !this.#store.has(address) && (this.#isWanted(address) || isRetried(address)),
    )
    const wereForeign = new Set(addresses.filter(address => this.#foreign.has(address)))
    const errors = await this.#store.add(addresses)
    for (const [i, address] of addresses.entries()) this.#recordResult(address, errors[i])
    this.#restored += [...wereForeign].filter(address => this.#store.has(address)).length
    this.#report(addresses.filter(address => !wereForeign.has(address) || !this.isAccepted(address)))
    this.#release(addresses.filter(address => !this.#isWanted(address)))
    this.#cancelRetry?.()
    if (this.#errors.size > 0) this.#cancelRetry = this.#context.clock.after(retryMs, () => this.#retry())
  }

  #retry(): void {
    for (const address of this.#errors.keys()) this.#toAdd.add(address)
    this.#run()
  }

  #recordResult(address: string, error: CarillonError | undefined): void {
    // The address may have been released or abandoned during the request. A retry would then never end.
    const isObsolete = !this.#isWanted(address) && !this.#errors.has(address)
    this.#errors.delete(address)
    this.#foreign.delete(address)
    if (!error || isObsolete) return
    if (error.code !== 'EEXIST') this.#errors.set(address, error)
    else if (this.#settings.isFenced) {
      const message = 'another holder or program has added it to lo, where it would outlast the lease'
      this.#errors.set(address, new CarillonError('EEXIST', message))
    } else this.#foreign.add(address)
  }

  async #verifyStep(): Promise<void> {
    const listsRoutes = this.#toVerify === 'all'
    this.#toVerify = undefined
    const missing = await this.#store.verify(listsRoutes)
    const wanted = missing.filter(address => this.#isWanted(address))
    for (const address of wanted) this.#toAdd.add(address)
    this.#restored += wanted.length
    // The wanted addresses are reported once they are back.
    this.#report(missing.filter(address => !this.#isWanted(address)))
  }

  async #removeStep(queued: readonly string[]): Promise<void> {
    // The main thread may hang before it evicts a borrowed address, so the removal is tried again.
    this.#removeAfter(
      suspendedLingerMs,
      queued.filter(address => this.#isBorrowed(address)),
    )
    const unwanted = queued.filter(address => !this.#isWanted(address) && !this.#isBorrowed(address))
    const error = await this.#store.remove(unwanted)
    if (error) this.#context.failed(error)
    this.#report(unwanted)
  }

  #report(addresses: readonly string[]): void {
    const stateOf = (address: string): AddressState =>
      this.isAccepted(address) ? 'accepted' : (this.#errors.get(address) ?? 'pending')
    if (addresses.length > 0) this.#context.changed(addresses.map(address => [address, stateOf(address)]))
  }

  /** Ends all timers, and leaves the VIPs to expire. */
  stop(): void {
    this.#isClosed = true
    this.#errors.clear()
    this.#foreign.clear()
    this.#borrowed.clear()
    this.#cancelRetry?.()
    this.#cancelRenewal?.()
    this.#routed.stop()
  }

  async close(keepsRouted = false): Promise<boolean> {
    this.stop()
    await this.#loop
    const held = this.#store.all().filter(address => !keepsRouted || !this.#routed.has(address))
    if (held.length > 0) await sleep(this.#context.clock, lingerMs)
    this.#remove(held)
    await this.#loop
    await this.#store.close()
    return this.#store.all().length > 0
  }
}
