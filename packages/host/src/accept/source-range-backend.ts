import type { Plan, Snapshot } from '@carillon/model'
import { CarillonError, type Clock, type Logger } from '@carillon/runtime'
import type { RunNft } from '../nft/run-nft.ts'
import type { KernelReconciler } from '../reconciler/kernel-reconciler.ts'
import type { KernelRefusal } from '../refusals/kernel-refusal.ts'
import type { DeliveryBackend } from './delivery-backend.ts'
import { NftLoader } from './nft-loader.ts'
import { limitingRules } from './rules.ts'
import { hasSourceRanges, limitsOf } from './source-ranges.ts'
import { servedAddresses } from './targets.ts'

export interface SourceRangeOptions {
  readonly snapshot: () => Snapshot
  readonly clock: Clock
  readonly log: Logger
  /** Runs `nft -f -`. */
  readonly load?: RunNft
  readonly keeper?: Pick<KernelReconciler, 'add'>
  readonly gossipPort: number
}

/**
 * Wraps a backend to enforce `loadBalancerSourceRanges` with nftables. A host without nftables still accepts
 * packets, and reports an error for each Service with ranges.
 */
export class SourceRangeBackend implements DeliveryBackend {
  readonly #inner: DeliveryBackend
  readonly #options: SourceRangeOptions
  readonly #table: NftLoader
  #limited: ReadonlySet<string> = new Set()

  constructor(inner: DeliveryBackend, options: SourceRangeOptions) {
    this.#inner = inner
    this.#options = options
    const { clock, log, load, keeper, gossipPort } = options
    this.#table = new NftLoader({
      clock,
      log,
      gossipPort,
      ...(load && { run: load }),
      ...(keeper && { keeper }),
      changed: () => this.#inner.onChange(this.#limited),
    })
  }

  get via(): string {
    return this.#inner.via
  }

  get onChange(): DeliveryBackend['onChange'] {
    return this.#inner.onChange
  }

  set onChange(change: DeliveryBackend['onChange']) {
    this.#inner.onChange = change
  }

  start(): Promise<void> {
    return this.#inner.start()
  }

  accept(addresses: ReadonlySet<string>): void {
    this.#inner.accept(addresses)
  }

  async planned(plan: Plan): Promise<void> {
    const snapshot = this.#options.snapshot()
    const addresses = hasSourceRanges(snapshot) ? servedAddresses(plan) : []
    this.#limited = new Set(limitsOf(snapshot, addresses).map(limit => limit.address))
    const loaded = this.#table.replace(limitingRules(snapshot, addresses))
    // Without limits, nft only removes leftovers, and the first announcement need not wait for that.
    await Promise.all([this.#limited.size > 0 && loaded, this.#inner.planned?.(plan)])
  }

  refusals(): readonly KernelRefusal[] {
    const { state } = this.#table
    const inner = this.#inner.refusals?.() ?? []
    if (!(state instanceof CarillonError)) return inner
    return [
      ...inner,
      { feature: 'loadBalancerSourceRanges', cause: state.message, addresses: [...this.#limited] },
    ]
  }

  isSetUp(address: string): boolean {
    return this.#inner.stateOf(address) === 'accepted'
  }

  stateOf(address: string): 'pending' | 'accepted' | CarillonError {
    const { state } = this.#table
    if (!(state instanceof CarillonError) || !this.#limited.has(address)) return this.#inner.stateOf(address)
    return new CarillonError('HOST_REFUSES', `loadBalancerSourceRanges are not enforced: ${state.message}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#inner[Symbol.asyncDispose]()
    await this.#table[Symbol.asyncDispose]()
  }
}
