import { type CarillonError, familyOf } from '@carillon/runtime'
import type { Loopback, LoopbackChange, MarkedAddress } from '@carillon/runtime/unstable'
import { usualLifetimeSeconds } from '../delivery-backend.ts'
import { AnchoredRoutes } from './anchored-routes.ts'
import { decodeMark } from './arp-settings.ts'
import { attemptChanges, type Errors } from './attempt-changes.ts'
import type { RoutedVips } from './routed-vips.ts'

/** How a speaker marks its addresses, and how long they outlast it. */
export interface StoreSettings {
  /** See `Mark.port`. */
  readonly port: number
  readonly metric: number
  /** See `LocalDeliveryOptions`. */
  readonly lifetimeSeconds: number | undefined
}

type Routed = Pick<RoutedVips, 'has' | 'lifetimeSeconds' | 'awaitsRetention'>

/**
 * Further IPv4 VIPs become local routes, because adding or renewing an address costs the kernel a walk over all addresses.
 * IPv6 VIPs are always addresses: a program cannot bind to an IPv6 route.
 */
const maxAddresses = 128

/** The VIPs that one speaker has put into the kernel, as addresses of lo or as local routes. Calls must not overlap. */
export class AddressStore {
  /** The VIPs that must be addresses, however many there are. */
  pinned: ReadonlySet<string> = new Set()
  readonly #loopback: Loopback
  readonly #settings: StoreSettings
  readonly #routed: Routed
  readonly #addresses = new Set<string>()
  /** The local routes of the VIPs without a BGP route, and of those with one. */
  readonly #plainAnchor: AnchoredRoutes
  readonly #routedAnchor: AnchoredRoutes

  constructor(loopback: Loopback, settings: StoreSettings, routed: Routed) {
    this.#loopback = loopback
    this.#settings = settings
    this.#routed = routed
    this.#plainAnchor = new AnchoredRoutes(loopback.routes(settings.port))
    this.#routedAnchor = new AnchoredRoutes(loopback.routes(settings.port, true))
  }

  has(address: string): boolean {
    return this.#addresses.has(address) || this.#isLocalRoute(address)
  }

