import { CarillonError, familyOf } from '@carillon/runtime'
import type { LocalRoutes, Loopback, LoopbackChange } from '@carillon/runtime/unstable'
import { decodeMark } from './arp-settings.ts'

/** How a speaker marks its addresses, and how long they outlast it. */
export interface StoreSettings {
  /** See `Mark.port`. */
  readonly port: number
  readonly metric: number
  /** See `LocalDeliveryOptions`. */
  readonly lifetimeSeconds: number | undefined
}

/**
 * Further IPv4 VIPs become local routes, because adding or renewing an address costs the kernel a walk over all addresses.
 * IPv6 VIPs are always addresses: a program cannot bind to an IPv6 route.
 */
const maxAddresses = 128

type Errors = readonly (CarillonError | undefined)[]

const asCarillonError = (error: unknown): CarillonError =>
  error instanceof CarillonError ? error : new CarillonError('HOST_REFUSES', String(error), {})

/** The VIPs that one speaker has put into the kernel, as addresses of lo or as local routes. Calls must not overlap. */
export class AddressStore {
  /** The VIPs that must be addresses, however many there are. */
  pinned: ReadonlySet<string> = new Set()
  readonly #loopback: Loopback
  readonly #localRoutes: LocalRoutes
  readonly #settings: StoreSettings
  readonly #addresses = new Set<string>()
  readonly #routes = new Set<string>()
  /** `refused`: the kernel has no anchor for the routes, so all VIPs are addresses. */
  #anchor: 'unknown' | 'present' | 'refused' = 'unknown'

  constructor(loopback: Loopback, settings: StoreSettings) {
    this.#loopback = loopback
    this.#localRoutes = loopback.routes(settings.port)
    this.#settings = settings
  }

  has(address: string): boolean {
    return this.#addresses.has(address) || this.#routes.has(address)
  }

  all(): readonly string[] {
    return [...this.#addresses, ...this.#routes]
  }

  /** The VIPs that have a lifetime of their own. */
  get addresses(): ReadonlySet<string> {
    return this.#addresses
  }

  /** Takes over the VIPs of a crashed process with the same mark. */
  async adopt(except: string): Promise<void> {
    for (const address of await this.#listAddresses()) if (address !== except) this.#addresses.add(address)
    for (const address of await this.#localRoutes.list()) this.#routes.add(address)
  }

  /** Resolves to one result per address. `EEXIST` means that another program has added the address. */
  async add(addresses: readonly string[]): Promise<Errors> {
    const room = Math.max(0, maxAddresses - this.#addresses.size)
    const surplus = addresses.filter(
      (address, i) => i >= room && familyOf(address) === 4 && !this.pinned.has(address),
    )
    if (surplus.length > 0 && this.#anchor === 'unknown') await this.#createAnchor()
    const routed = this.#anchor === 'present' ? surplus : []
    const errors = await this.#attempt(routed, () =>
      this.#localRoutes.change(routed.map(address => ({ add: true, address }))),
    )
    for (const [i, address] of routed.entries()) if (!errors[i]) this.#routes.add(address)
    // A route that the kernel has refused gets a second chance as an address.
    const rest = addresses.filter(address => !this.#routes.has(address))
    const restErrors = await this.#addAddresses(rest)
    return addresses.map(address => restErrors[rest.indexOf(address)])
  }

  async #createAnchor(): Promise<void> {
    try {
      await this.#localRoutes.anchor(this.#settings.lifetimeSeconds)
      this.#anchor = 'present'
    } catch {
      this.#anchor = 'refused'
    }
  }

  async #addAddresses(addresses: readonly string[]): Promise<Errors> {
    const errors = await this.#change(addresses.map(address => this.#addition(address)))
    const ours = errors.some(error => error?.code === 'EEXIST') ? await this.#listAddresses() : new Set()
    const results = addresses.map((address, i) => (ours.has(address) ? undefined : errors[i]))
    for (const [i, address] of addresses.entries()) if (!results[i]) this.#addresses.add(address)
    return results
  }

  #addition(address: string): LoopbackChange {
    const { metric, lifetimeSeconds } = this.#settings
    return { add: true, address, metric, ...(lifetimeSeconds !== undefined && { lifetimeSeconds }) }
  }

  /** Call `verify` first: another program may have replaced an address with its own. `has` is false at once. Resolves to the first error. */
  async remove(vips: readonly string[]): Promise<CarillonError | undefined> {
    const removal = (address: string): LoopbackChange => ({ add: false, address })
    const addresses = vips.filter(vip => this.#addresses.has(vip)).map(removal)
    const routes = vips.filter(vip => this.#routes.has(vip)).map(removal)
    this.#forget(vips)
    const errors = [
      ...(await this.#change(addresses)),
      ...(await this.#attempt(routes, () => this.#localRoutes.change(routes))),
    ]
    return errors.find(error => error && error.code !== 'EADDRNOTAVAIL')
  }

  /** Restarts the lifetime of these addresses. Call `verify` first, as for `remove`. */
  async renew(vips: readonly string[]): Promise<void> {
    const present = vips.filter(vip => this.#addresses.has(vip))
    await this.#change(present.map(address => ({ ...this.#addition(address), replace: true })))
  }

  /**
   * Forgets and returns the VIPs that have expired, or that another program has removed. Restarts the lifetime of the routes.
   *
   * @param listsRoutes without it, only the loss of all routes is noticed
   */
  async verify(listsRoutes: boolean): Promise<readonly string[]> {
    const addresses = await this.#listAddresses()
    const lost = [...this.#addresses].filter(address => !addresses.has(address))
    const missing = lost.concat(await this.#missingRoutes(listsRoutes))
    this.#forget(missing)
    return missing
  }

  async #missingRoutes(listsRoutes: boolean): Promise<readonly string[]> {
    if (this.#routes.size === 0) {
      // The anchor is left to expire.
      if (this.#anchor === 'present') this.#anchor = 'unknown'
      return []
    }
    const isNew = await this.#localRoutes.anchor(this.#settings.lifetimeSeconds)
    this.#anchor = 'present'
    if (!isNew && !listsRoutes) return []
    const present = new Set(await this.#localRoutes.list())
    return [...this.#routes].filter(address => !present.has(address))
  }

  #forget(vips: readonly string[]): void {
    for (const vip of vips) {
      this.#addresses.delete(vip)
      this.#routes.delete(vip)
    }
  }

  /** Call after the last `remove`. */
  close(): Promise<void> {
    return this.#localRoutes.remove()
  }

  async #listAddresses(): Promise<ReadonlySet<string>> {
    const marked = await this.#loopback.list()
    const own = marked.filter(({ metric }) => decodeMark(metric)?.port === this.#settings.port)
    return new Set(own.map(({ address }) => address))
  }

  #change(changes: readonly LoopbackChange[]): Promise<Errors> {
    return this.#attempt(changes, () => this.#loopback.change(changes))
  }

  /** Never rejects. */
  async #attempt(changes: readonly unknown[], apply: () => Promise<Errors>): Promise<Errors> {
    if (changes.length === 0) return []
    try {
      return await apply()
    } catch (error) {
      const known = asCarillonError(error)
      return changes.map(() => known)
    }
  }
}
