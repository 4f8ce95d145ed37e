import type { Clock } from '@carillon/runtime'
import type { Loopback } from '@carillon/runtime/unstable'
import { decodeMark } from './arp-settings.ts'

export interface RenewalSettings {
  /** See `Mark.port`. */
  readonly port: number
  readonly lifetimeSeconds: number
}

/** Keeps addresses with a lifetime on lo. */
export interface Renewal {
  /** @param isUrgent renews the addresses now */
  set(addresses: readonly string[], isUrgent?: boolean): void
  close(): void
}

/** @param missing called when an address has expired or was removed, and must be added again */
export type OpenRenewal = (settings: RenewalSettings, missing: () => void) => Renewal

/** Restarts the lifetime of a speaker's addresses after a third of it. It never adds an address, which another program may own by now. */
export class AddressRenewal implements Renewal {
  readonly #loopback: Loopback
  readonly #clock: Clock
  readonly #settings: RenewalSettings
  readonly #missing: () => void
  #addresses: ReadonlySet<string> = new Set()
  #isSuspended = false
  #isClosed = false
  #passes: Promise<void> = Promise.resolve()
  #cancel = (): void => {}

  constructor(loopback: Loopback, clock: Clock, settings: RenewalSettings, missing: () => void) {
    this.#loopback = loopback
    this.#clock = clock
    this.#settings = settings
    this.#missing = missing
    this.#queuePass()
  }

  set(addresses: readonly string[], isUrgent = false): void {
    this.#addresses = new Set(addresses)
    if (isUrgent) this.#queuePass()
  }

  /** A suspension removes the addresses. Its end reports them as missing. */
  setSuspended(isSuspended: boolean): void {
    if (isSuspended === this.#isSuspended) return
    this.#isSuspended = isSuspended
    this.#queuePass()
  }

  #queuePass(): void {
    // The next pass retries a failure before the addresses expire.
    this.#passes = this.#passes.then(() => this.#pass()).catch(() => {})
  }

  async #pass(): Promise<void> {
    if (this.#isClosed) return
    const { port, lifetimeSeconds } = this.#settings
    this.#cancel()
    this.#cancel = this.#clock.after((1000 * lifetimeSeconds) / 3, () => this.#queuePass())
    if (this.#addresses.size === 0) return
    const present = (await this.#loopback.list()).filter(
      ({ address, metric }) => this.#addresses.has(address) && decodeMark(metric)?.port === port,
    )
    if (!this.#isSuspended && present.length < this.#addresses.size) this.#missing()
    await this.#loopback.change(
      present.map(({ address, metric }) =>
        this.#isSuspended
          ? { add: false, address }
          : { add: true, replace: true, address, metric, lifetimeSeconds },
      ),
    )
  }

  close(): void {
    this.#isClosed = true
    this.#addresses = new Set()
    this.#cancel()
  }
}
