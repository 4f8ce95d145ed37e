import type { Service, ServiceHealth, ServiceHealthEvents } from '@carillon/model'
import { type Clock, EventEmitter } from '@carillon/runtime'
import { Debounce, sameMap } from '@carillon/runtime/unstable'
import type { Entry } from './addresses/entry-reader.ts'
import { HealthMonitor } from './health-check.ts'
import type { HealthCheck } from './virtual-address.ts'

/** Why this node should not own its addresses: their health checks, failed announcements, or a drain. */
export class AddressHealth implements ServiceHealth, Disposable {
  readonly events: EventEmitter<ServiceHealthEvents> = new EventEmitter()
  readonly #clock: Clock
  readonly #intervalMs: number
  /** Each event causes a plan, so results that arrive together are reported once. */
  readonly #changes: Debounce
  #byCheck: ReadonlyMap<HealthCheck, HealthMonitor> = new Map()
  #byAddress: ReadonlyMap<string, HealthMonitor> = new Map()
  #failed: ReadonlyMap<string, string> = new Map()
  #isDrained = false

  constructor(clock: Clock, intervalMs: number) {
    this.#clock = clock
    this.#intervalMs = intervalMs
    this.#changes = new Debounce(clock, () => this.events.emit('health:changed'))
  }

  readonly #changed = (): void => this.#changes.within(0)

  /** Runs exactly the checks of these entries. Entries with the same URL or function share one. */
  set(entries: readonly Entry[]): void {
    const checks = new Set(entries.map(({ healthCheck }) => healthCheck))
    const unused = new Set([...this.#byCheck.values()].filter(({ check }) => !checks.has(check)))
    const byCheck = new Map([...this.#byCheck].filter(([check]) => checks.has(check)))
    // A replaced check keeps its state, because programs create a new closure for each list.
    for (const { addresses, healthCheck } of entries) {
      const before = this.#byAddress.get(addresses[0] ?? '')
      if (healthCheck === undefined || byCheck.has(healthCheck) || !before || !unused.delete(before)) continue
      before.check = healthCheck
      byCheck.set(healthCheck, before)
    }
    const byAddress = new Map<string, HealthMonitor>()
    for (const { addresses, healthCheck } of entries) {
      if (healthCheck === undefined) continue
      const monitor =
        byCheck.get(healthCheck) ??
        new HealthMonitor(healthCheck, this.#intervalMs, this.#clock, this.#changed)
      byCheck.set(healthCheck, monitor)
      for (const address of addresses) byAddress.set(address, monitor)
    }
    for (const monitor of unused) monitor[Symbol.dispose]()
    for (const [address, monitor] of byAddress)
      if (monitor.failure !== this.#byAddress.get(address)?.failure) this.#changed()
    for (const [address, monitor] of this.#byAddress)
      if (monitor.failure && !byAddress.has(address)) this.#changed()
    this.#byCheck = byCheck
    this.#byAddress = byAddress
  }

  /** Whether the check of an entry has no result yet. */
  isPending({ healthCheck }: Entry): boolean {
    return healthCheck !== undefined && this.#byCheck.get(healthCheck)?.hasResult === false
  }

  /** Sets the addresses that this node has failed to announce, each with the cause. */
  setFailed(failed: ReadonlyMap<string, string>): void {
    if (!sameMap(failed, this.#failed)) this.#changed()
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
    return this.#failed.get(address) ?? this.#byAddress.get(address)?.failure
  }

  isBusy(_: Service, address: string): boolean {
    return !this.#failed.has(address) && this.#byAddress.get(address)?.isBusy === true
  }

  [Symbol.dispose](): void {
    for (const monitor of this.#byCheck.values()) monitor[Symbol.dispose]()
    this.#changes.cancel()
  }
}
