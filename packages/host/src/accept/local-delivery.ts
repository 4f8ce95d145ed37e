import type { Delivery, Speaker } from '@carillon/core'
import type {
  Advertisement,
  AnnouncementStatus,
  Announcer,
  AnnouncerEvents,
  AnnouncerFactory,
  ClosableAnnouncer,
  Plan,
} from '@carillon/model'
import { CarillonError, familyOf } from '@carillon/runtime'
import { EventEmitter } from 'eventemitter3'
import type { KernelRefusal } from '../refusals/kernel-refusal.ts'
import type { DeliveryBackend } from './delivery-backend.ts'
import type { TargetEndpoint } from './targets.ts'

/** Events of `LocalDelivery`. */
export interface LocalDeliveryEvents {
  /** The delivery state of an address, or the health of an endpoint, may have changed. */
  'acceptance:changed': () => void
}

/**
 * Makes this host accept packets for the VIPs that it announces. Two pseudo-announcers, one for layer 2 and
 * one for BGP, pass those VIPs to a `DeliveryBackend`, so that delivery failures appear in the speaker's
 * status and events. Pass the instance to the speaker as `delivery`, too.
 */
export class LocalDelivery implements Delivery {
  readonly events: EventEmitter<LocalDeliveryEvents> = new EventEmitter()
  readonly announcers: readonly AnnouncerFactory<ClosableAnnouncer>[]
  readonly #backend: DeliveryBackend
  readonly #announcers: readonly DeliveryAnnouncer[]
  #speaker: Pick<Speaker, 'plan'> | undefined
  #open: number
  /** The addresses of each active `hold`. */
  readonly #holds = new Set<readonly string[]>()

