import type { Service, ServiceHealth, ServiceHealthEvents } from '@carillon/model'
import { serviceKey } from '@carillon/model/unstable'
import { type Clock, EventEmitter } from '@carillon/runtime'
import { Debounce, msUntilAligned } from '@carillon/runtime/unstable'
import { selects } from '../vip-selector.ts'
import type { Check } from './check.ts'
import { CheckLoop } from './check-loop.ts'

/** Poll interval for the drain marker. */
const drainPollIntervalMs = 1000

/** Options of `HostHealth`. */
export interface HostHealthOptions {
  readonly clock: Clock
  readonly checks: readonly Check[]
  /** Creates the monitor for Service ports. Absent: ports are not checked. */
  readonly ports?: (changed: () => void) => Ports
  /** Whether `carillon drain` has drained this host. Absent if draining is unsupported, as in a cluster. */
  readonly isDrained?: () => boolean
}

/** Checks whether this host serves the ports of a Service. */
export interface Ports extends Disposable {
  /** Resolves once `failureOf` has data. */
  start(): Promise<void>
  /** The reason why a port is not served, or undefined. */
  failureOf(service: Service, address: string): string | undefined
}

/** The health of this host for each Service, from the `--check` health checks and the listening ports. */
export class HostHealth implements ServiceHealth, Disposable {
  readonly events: EventEmitter<ServiceHealthEvents> = new EventEmitter()
  /** See `ServiceHealth`. Emit `health:changed` after setting it. */
  staleReason?: string | undefined
  #loops: readonly CheckLoop[] = []
  /** The loops without a `Check.address`. */
  #generalLoops: readonly CheckLoop[] = []
  /** For each `Check.address`, its loops and the general loops, in the order of `#loops`. */
  #loopsByAddress: ReadonlyMap<string, readonly CheckLoop[]> = new Map()
  /** The checks whose new results have not been reported yet. */
  readonly #unreported = new Set<Check>()
  readonly #reports: Debounce
  readonly #ports: Ports | undefined
  readonly #readDrained: (() => boolean) | undefined
  #isDrained = false
  #isClosed = false
  readonly #clock: Clock
  #cancel: (() => void) | undefined

  constructor({ clock, checks, ports, isDrained }: HostHealthOptions) {
    this.#readDrained = isDrained
    this.#clock = clock
    this.#reports = new Debounce(clock, () => this.#reportResults())
    this.#setLoops(checks.map(check => this.#loopOf(check)))
    this.#ports = ports?.(this.#changed)
  }

