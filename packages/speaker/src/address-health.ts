import type { Service, ServiceHealth, ServiceHealthEvents } from '@carillon/model'
import { type Clock, EventEmitter } from '@carillon/runtime'
import { changedKeys, Debounce, differingElements } from '@carillon/runtime/unstable'
import type { Entry } from './addresses/entry-reader.ts'
import type { HealthMonitor } from './health-check.ts'
import { SharedChecks } from './shared-checks.ts'
import type { HealthCheck } from './virtual-address.ts'

interface CheckResult extends Pick<HealthMonitor, 'failure' | 'isBusy'> {
  readonly isStrict: boolean
}

/** Why this node should not own its addresses: their health checks, failed announcements, or a drain. */
export class AddressHealth implements ServiceHealth, Disposable {
  readonly events: EventEmitter<ServiceHealthEvents> = new EventEmitter()
  /** Called before `health:changed`, with the keys whose check has answered. */
  onResults: (keys: readonly string[]) => void = () => {}
  readonly #checks: SharedChecks
  /** Each event causes a plan, so results that arrive together are reported once. */
  readonly #changes: Debounce
  readonly #byAddress = new Map<string, CheckResult>()
  /** The checks that connect to their own VIP, by that address. */
  readonly #selfChecks = new Map<string, HealthMonitor>()
  /** What the next event is about. */
  readonly #changedAddresses = new Set<string>()
  readonly #answeredKeys = new Set<string>()
  #failed: ReadonlyMap<string, string> = new Map()
  #barred: ReadonlySet<string> = new Set()
  #isDrained = false

  constructor(clock: Clock, intervalMs: number) {
    this.#changes = new Debounce(clock, () => this.#emit())
    this.#checks = new SharedChecks(clock, intervalMs, keys => {
      for (const key of keys) this.#answeredKeys.add(key)
      // Each batch of results costs a plan.
      this.#changes.within(this.#changes.cooldownMs)
    })
  }

  #emit(): void {
    const keys = [...this.#answeredKeys]
    this.#answeredKeys.clear()
    if (keys.length > 0) this.onResults(keys)

    const addresses = [...this.#changedAddresses]
    this.#changedAddresses.clear()
    this.#changes.cancel()
    this.events.emit('health:changed', addresses)
  }

  #changed(address: string): void {
    this.#changedAddresses.add(address)
    this.#changes.within(0)
  }

  /** See `SharedChecks.update`. The results count only after `activate`. */
  setChecks(checks: ReadonlyMap<string, HealthCheck | undefined>): readonly string[] {
    return this.#checks.update(checks)
  }

  /** Whether the check of a key has no result yet. */
  isPending(key: string): boolean {
    return this.#checks.monitorOf(key)?.hasResult === false
  }

  /** Makes the result of an entry's check count for its addresses. */
  activate({ key, addresses, isStrict }: Entry): void {
    const monitor = this.#checks.monitorOf(key)
    for (const address of addresses) {
      this.#set(address, monitor && { failure: monitor.failure, isBusy: monitor.isBusy, isStrict })
      if (monitor?.targets.includes(address)) this.#selfChecks.set(address, monitor)
    }
  }

  /** Drops the result of an address that no entry has any more. */
  forget(address: string): void {
    this.#set(address, undefined)
    this.#selfChecks.delete(address)
  }

  /** See `HealthChecks`. */
  get selfChecked(): readonly string[] {
    return [...this.#selfChecks.keys()]
  }

  /** See `HealthChecks`. */
  async recheck(addresses: ReadonlySet<string>): Promise<void> {
    const monitors = new Set(Array.from(addresses, address => this.#selfChecks.get(address)))
    await Promise.all(Array.from(monitors, monitor => monitor?.recheck()))
    this.#changes.now()
  }

  #set(address: string, result: CheckResult | undefined): void {
    // Each event causes a plan, and an address that stays healthy needs none.
    const failure = result?.failure ?? this.#byAddress.get(address)?.failure
    if (failure !== undefined) this.#changed(address)

    if (result) this.#byAddress.set(address, result)
    else this.#byAddress.delete(address)
  }

  /** Sets the addresses that this node has failed to announce, each with the cause. */
  setFailed(failed: ReadonlyMap<string, string>): void {
    for (const address of changedKeys(this.#failed, failed)) this.#changed(address)
    this.#failed = failed
  }

  /** See `SpeakerOptions.barred`. */
  get barred(): ReadonlySet<string> {
    return this.#barred
  }

  set barred(addresses: ReadonlySet<string>) {
    for (const address of differingElements(this.#barred, addresses)) this.#changed(address)
    this.#barred = addresses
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

  isStrict(_: Service, address: string): boolean {
    const result = this.#byAddress.get(address)
    return result?.failure !== undefined && result.isStrict
  }

  isChecked(address: string): boolean {
    return this.#byAddress.has(address)
  }

  [Symbol.dispose](): void {
    this.#checks[Symbol.dispose]()
    this.#changes.cancel()
  }
}
