import type {
  Advertisement,
  AnnouncementStatus,
  Announcer,
  AnnouncerEvents,
  ClosableAnnouncer,
} from '@carillon/model'
import type { StatusLookup } from '@carillon/model/unstable'
import { CarillonError } from '@carillon/runtime'
import { diffLists } from '@carillon/runtime/unstable'
import { EventEmitter } from 'eventemitter3'
import type { DeliveryBackend } from './delivery-backend.ts'

interface DeliveryContext {
  readonly backend: DeliveryBackend
  /** Called when the advertisements have changed. */
  readonly update: () => void
  readonly close: () => Promise<void>
  /** The VIPs that a BGP route covers. */
  readonly addressesOfPrefix: (route: Advertisement) => readonly string[]
  /** The Services that have a VIP. */
  readonly servicesOf: (vip: string) => readonly string[]
}

/** Collects the VIPs that the host must accept for one protocol, and reports the backend's state of each as an announcement. */
export class DeliveryAnnouncer implements ClosableAnnouncer, StatusLookup {
  readonly name: string
  /** `one` for the addresses of layer 2, and `each` for the prefixes of BGP. */
  readonly speakers: Announcer['speakers']
  readonly families = [4, 6] as const
  readonly events: EventEmitter<AnnouncerEvents> = new EventEmitter()
  readonly #context: DeliveryContext
  #desired: readonly Advertisement[] = []
  readonly #byAddress = new Map<string, Advertisement>()
  /** The BGP routes of each Service. The backend reports in many batches, so a scan of all routes would be quadratic. */
  readonly #routesByService = new Map<string, Set<Advertisement>>()
  #closed = false

  constructor(name: string, speakers: Announcer['speakers'], context: DeliveryContext) {
    this.name = name
    this.speakers = speakers
    this.#context = context
  }

  async start(): Promise<void> {}

  announce(desired: readonly Advertisement[]): void {
    if (this.#closed) return
    const { removed, added } = diffLists(this.#desired, desired)
    this.#desired = [...desired]
    for (const { address } of removed) this.#byAddress.delete(address)
    for (const advertisement of added) this.#byAddress.set(advertisement.address, advertisement)
    if (this.speakers === 'each') this.#indexRoutes(removed, added)
    this.#context.update()
  }

  #indexRoutes(removed: readonly Advertisement[], added: readonly Advertisement[]): void {
    const index = this.#routesByService
    for (const route of removed)
      for (const service of route.services) {
        index.get(service)?.delete(route)
        if (index.get(service)?.size === 0) index.delete(service)
      }
    for (const route of added)
      for (const service of route.services) index.set(service, (index.get(service) ?? new Set()).add(route))
  }

  /** The BGP routes that cover one of these VIPs. */
  #routesOf(vips: ReadonlySet<string>): readonly Advertisement[] {
    const services = [...vips].flatMap(this.#context.servicesOf)
    const routes = new Set(services.flatMap(service => [...(this.#routesByService.get(service) ?? [])]))
    return [...routes].filter(route => this.#vipsOf(route).some(vip => vips.has(vip)))
  }

  /** The VIPs of all advertisements. */
  get vips(): readonly string[] {
    if (this.speakers === 'one') return [...this.#byAddress.keys()]
    return this.#desired.flatMap(this.#context.addressesOfPrefix)
  }

  /** Whether one of these Services has a BGP route here, whose VIPs may have changed with the Service. */
  routesAny(services: ReadonlySet<string>): boolean {
    return this.#desired.some(route => route.services.some(key => services.has(key)))
  }

  #vipsOf(advertisement: Advertisement): readonly string[] {
    return this.speakers === 'one' ? [advertisement.address] : this.#context.addressesOfPrefix(advertisement)
  }

  status(): readonly AnnouncementStatus[] {
    return this.#desired.map(advertisement => this.#statusFor(advertisement))
  }

  statusOf(address: string): AnnouncementStatus | undefined {
    const advertisement = this.#byAddress.get(address)
    return advertisement && this.#statusFor(advertisement)
  }

  #statusFor(advertisement: Advertisement): AnnouncementStatus {
    const { address } = advertisement
    const { backend } = this.#context
    const vips = this.#vipsOf(advertisement)
    const states = vips.map(vip => backend.stateOf(vip))
    const error = states.find(state => state instanceof CarillonError)
    if (error) return { address, state: 'failed', via: [], error }
    if (states.includes('pending')) return { address, state: 'pending', via: [] }
    const warning = vips.map(vip => backend.warningOf?.(vip)).find(found => found !== undefined)
    return { address, state: 'announced', via: [backend.via], ...(warning && { error: warning }) }
  }

  /** Emits `announcement:changed` for each advertisement that covers one of these VIPs. */
  report(changed: ReadonlySet<string>): void {
    if (this.#closed) return
    const affected =
      this.speakers === 'one' ? Array.from(changed, vip => this.#byAddress.get(vip)) : this.#routesOf(changed)
    for (const advertisement of affected)
      if (advertisement) this.events.emit('announcement:changed', this.#statusFor(advertisement))
  }

  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    await this.#context.close()
  }
}
