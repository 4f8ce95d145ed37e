import type { Service, ServiceHealth, ServiceHealthEvents } from '@carillon/model'
import { type Clock, EventEmitter } from '@carillon/runtime'
import { changedKeys, Debounce } from '@carillon/runtime/unstable'
import type { Entry } from './addresses/entry-reader.ts'
import { HealthMonitor } from './health-check.ts'
import type { HealthCheck } from './virtual-address.ts'

interface SharedCheck {
  readonly monitor: HealthMonitor
  /** The number of addresses that have the check. */
  users: number
}

/** Why this node should not own its addresses: their health checks, failed announcements, or a drain. */
export class AddressHealth implements ServiceHealth, Disposable {
  readonly events: EventEmitter<ServiceHealthEvents> = new EventEmitter()
  readonly #clock: Clock
  readonly #intervalMs: number
  /** Each event causes a plan, so results that arrive together are reported once. */
  readonly #changes: Debounce
  readonly #byCheck = new Map<HealthCheck, SharedCheck>()
  readonly #byAddress = new Map<string, SharedCheck>()
  /** The addresses whose check is strict. */
  readonly #strict = new Set<string>()
  /** What the next event is about. */
  readonly #changedAddresses = new Set<string>()
  readonly #changedChecks = new Set<SharedCheck>()
  #failed: ReadonlyMap<string, string> = new Map()
  #isDrained = false

  constructor(clock: Clock, intervalMs: number) {
    this.#clock = clock
    this.#intervalMs = intervalMs
    this.#changes = new Debounce(clock, () => this.#emit())
  }

  #emit(): void {
    const addresses = [...this.#changedAddresses]
    if (this.#changedChecks.size > 0)
      this.#byAddress.forEach((shared, address) => {
        if (this.#changedChecks.has(shared)) addresses.push(address)
      })
    this.#changedAddresses.clear()
    this.#changedChecks.clear()
    this.events.emit('health:changed', addresses)
  }

  #changed(address: string): void {
    this.#changedAddresses.add(address)
    this.#changes.within(0)
  }

  /** Runs the checks of `added` instead of those of `removed`. Entries with the same URL or function share one. */
  replace(removed: readonly Entry[], added: readonly Entry[]): void {
    const released: SharedCheck[] = []
    for (const { addresses } of removed)
      for (const address of addresses) {
        const shared = this.#byAddress.get(address)
        if (!shared) continue
        shared.users--
        released.push(shared)
      }
    for (const { addresses, healthCheck, isStrict } of added) {
      const shared =
        healthCheck === undefined ? undefined : this.#checkFor(healthCheck, addresses[0] as string)
      for (const address of addresses) this.#assign(address, shared, isStrict)
      if (shared) shared.users += addresses.length
    }
    for (const shared of released) if (shared.users === 0) this.#stop(shared)
  }

  /** Stops checking these addresses, which no entry has any more. */
  forget(addresses: Iterable<string>): void {
    for (const address of addresses) this.#assign(address, undefined, false)
  }

  #checkFor(check: HealthCheck, address: string): SharedCheck {
    const known = this.#byCheck.get(check)
    if (known) return known
    const before = this.#byAddress.get(address)
    // A replaced check keeps its state, because programs create a new closure for each list.
    const shared = before?.users === 0 ? before : this.#start(check)
    this.#byCheck.delete(shared.monitor.check)
    shared.monitor.check = check
    this.#byCheck.set(check, shared)
    return shared
  }

  #start(check: HealthCheck): SharedCheck {
    const monitor = new HealthMonitor(check, this.#intervalMs, this.#clock, () => {
      this.#changedChecks.add(shared)
      this.#changes.within(0)
    })
    const shared = { monitor, users: 0 }
    return shared
  }

  #stop({ monitor }: SharedCheck): void {
    monitor[Symbol.dispose]()
    this.#byCheck.delete(monitor.check)
  }

  #assign(address: string, shared: SharedCheck | undefined, isStrict: boolean): void {
    if (isStrict !== this.#strict.has(address)) this.#changed(address)
    if (isStrict) this.#strict.add(address)
    else this.#strict.delete(address)
    const before = this.#byAddress.get(address)
    if (before === shared) return
    if (shared) this.#byAddress.set(address, shared)
    else this.#byAddress.delete(address)
    if (before?.monitor.failure !== shared?.monitor.failure) this.#changed(address)
  }

  /** Whether the check of an entry has no result yet. */
  isPending({ healthCheck }: Entry): boolean {
    return healthCheck !== undefined && this.#byCheck.get(healthCheck)?.monitor.hasResult === false
  }

  /** Sets the addresses that this node has failed to announce, each with the cause. */
  setFailed(failed: ReadonlyMap<string, string>): void {
    for (const address of changedKeys(this.#failed, failed)) this.#changed(address)
    this.#failed = failed
  }

  get isDrained(): boolean {
    return this.#isDrained
  }

  set isDrained(isDrained: boolean) {
    if (isDrained === this.#isDrained) return
    this.#isDrained = isDrained
    this.#changes.now()
  }

  failureOf(_: Service, address: string): string | undefined {
    return this.#failed.get(address) ?? this.#byAddress.get(address)?.monitor.failure
  }

  isBusy(_: Service, address: string): boolean {
    return !this.#failed.has(address) && this.#byAddress.get(address)?.monitor.isBusy === true
  }

  isStrict(_: Service, address: string): boolean {
    return this.#strict.has(address) && this.#byAddress.get(address)?.monitor.failure !== undefined
  }

  [Symbol.dispose](): void {
    for (const { monitor } of this.#byCheck.values()) monitor[Symbol.dispose]()
    this.#changes.cancel()
  }
}
