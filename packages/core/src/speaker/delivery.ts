import type { Advertisement, AnnouncerFactory, Plan } from '@carillon/model'
import type { RouteRetention } from '@carillon/runtime/unstable'

/**
 * Makes this host accept the traffic of its VIPs for as long as the speaker runs. `LocalDelivery` of `@carillon/host`
 * implements it.
 */
export interface Delivery {
  /** The entries of the speaker's `announcers` that set up the delivery. They get each plan before the other announcers. */
  readonly announcers: readonly AnnouncerFactory[]
  /** Whether this host also accepts the VIPs for which it is only the standby. */
  readonly acceptsOnStandby: boolean
  /** @internal Set if the delivery runs in the network thread, where ARP and NDP find it by this ID. */
  readonly acceptanceId?: number | undefined
  /** @internal The VIPs that this host must not start to accept, because their source ranges are not enforced. A new set after each change. */
  readonly unprotected?: ReadonlySet<string> | undefined
  /** @internal Nothing renews the VIPs, so this host is about to stop accepting them. */
  readonly isExpiring?: boolean | undefined
  /** @internal Called with each plan, before the announcers get it. */
  setPlan?(plan: Plan): void
  /** `acceptance:changed`: `unprotected`, `isExpiring` or the result of `accepts` may have changed. */
  readonly events: { on(event: 'acceptance:changed', listener: () => void): unknown }
  /** Whether this host accepts the traffic that a BGP route or a layer 2 announcement attracts. */
  accepts(route: Advertisement): boolean
  /** Keeps accepting the traffic of the current BGP routes, regardless of later plans, until the result is disposed. */
  hold(): Disposable
  /** @internal A delivery with this method accepts the traffic of each BGP route for as long as a router may have the route. */
  readonly setRetention?: ((retention: RouteRetention) => void) | undefined
  /** @internal Makes the host keep accepting the traffic of the BGP routes after the delivery has closed, for a graceful restart. */
  readonly keepRouted?: (() => void) | undefined
}
