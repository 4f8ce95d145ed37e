import type { Plan, Snapshot } from '@carillon/model'
import { CarillonError, type Clock, type Logger } from '@carillon/runtime'
import type { RouteRetention } from '@carillon/runtime/unstable'
import { sameSet } from '@carillon/runtime/unstable'
import type { RunNft } from '../../nft/run-nft.ts'
import type { KernelReconciler } from '../../reconciler/kernel-reconciler.ts'
import type { KernelRefusal } from '../../refusals/kernel-refusal.ts'
import type { DeliveryBackend } from '../delivery-backend.ts'
import { servedAddresses } from '../targets.ts'
import { NftLoader } from './nft-loader.ts'
import { limitingRules } from './rules.ts'
import { hasSourceRanges, limitsOf } from './source-ranges.ts'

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
 * Wraps a backend to enforce `loadBalancerSourceRanges` with nftables. A VIP with ranges is not accepted before its rules have
 * loaded. A VIP that gets ranges later stays accepted, so that a failing `nft` causes no outage.
 */
export class SourceRangeBackend implements DeliveryBackend {
  readonly #inner: DeliveryBackend
  readonly #options: SourceRangeOptions
  readonly #table: NftLoader
  #limited: ReadonlySet<string> = new Set()
  /** The addresses that the loaded rules limit. */
  #enforced: ReadonlySet<string> = new Set()
  #unprotected: ReadonlySet<string> = new Set()
  #wanted: ReadonlySet<string> | undefined
  #routed: ReadonlySet<string> = new Set()
  #keepsRules = false
  /** The part of `#wanted` that the inner backend has. */
  #passed: ReadonlySet<string> = new Set()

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
      changed: () => this.#loaded(),
    })
  }

  get via(): string {
    return this.#inner.via
  }

  get snapshot(): Snapshot {
    return this.#options.snapshot()
  }

  get acceptanceId(): number | undefined {
    return this.#inner.acceptanceId
  }

  get isExpiring(): boolean | undefined {
    return this.#inner.isExpiring
  }

  get unprotected(): ReadonlySet<string> {
    return this.#unprotected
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

  accept(addresses: ReadonlySet<string>, routed: ReadonlySet<string> = new Set()): void {
    const isAllowed = (address: string): boolean =>
      !this.#unprotected.has(address) || this.#passed.has(address)
    const allowedOf = (all: ReadonlySet<string>): ReadonlySet<string> =>
      this.#unprotected.size === 0 ? all : new Set([...all].filter(isAllowed))
    this.#wanted = addresses
    this.#routed = routed
    this.#passed = allowedOf(addresses)
    this.#inner.accept(this.#passed, allowedOf(routed))
  }

  setRetention(retention: RouteRetention): void {
    this.#inner.setRetention?.(retention)
  }

  keepRouted(): void {
    this.#keepsRules = true
    this.#inner.keepRouted?.()
  }

  endHandovers(addresses: readonly string[], isAnnounced: (address: string) => boolean): void {
    this.#inner.endHandovers?.(addresses, isAnnounced)
  }

  #loaded(): void {
    if (this.#table.state === 'loaded') this.#enforced = this.#limited
    this.#updateUnprotected()
    if (this.#wanted) this.accept(this.#wanted, this.#routed)
    this.#inner.onChange(this.#limited)
  }

  #updateUnprotected(): void {
    const unprotected = new Set([...this.#limited].filter(address => !this.#enforced.has(address)))
    if (!sameSet(unprotected, this.#unprotected)) this.#unprotected = unprotected
  }

  async planned(plan: Plan): Promise<void> {
    const snapshot = this.#options.snapshot()
    const addresses = hasSourceRanges(snapshot) ? servedAddresses(plan) : []
    this.#limited = new Set(limitsOf(snapshot, addresses).map(limit => limit.address))
    // Rules that are loading may drop a limit, which then has to load again.
    this.#enforced = new Set([...this.#enforced].filter(address => this.#limited.has(address)))
    this.#updateUnprotected()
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
    if (this.#keepsRules) await this.#table.stop()
    else await this.#table[Symbol.asyncDispose]()
  }
}