  #isLocalRoute(address: string): boolean {
    return this.#plainAnchor.vips.has(address) || this.#routedAnchor.vips.has(address)
  }

  all(): readonly string[] {
    return [...this.#addresses, ...this.#plainAnchor.vips, ...this.#routedAnchor.vips]
  }

  /** The VIPs that have a lifetime of their own. */
  get addresses(): ReadonlySet<string> {
    return this.#addresses
  }

  /** Takes over the VIPs of a previous process with the same mark. Resolves to those that had a BGP route, as their lifetime shows. */
  async adopt(except: string): Promise<readonly string[]> {
    const { lifetimeSeconds = usualLifetimeSeconds } = this.#settings
    const found = (await this.#listOwn()).filter(({ address }) => address !== except)
    for (const { address } of found) this.#addresses.add(address)
    await this.#plainAnchor.adopt()
    await this.#routedAnchor.adopt()

    const longLived = found.filter(({ remainingSeconds = 0 }) => remainingSeconds > lifetimeSeconds)
    return [...longLived.map(({ address }) => address), ...this.#routedAnchor.vips]
  }

  #lifetimeOf(isRouted: boolean): number | undefined {
    const { lifetimeSeconds } = this.#settings
    if (lifetimeSeconds === undefined || !isRouted) return lifetimeSeconds
    return Math.max(lifetimeSeconds, this.#routed.lifetimeSeconds)
  }

  /** Resolves to one result per address. `EEXIST` means that another program has added the address. */
  async add(addresses: readonly string[]): Promise<Errors> {
    const room = Math.max(0, maxAddresses - this.#addresses.size)
    const surplus = addresses.filter(
      (address, i) => i >= room && familyOf(address) === 4 && !this.pinned.has(address),
    )
    if (surplus.length > 0) await this.#addRoutes(surplus)

    // A route that the kernel has refused gets a second chance as an address.
    const rest = addresses.filter(address => !this.#isLocalRoute(address))
    const restErrors = await this.#addAddresses(rest)
    return addresses.map(address => restErrors[rest.indexOf(address)])
  }

  async #addRoutes(addresses: readonly string[]): Promise<void> {
    const plain = addresses.filter(address => !this.#routed.has(address))
    const routed = addresses.filter(address => this.#routed.has(address))
    await this.#plainAnchor.add(plain, this.#lifetimeOf(false))
    await this.#routedAnchor.add(routed, this.#lifetimeOf(true))
  }

  async #addAddresses(addresses: readonly string[]): Promise<Errors> {
    const errors = await this.#change(addresses.map(address => this.#addition(address)))
    const ours = errors.some(error => error?.code === 'EEXIST') ? await this.#listAddresses() : new Set()
    const results = addresses.map((address, i) => (ours.has(address) ? undefined : errors[i]))
    for (const [i, address] of addresses.entries()) if (!results[i]) this.#addresses.add(address)
    return results
  }

  #addition(address: string): LoopbackChange {
    const { metric } = this.#settings
    const lifetimeSeconds = this.#lifetimeOf(this.#routed.has(address))
    return { add: true, address, metric, ...(lifetimeSeconds !== undefined && { lifetimeSeconds }) }
  }

  /** Call `verify` first: another program may have replaced an address with its own. `has` is false at once. Resolves to the first error. */
  async remove(vips: readonly string[]): Promise<CarillonError | undefined> {
    const addresses = vips.filter(vip => this.#addresses.has(vip))
    for (const address of addresses) this.#addresses.delete(address)

    const errors = await Promise.all([
      this.#removeAddresses(addresses),
      this.#plainAnchor.remove(vips),
      this.#routedAnchor.remove(vips),
    ])
    return errors.flat().find(error => error && error.code !== 'EADDRNOTAVAIL')
  }

  async #removeAddresses(addresses: readonly string[]): Promise<Errors> {
    const errors = await this.#change(addresses.map(address => ({ add: false, address })))
    return [...errors, ...(await this.#removeRoutesOf(addresses))]
  }

  /** See `AddressRoutes`. */
  async #removeRoutesOf(addresses: readonly string[]): Promise<Errors> {
    const { addressRoutes } = this.#loopback
    if (!addressRoutes) return []
    const { metric } = this.#settings
    const routes = addresses.filter(address => familyOf(address) === 6).map(address => ({ address, metric }))
    return attemptChanges(routes, () => addressRoutes.remove(routes))
  }

  /** Removes the routes that the addresses of previous processes have left. Call `adopt` first. */
  async removeStaleRoutes(): Promise<void> {
    const { addressRoutes } = this.#loopback
    if (!addressRoutes) return
    const own = (await addressRoutes.list()).filter(route => this.#isOwn(route))
    const errors = await addressRoutes.remove(own.filter(({ address }) => !this.#addresses.has(address)))
    const error = errors.find(Boolean)
    if (error) throw error
  }

  /** Gives these VIPs the whole lifetime that is now due to them. Call `verify` first, as for `remove`. */
  async renew(vips: readonly string[]): Promise<void> {
    const addresses = vips.filter(vip => this.#addresses.has(vip) && !this.#keepsLifetime(vip))
    await this.#change(addresses.map(address => ({ ...this.#addition(address), replace: true })))

    const misplaced = vips.filter(vip => this.#otherAnchorOf(vip).vips.has(vip))
    if (misplaced.length > 0) await this.#moveRoutes(misplaced)
  }

  /** The lifetime from the previous process stands until this process knows for how long routers keep its routes. */
  #keepsLifetime(vip: string): boolean {
    return this.#routed.awaitsRetention && this.#routed.has(vip)
  }

  #otherAnchorOf(vip: string): AnchoredRoutes {
    return this.#routed.has(vip) ? this.#plainAnchor : this.#routedAnchor
  }

  /** The new route comes first, so that the host accepts the VIP throughout. */
  async #moveRoutes(vips: readonly string[]): Promise<void> {
    await this.#addRoutes(vips)
    const doubled = vips.filter(vip => this.#plainAnchor.vips.has(vip) && this.#routedAnchor.vips.has(vip))
    for (const anchor of [this.#plainAnchor, this.#routedAnchor])
      await anchor.remove(doubled.filter(vip => this.#otherAnchorOf(vip) === anchor))
  }

  /**
   * Forgets and returns the VIPs that have expired, or that another program has removed. Restarts the lifetime of the routes.
   *
   * @param listsRoutes without it, only the loss of all routes is noticed
   */
  async verify(listsRoutes: boolean): Promise<readonly string[]> {
    const addresses = await this.#listAddresses()
    const lost = [...this.#addresses].filter(address => !addresses.has(address))
    const plain = await this.#plainAnchor.renew(this.#lifetimeOf(false), listsRoutes)
    const routed = this.#routed.awaitsRetention
      ? []
      : await this.#routedAnchor.renew(this.#lifetimeOf(true), listsRoutes)

    for (const address of lost) this.#addresses.delete(address)
    await this.#removeRoutesOf(lost)
    return [...lost, ...plain, ...routed]
  }

  /** Call after the last `remove`. */
  async close(): Promise<void> {
    await this.#plainAnchor.close()
    await this.#routedAnchor.close()
  }

  async #listOwn(): Promise<readonly MarkedAddress[]> {
    const marked = await this.#loopback.list()
    return marked.filter(address => this.#isOwn(address))
  }

  #isOwn({ metric }: MarkedAddress): boolean {
    return decodeMark(metric)?.port === this.#settings.port
  }

  async #listAddresses(): Promise<ReadonlySet<string>> {
    return new Set((await this.#listOwn()).map(({ address }) => address))
  }

  #change(changes: readonly LoopbackChange[]): Promise<Errors> {
    return attemptChanges(changes, () => this.#loopback.change(changes))
  }
}
