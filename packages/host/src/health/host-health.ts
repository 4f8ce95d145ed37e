import { type Service, type ServiceHealth, type ServiceHealthEvents, serviceKey } from '@carillon/model'
import { type Clock, EventEmitter } from '@carillon/runtime'
import { msUntilAligned } from '@carillon/runtime/unstable'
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
  #loops: readonly CheckLoop[]
  readonly #ports: Ports | undefined
  readonly #readDrained: (() => boolean) | undefined
  #isDrained = false
  #isClosed = false
  readonly #clock: Clock
  #cancel: (() => void) | undefined

  constructor({ clock, checks, ports, isDrained }: HostHealthOptions) {
    this.#readDrained = isDrained
    this.#clock = clock
    this.#loops = checks.map(check => new CheckLoop(check, clock, this.#changed))
    this.#ports = ports?.(this.#changed)
  }

  readonly #changed = (): void => {
    this.events.emit('health:changed')
  }

  /** Unstable: the running checks. */
  get checks(): readonly Check[] {
    return this.#loops.map(({ check }) => check)
  }

  /**
   * Unstable: starts the checks that do not run yet, and resolves once they have a result. The returned function stops the others.
   * The VIPs change in between, so that none is ever without its check.
   */
  async replace(checks: readonly Check[]): Promise<() => void> {
    const running = new Map(this.#loops.map(loop => [loop.check.id ?? loop.check, loop]))
    const next = checks.map(
      check => running.get(check.id ?? check) ?? new CheckLoop(check, this.#clock, this.#changed),
    )
    const added = next.filter(loop => !this.#loops.includes(loop))
    await Promise.all(added.map(loop => loop.start()))
    this.#loops = [...this.#loops, ...added]
    if (this.#isClosed) this[Symbol.dispose]()
    this.#changed()
    return () => {
      for (const loop of this.#loops) if (!next.includes(loop)) loop[Symbol.dispose]()
      this.#loops = next
      this.#changed()
    }
  }

  /** Unstable: the addresses that a check which applies to them connects to. */
  get selfChecked(): readonly string[] {
    return this.checks.flatMap(({ address, targets = [] }) =>
      targets.filter(target => target === (address ?? target)),
    )
  }

  /** Unstable: discards the results of the checks that connect to these addresses. Resolves once they have new results. */
  async recheck(addresses: ReadonlySet<string>): Promise<void> {
    await this.#restart(
      this.#loops.filter(({ check }) => check.targets?.some(target => addresses.has(target))),
    )
  }

  /** Unstable: as `recheck`, for the checks that apply to only this VIP. */
  async refresh(address: string): Promise<void> {
    await this.#restart(this.#loops.filter(({ check }) => check.address === address))
  }

  /** Unstable: whether a check that applies to only this VIP fails. */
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
    return this.#failing(service, address).some(({ isStrict }) => isStrict)
  }

  #failing(service: Service, address: string): readonly CheckLoop[] {
    const vip = { address, services: [serviceKey(service)] }
    const applies = (check: Check): boolean => selects(check, vip) && !check.except?.includes(address)
    return this.#loops.filter(({ check, failure }) => failure !== undefined && applies(check))
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#cancel?.()
    for (const loop of this.#loops) loop[Symbol.dispose]()
    this.#ports?.[Symbol.dispose]()
  }
}
