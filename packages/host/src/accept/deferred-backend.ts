import type { Plan, Snapshot } from '@carillon/model'
import { CarillonError } from '@carillon/runtime'
import type { RouteRetention } from '@carillon/runtime/unstable'
import type { KernelRefusal } from '../refusals/kernel-refusal.ts'
import type { DeliveryBackend } from './delivery-backend.ts'
import { servedAddresses } from './targets.ts'

/**
 * Starts a backend with the first plan that has a VIP. Until then, this process needs no privileges, and changes no setting of the host.
 * If that start fails, every VIP is refused until the process restarts, and so fails over.
 */
export class DeferredBackend implements DeliveryBackend {
  readonly #inner: DeliveryBackend
  readonly #start: () => Promise<Disposable>
  #starting: Promise<void> | undefined
  /** Set once the inner backend has started. */
  #lock: Disposable | undefined
  #failure: CarillonError | undefined
  /** The latest inputs, which the inner backend gets after its start. */
  #plan: Plan | undefined
  #accepted: Parameters<DeliveryBackend['accept']> | undefined
  #retention: RouteRetention | undefined

  /** @param start starts `inner`, and returns a lock that is released after it has closed */
  constructor(inner: DeliveryBackend, start: () => Promise<Disposable>) {
    this.#inner = inner
    this.#start = start
  }

  get via(): string {
    return this.#inner.via
  }

  get snapshot(): Snapshot | undefined {
    return this.#inner.snapshot
  }

  get acceptanceId(): number | undefined {
    return this.#inner.acceptanceId
  }

  get isExpiring(): boolean | undefined {
    return this.#inner.isExpiring
  }

  get unprotected(): ReadonlySet<string> | undefined {
    return this.#inner.unprotected
  }

  get onChange(): DeliveryBackend['onChange'] {
    return this.#inner.onChange
  }

  set onChange(change: DeliveryBackend['onChange']) {
    this.#inner.onChange = change
  }

  async start(): Promise<void> {}

  async planned(plan: Plan): Promise<void> {
    this.#plan = plan
    if (this.#lock) return this.#inner.planned?.(plan)
    if (this.#failure) return this.onChange(this.#addresses())
    if (this.#addresses().length > 0) this.#starting ??= this.#startInner()
    return this.#starting
  }

  #addresses(): readonly string[] {
    return this.#plan ? servedAddresses(this.#plan).map(({ address }) => address) : []
  }

  async #startInner(): Promise<void> {
    try {
      this.#lock = await this.#start()
    } catch (error) {
      const message = `${(error as Error).message}; then restart the speaker`
      this.#failure = new CarillonError('HOST_REFUSES', message, {}, { cause: error })
      return this.onChange(this.#addresses())
    }
    // The plan comes first, because it tells the backend which VIPs wait for their source ranges.
    const planned = this.#plan && this.#inner.planned?.(this.#plan)
    if (this.#retention) this.#inner.setRetention?.(this.#retention)
    if (this.#accepted) this.#inner.accept(...this.#accepted)
    await planned
  }

  accept(...accepted: Parameters<DeliveryBackend['accept']>): void {
    this.#accepted = accepted
    if (this.#lock) this.#inner.accept(...accepted)
  }

  setRetention(retention: RouteRetention): void {
    this.#retention = retention
    if (this.#lock) this.#inner.setRetention?.(retention)
  }

  keepRouted(): void {
    this.#inner.keepRouted?.()
  }

  endHandovers(addresses: readonly string[], isAnnounced: (address: string) => boolean): void {
    this.#inner.endHandovers?.(addresses, isAnnounced)
  }

  stateOf(address: string): 'pending' | 'accepted' | CarillonError {
    return this.#failure ?? this.#inner.stateOf(address)
  }

  isSetUp(address: string): boolean {
    return this.#inner.isSetUp?.(address) ?? this.stateOf(address) === 'accepted'
  }

  refusals(): readonly KernelRefusal[] {
    if (!this.#failure) return this.#inner.refusals?.() ?? []
    const addresses = this.#addresses()
    return addresses.length > 0
      ? [{ feature: 'local delivery', cause: this.#failure.message, addresses }]
      : []
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#starting
    // No later plan may start the backend.
    this.#starting = Promise.resolve()
    using lock = this.#lock
    if (lock) await this.#inner[Symbol.asyncDispose]()
  }
}
