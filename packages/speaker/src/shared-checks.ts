import type { Clock } from '@carillon/runtime'
import { HealthMonitor } from './health-check.ts'
import type { HealthCheck } from './virtual-address.ts'

/** A monitor with the keys that use its result. */
interface SharedCheck {
  readonly monitor: HealthMonitor
  readonly keys: Set<string>
  /** The monitor's result may stem from an earlier function, so it says nothing about any other key. */
  isCarriedOver: boolean
}

/**
 * Runs the health check of each key. Keys with the same URL or function share one monitor.
 *
 * Programs create new closures for each list, so a monitor whose keys all get the same new function carries on, with its thresholds and
 * its flap damping. Any other key with that function starts a second monitor, and so inherits no result. The two merge once they agree.
 */
export class SharedChecks implements Disposable {
  readonly #clock: Clock
  readonly #intervalMs: number
  readonly #changed: (keys: Iterable<string>) => void
  readonly #byKey = new Map<string, SharedCheck>()
  readonly #byCheck = new Map<HealthCheck, readonly SharedCheck[]>()

  /** @param changed called with the keys that have a new result or a new monitor */
  constructor(clock: Clock, intervalMs: number, changed: (keys: Iterable<string>) => void) {
    this.#clock = clock
    this.#intervalMs = intervalMs
    this.#changed = changed
  }

  monitorOf(key: string): HealthMonitor | undefined {
    return this.#byKey.get(key)?.monitor
  }

  /**
   * Returns the keys whose monitor has changed.
   *
   * @param checks by key. Undefined: the key is deleted, or has no check.
   */
  update(checks: ReadonlyMap<string, HealthCheck | undefined>): readonly string[] {
    const affected = new Set<SharedCheck>()
    for (const [key, check] of checks) {
      const shared = this.#byKey.get(key)
      if (shared && shared.monitor.check !== check) affected.add(shared)
    }
    for (const shared of affected) this.#carryOver(shared, checks)

    const moved: string[] = []
    for (const [key, check] of checks) {
      if (this.monitorOf(key)?.check === check) continue
      this.#assign(key, check === undefined ? undefined : (this.#joinable(check) ?? this.#start(check)))
      moved.push(key)
    }

    // Not earlier, because a renamed key joins the monitor that its old name has left.
    for (const shared of affected) if (shared.keys.size === 0) this.#stop(shared)
    for (const { monitor } of affected) this.#merge(monitor.check)
    return moved
  }

  #carryOver(shared: SharedCheck, checks: ReadonlyMap<string, HealthCheck | undefined>): void {
    const { monitor, keys } = shared
    let successor: HealthCheck | undefined
    for (const key of keys) {
      if (!checks.has(key)) return
      const check = checks.get(key)
      successor ??= check
      if (check !== undefined && check !== successor) return
    }

    // Another URL is certainly another check, and a function that already runs has a result of its own.
    if (typeof successor !== 'function' || typeof monitor.check !== 'function') return
    if (successor === monitor.check || this.#joinable(successor)) return

    this.#unlist(shared)
    monitor.check = successor
    shared.isCarriedOver = true
    this.#list(shared)
  }

  #joinable(check: HealthCheck): SharedCheck | undefined {
    return this.#byCheck.get(check)?.find(({ isCarriedOver }) => !isCarriedOver)
  }

  #assign(key: string, shared: SharedCheck | undefined): void {
    this.#byKey.get(key)?.keys.delete(key)
    shared?.keys.add(key)
    if (shared) this.#byKey.set(key, shared)
    else this.#byKey.delete(key)
  }

  #start(check: HealthCheck): SharedCheck {
    const monitor = new HealthMonitor(check, this.#intervalMs, this.#clock, () => {
      this.#changed(shared.keys)
      this.#merge(monitor.check)
    })
    const shared: SharedCheck = { monitor, keys: new Set(), isCarriedOver: false }
    this.#list(shared)
    return shared
  }

  /** The monitor with the most keys survives, because it has their history. */
  #merge(check: HealthCheck): void {
    const answered = (this.#byCheck.get(check) ?? []).filter(({ monitor }) => monitor.hasResult)
    const [survivor, ...others] = answered.sort((a, b) => b.keys.size - a.keys.size)
    if (!survivor) return

    for (const other of others) {
      if (passes(other) !== passes(survivor)) continue
      const keys = [...other.keys]
      for (const key of keys) this.#assign(key, survivor)
      this.#stop(other)
      this.#changed(keys)
    }
  }

  #stop(shared: SharedCheck): void {
    shared.monitor[Symbol.dispose]()
    this.#unlist(shared)
  }

  #list(shared: SharedCheck): void {
    const { check } = shared.monitor
    this.#byCheck.set(check, [...(this.#byCheck.get(check) ?? []), shared])
  }

  #unlist(shared: SharedCheck): void {
    const { check } = shared.monitor
    const others = (this.#byCheck.get(check) ?? []).filter(other => other !== shared)
    if (others.length > 0) this.#byCheck.set(check, others)
    else this.#byCheck.delete(check)
  }

  [Symbol.dispose](): void {
    for (const { monitor } of [...this.#byCheck.values()].flat()) monitor[Symbol.dispose]()
  }
}

const passes = ({ monitor }: SharedCheck): boolean => monitor.failure === undefined