  /** @param lock released after the backend has closed */
  constructor(backend: DeliveryBackend, lock?: Disposable) {
    this.#backend = backend
    const update = (): void => this.#update()
    const close = async (): Promise<void> => {
      if (--this.#open > 0) return
      try {
        await backend[Symbol.asyncDispose]()
      } finally {
        lock?.[Symbol.dispose]()
      }
    }
    const shared = { backend, update, close }
    this.#announcers = [
      new DeliveryAnnouncer('accept', 'one', { ...shared, addressesOf: ({ address }) => [address] }),
      new DeliveryAnnouncer('accept-bgp', 'each', {
        ...shared,
        addressesOf: advertisement => this.#addressesOfPrefix(advertisement),
      }),
    ]
    this.#open = this.#announcers.length
    this.announcers = this.#announcers.map(announcer => () => announcer)
    backend.onChange = addresses => {
      const changed = new Set(addresses)
      for (const announcer of this.#announcers) announcer.report(changed)
      this.events.emit('acceptance:changed')
    }
  }

  /** Whether this host also accepts the VIPs for which it is only the standby. */
  get acceptsOnStandby(): boolean {
    return this.#backend.acceptsAll === true
  }

  /** Whether this host accepts the traffic that a BGP route attracts. For an aggregate, one of its VIPs is enough. */
  accepts(route: Advertisement): boolean {
    return this.#addressesOfPrefix(route).some(address => this.isSetUp(address))
  }

  /** Keeps accepting the VIPs of the current BGP routes, regardless of later plans, until the result is disposed. */
  hold(): Disposable {
    const addresses = this.#addressesOf(this.#announcers.filter(({ speakers }) => speakers === 'each'))
    this.#holds.add(addresses)
    return {
      [Symbol.dispose]: () => {
        if (this.#holds.delete(addresses) && this.#open > 0) this.#update()
      },
    }
  }

  /** Removes the kernel state. Needed only if no speaker has taken over `announcers`. */
  async close(): Promise<void> {
    await Promise.all(this.#announcers.map(announcer => announcer.close()))
  }

  /** The kernel state that this host cannot apply. `acceptance:changed` follows each change. */
  refusals(): readonly KernelRefusal[] {
    return this.#backend.refusals?.() ?? []
  }

  /** Whether the kernel is set up to accept an address, even if a later change has failed. */
  isSetUp(address: string): boolean {
    return this.#backend.isSetUp?.(address) ?? this.#backend.stateOf(address) === 'accepted'
  }

  /** Whether an endpoint fails its TCP health check. */
  isFailed(endpoint: TargetEndpoint): boolean {
    return this.#backend.isFailed?.(endpoint) ?? false
  }

  /** Applies the first plan. Resolves once its rules are active or have failed to load. */
  async prepare(plan: Plan): Promise<void> {
    await this.#backend.planned?.(plan)
  }

  /** Subscribes to a speaker's plans, which map BGP prefixes to Service addresses. */
  follow(speaker: Pick<Speaker, 'plan' | 'events'>): void {
    this.#speaker = speaker
    speaker.events.on('plan:changed', plan => {
      void this.#backend.planned?.(plan)
      this.#update()
    })
  }

  #update(): void {
    this.#backend.accept(new Set([this.#addressesOf(this.#announcers), ...this.#holds].flat()))
  }

  #addressesOf(announcers: readonly DeliveryAnnouncer[]): readonly string[] {
    return announcers.flatMap(announcer =>
      announcer.desired.flatMap(advertisement => announcer.addressesOf(advertisement)),
    )
  }

  /** The Service addresses that a BGP prefix is advertised for. */
  #addressesOfPrefix({ address: prefix, services }: Advertisement): readonly string[] {
    const [address = ''] = prefix.split('/')
    const family = familyOf(address)
    return services
      .flatMap(key => this.#speaker?.plan?.services.get(key)?.addresses ?? [])
      .filter(candidate => familyOf(candidate) === family)
  }
}

interface Shared {
  readonly backend: DeliveryBackend
  readonly update: () => void
  readonly close: () => Promise<void>
  /** The VIPs that an advertisement covers. */
  readonly addressesOf: (advertisement: Advertisement) => readonly string[]
}

class DeliveryAnnouncer implements ClosableAnnouncer {
  readonly name: string
  readonly speakers: Announcer['speakers']
  readonly families = [4, 6] as const
  readonly events: EventEmitter<AnnouncerEvents> = new EventEmitter()
  desired: readonly Advertisement[] = []
  readonly #shared: Shared
  #closed = false

  constructor(name: string, speakers: Announcer['speakers'], shared: Shared) {
    this.name = name
    this.speakers = speakers
    this.#shared = shared
  }

  async start(): Promise<void> {}

  announce(desired: readonly Advertisement[]): void {
    if (this.#closed) return
    this.desired = [...desired]
    this.#shared.update()
  }

  addressesOf(advertisement: Advertisement): readonly string[] {
    return this.#shared.addressesOf(advertisement)
  }

  status(): readonly AnnouncementStatus[] {
    return this.desired.map(advertisement => this.#statusOf(advertisement))
  }

  #statusOf(advertisement: Advertisement): AnnouncementStatus {
    const { address } = advertisement
    const { backend } = this.#shared
    const addresses = this.addressesOf(advertisement)
    const states = addresses.map(vip => backend.stateOf(vip))
    const error = states.find(state => state instanceof CarillonError)
    if (error) return { address, state: 'failed', via: [], error }
    if (states.includes('pending')) return { address, state: 'pending', via: [] }
    const warning = addresses.map(vip => backend.warningOf?.(vip)).find(found => found !== undefined)
    return { address, state: 'announced', via: [backend.via], ...(warning && { error: warning }) }
  }

  /** Emits `announcement:changed` for each advertisement that covers one of these addresses. */
  report(changed: ReadonlySet<string>): void {
    if (this.#closed) return
    for (const advertisement of this.desired)
      if (this.addressesOf(advertisement).some(address => changed.has(address)))
        this.events.emit('announcement:changed', this.#statusOf(advertisement))
  }

  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    await this.#shared.close()
  }
}
