import type { Delivery, Speaker } from '@carillon/core'
import type { Advertisement, AnnouncerFactory, ClosableAnnouncer, Plan, Snapshot } from '@carillon/model'
import { familyOf } from '@carillon/runtime'
import { sameSet } from '@carillon/runtime/unstable'
import { EventEmitter } from 'eventemitter3'
import type { KernelRefusal } from '../refusals/kernel-refusal.ts'
import { DeliveryAnnouncer } from './delivery-announcer.ts'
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
  readonly #layer2: DeliveryAnnouncer
  readonly #bgp: DeliveryAnnouncer
  readonly #announcers: readonly DeliveryAnnouncer[]
  #speaker: Pick<Speaker, 'plan'> | undefined
  #plan: Plan | undefined
  #snapshot: Snapshot | undefined
  #open: number
  /** The addresses of each active `hold`. */
  readonly #holds = new Set<readonly string[]>()
  /** See `keepForChecks`. */
  #checked: ReadonlySet<string> = new Set()
  /** The part of `#checked` whose check may have tested another host. Each controller ends the wait for the kernel. */
  readonly #untested = new Map<string, AbortController>()
  /** The callers of `settled`, by address. Thousands of hooks may wait, so each must not check every change. */
  readonly #settling = new Map<string, Set<() => void>>()

  /** @param lock released after the backend has closed */
  /** @internal */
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
    const servicesOf = (vip: string): readonly string[] =>
      this.#speaker?.plan?.addresses.get(vip)?.services ?? []
    const context = {
      backend,
      update,
      close,
      servicesOf,
      addressesOfPrefix: this.#addressesOfPrefix.bind(this),
    }
    this.#layer2 = new DeliveryAnnouncer('accept', 'one', context)
    this.#bgp = new DeliveryAnnouncer('accept-bgp', 'each', context)
    this.#announcers = [this.#layer2, this.#bgp]
    this.#open = this.#announcers.length
    this.announcers = this.#announcers.map(announcer => () => announcer)
    backend.onChange = addresses => {
      const changed = new Set(addresses)
      for (const announcer of this.#announcers) announcer.report(changed)
      for (const address of changed) for (const check of this.#settling.get(address) ?? []) check()
      this.events.emit('acceptance:changed')
    }
  }

  /** Whether this host also accepts the VIPs for which it is only the standby. */
  get acceptsOnStandby(): boolean {
    return this.#backend.acceptsAll === true
  }

  /** @internal See `Delivery`. */
  get acceptanceId(): number | undefined {
    return this.#backend.acceptanceId
  }

  /** @internal See `Delivery`. */
  get isExpiring(): boolean | undefined {
    return this.#backend.isExpiring
  }

  /** @internal See `Delivery`. */
  get unprotected(): ReadonlySet<string> | undefined {
    return this.#backend.unprotected
  }

  /** @internal See `Delivery`. */
  setPlan(plan: Plan): void {
    const { snapshot } = this.#backend
    if (plan === this.#plan && snapshot === this.#snapshot) return
    this.#plan = plan
    this.#snapshot = snapshot
    void this.#backend.planned?.(plan)
  }

  /** Whether this host accepts the traffic that a BGP route attracts. For an aggregate, one of its VIPs is enough. */
  accepts(route: Advertisement): boolean {
    return this.#addressesOfPrefix(route).some(
      address => this.isSetUp(address) && !this.#untested.has(address),
    )
  }

  /**
   * @internal Accepts these VIPs regardless of the plan, for health checks that connect to them. A VIP that this host did not accept
   * before gets no announcement until `recheck` has resolved for it. Resolves then.
   */
  async keepForChecks(
    addresses: ReadonlySet<string>,
    recheck: (addresses: ReadonlySet<string>) => Promise<void>,
  ): Promise<void> {
    if (this.acceptsOnStandby || this.#open === 0 || sameSet(addresses, this.#checked)) return
    const added = [...addresses].filter(address => !this.#checked.has(address) && !this.isSetUp(address))
    const waits = new Map(added.map(address => [address, new AbortController()]))
    for (const [address, wait] of this.#untested) if (!addresses.has(address)) wait.abort()
    for (const [address, wait] of waits) this.#untested.set(address, wait)
    this.#checked = addresses
    this.#update()
    if (waits.size === 0) return

    await Promise.all(Array.from(waits, ([address, { signal }]) => this.settled(address, signal)))
    await recheck(new Set(added))
    for (const [address, wait] of waits)
      if (this.#untested.get(address) === wait) this.#untested.delete(address)
    this.events.emit('acceptance:changed')
  }

  /** Keeps accepting the VIPs of the current BGP routes, regardless of later plans, until the result is disposed. */
  hold(): Disposable {
    const addresses = this.#bgp.vips
    this.#holds.add(addresses)
    return {
      [Symbol.dispose]: () => {
        if (this.#holds.delete(addresses) && this.#open > 0) this.#update()
      },
    }
  }

  /** @internal See `Delivery`. */
  get setRetention(): Delivery['setRetention'] {
    return this.#backend.setRetention?.bind(this.#backend)
  }

  /** @internal See `Delivery`. */
  get keepRouted(): Delivery['keepRouted'] {
    return this.#backend.keepRouted?.bind(this.#backend)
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

  /** @internal Resolves once the kernel accepts an address or has refused it, or on abort. */
  settled(address: string, signal: AbortSignal): Promise<void> {
    return new Promise(resolve => {
      const checks = this.#settling.get(address) ?? new Set()
      const check = (): void => {
        const isPending = !this.isSetUp(address) && this.#backend.stateOf(address) === 'pending'
        if (isPending && !signal.aborted) return
        checks.delete(check)
        if (checks.size === 0) this.#settling.delete(address)
        signal.removeEventListener('abort', check)
        resolve()
      }
      this.#settling.set(address, checks.add(check))
      signal.addEventListener('abort', check)
      check()
    })
  }

  /** Whether an endpoint fails its TCP health check. */
  isFailed(endpoint: TargetEndpoint): boolean {
    return this.#backend.isFailed?.(endpoint) ?? false
  }

  /** Applies the first plan. Resolves once its rules are active or have failed to load. */
  async prepare(plan: Plan): Promise<void> {
    await this.#backend.planned?.(plan)
  }

  /** Subscribes to a speaker's plans, which map BGP prefixes to Service addresses, and to the reports that end a handover. */
  follow(speaker: Pick<Speaker, 'plan' | 'events'> & Partial<Pick<Speaker, 'outcomes'>>): void {
    this.#speaker = speaker
    let isFirst = true
    speaker.events.on('plan:changed', plan => {
      this.setPlan(plan)
      // The first plan also tells the backend that the VIPs of a crashed process are not wanted.
      if (isFirst || this.#bgp.routesAny(new Set(plan.changed))) this.#update()
      isFirst = false
    })
    const isAnnounced = (address: string): boolean => {
      const owner = speaker.plan?.addresses.get(address)?.node
      return owner !== undefined && speaker.outcomes?.of(owner, address)?.state === 'announced'
    }
    speaker.events.on('outcomes:changed', addresses => this.#backend.endHandovers?.(addresses, isAnnounced))
  }

  #update(): void {
    const routed = this.#bgp.vips.concat(...this.#holds)
    this.#backend.accept(new Set(this.#layer2.vips.concat(routed, [...this.#checked])), new Set(routed))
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