  readonly #changed = (): void => {
    this.events.emit('health:changed')
  }

  #loopOf(check: Check): CheckLoop {
    return new CheckLoop(check, this.#clock, () => this.#onResult(check))
  }

  #setLoops(loops: readonly CheckLoop[]): void {
    const general: CheckLoop[] = []
    const byAddress = new Map<string, CheckLoop[]>()
    for (const loop of loops) {
      const { address } = loop.check
      if (address === undefined) for (const list of [general, ...byAddress.values()]) list.push(loop)
      else byAddress.set(address, [...(byAddress.get(address) ?? general), loop])
    }
    this.#loops = loops
    this.#generalLoops = general
    this.#loopsByAddress = byAddress
  }

  /** Each report costs a plan. The first result of a burst is reported at once, and the rest in batches. */
  #onResult(check: Check): void {
    this.#unreported.add(check)
    const { cooldownMs } = this.#reports
    if (cooldownMs === 0) this.#reports.now()
    else this.#reports.within(cooldownMs)
  }

  #reportResults(): void {
    const addresses = Array.from(this.#unreported, ({ address }) => address)
    this.#unreported.clear()
    // A check without an address may apply to any VIP.
    if (addresses.every(address => address !== undefined)) this.events.emit('health:changed', addresses)
    else this.#changed()
  }

  /** @internal The running checks. */
  get checks(): readonly Check[] {
    return this.#loops.map(({ check }) => check)
  }

  /**
   * @internal Starts the checks that do not run yet, and resolves once they have a result. The returned function stops the others.
   * The VIPs change in between, so that none is ever without its check.
   */
  async replace(checks: readonly Check[]): Promise<() => void> {
    const running = new Map(this.#loops.map(loop => [loop.check.id ?? loop.check, loop]))
    const next = checks.map(check => running.get(check.id ?? check) ?? this.#loopOf(check))
    const known = new Set(this.#loops)
    const added = next.filter(loop => !known.has(loop))
    await Promise.all(added.map(loop => loop.start()))
    this.#setLoops([...this.#loops, ...added])
    if (this.#isClosed) this[Symbol.dispose]()
    this.#changed()
    return () => {
      const kept = new Set(next)
      for (const loop of this.#loops) if (!kept.has(loop)) loop[Symbol.dispose]()
      this.#setLoops(next)
      this.#changed()
    }
  }

  /** @internal The addresses that a check which applies to them connects to. */
  get selfChecked(): readonly string[] {
    return this.checks.flatMap(({ address, targets = [] }) =>
      targets.filter(target => target === (address ?? target)),
    )
  }

  /** @internal Discards the results of the checks that connect to these addresses. Resolves once they have new results. */
  async recheck(addresses: ReadonlySet<string>): Promise<void> {
    await this.#restart(
      this.#loops.filter(({ check }) => check.targets?.some(target => addresses.has(target))),
    )
  }

  /** @internal As `recheck`, for the checks that apply to only this VIP. */
  async refresh(address: string): Promise<void> {
    await this.#restart(this.#loops.filter(({ check }) => check.address === address))
  }

  /** @internal Whether a check that applies to only this VIP fails. */
  isFailing(address: string): boolean {
    return this.#loops.some(({ check, failure }) => check.address === address && failure !== undefined)
  }

  async #restart(loops: readonly CheckLoop[]): Promise<void> {
    await Promise.all(loops.map(loop => loop.start()))
    this.#changed()
  }

  /** Resolves once every check has its first result. */
  async start(): Promise<void> {
    this.#pollDrain()
    await Promise.all([...this.#loops, this.#ports].map(monitor => monitor?.start()))
  }

  /** Whether `carillon drain` has drained this host. */
  get isDrained(): boolean {
    return this.#isDrained
  }

  #pollDrain(): void {
    if (!this.#readDrained) return
    const before = this.#isDrained
    this.#isDrained = this.#readDrained()
    if (this.#isDrained !== before) this.events.emit('health:changed')
    this.#cancel = this.#clock.after(msUntilAligned(drainPollIntervalMs, this.#clock.now()), () =>
      this.#pollDrain(),
    )
  }

  failureOf(service: Service, address: string): string | undefined {
    return this.#failing(service, address)[0]?.failure ?? this.#ports?.failureOf(service, address)
  }

  isBusy(service: Service, address: string): boolean {
    const failing = this.#failing(service, address)
    return (
      failing.length > 0 &&
      failing.every(({ isBusy }) => isBusy) &&
      this.#ports?.failureOf(service, address) === undefined
    )
  }

  isStrict(service: Service, address = ''): boolean {
    return this.#failing(service, address).some(({ check }) => check.isStrict)
  }

  #failing(service: Service, address: string): readonly CheckLoop[] {
    const vip = { address, services: [serviceKey(service)] }
    const applies = (check: Check): boolean => selects(check, vip) && !check.except?.includes(address)
    const loops = this.#loopsByAddress.get(address) ?? this.#generalLoops
    return loops.filter(({ check, failure }) => failure !== undefined && applies(check))
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#cancel?.()
    this.#reports.cancel()
    for (const loop of this.#loops) loop[Symbol.dispose]()
    this.#ports?.[Symbol.dispose]()
  }
}
