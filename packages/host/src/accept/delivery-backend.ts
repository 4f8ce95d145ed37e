import type { Plan, Snapshot } from '@carillon/model'
import type { CarillonError } from '@carillon/runtime'
import type { RouteRetention } from '@carillon/runtime/unstable'
import type { KernelRefusal } from '../refusals/kernel-refusal.ts'
import type { TargetEndpoint } from './targets.ts'

/**
 * The default gossip port. The gossip port identifies a speaker's kernel state on a shared host; the default
 * port is left out of table names and address metrics.
 */
export const usualGossipPort = 7946

/** The kernel checks lifetimes about once a second, so a VIP without a BGP route leaves lo within ten seconds of the end of the process. */
export const usualLifetimeSeconds = 8

/** A mechanism by which this host accepts packets for its VIPs, such as addresses on lo or nftables forwarding. */
export interface DeliveryBackend extends AsyncDisposable {
  /** Name of the mechanism, as shown in the status. */
  readonly via: string
  /** Whether the backend accepts every VIP, not only those passed to `accept`. @default false */
  readonly acceptsAll?: boolean
  /** See `Delivery`. */
  readonly isExpiring?: boolean | undefined
  /** See `Delivery`. */
  readonly acceptanceId?: number | undefined
  /** See `Delivery`. */
  readonly unprotected?: ReadonlySet<string> | undefined
  /** Rejects if this process lacks the required privileges. */
  start(): Promise<void>
  /**
   * Accepts packets for these addresses, and for others only while a router may still have their routes.
   *
   * @param routed the part of `addresses` that this host advertises by BGP
   */
  accept(addresses: ReadonlySet<string>, routed?: ReadonlySet<string>): void
  /** See `Delivery`. */
  setRetention?(retention: RouteRetention): void
  /** See `Delivery`. */
  keepRouted?(): void
  /** Stops accepting those of these addresses that this host has handed over, and whose next owner has announced them. */
  endHandovers?(addresses: readonly string[], isAnnounced: (address: string) => boolean): void
  /** The current resources, if `planned` reads them. Endpoints can change while the plan stays the same. */
  readonly snapshot?: Snapshot | undefined
  /**
   * Called for each new plan or `snapshot`, for backends that need more than this host's VIPs. Resolves once the plan is
   * applied or has failed.
   */
  planned?(plan: Plan): Promise<void>
  /** `pending`, `accepted`, or the error that prevents delivery to an address. */
  stateOf(address: string): 'pending' | 'accepted' | CarillonError
  /**
   * Whether the kernel is set up for an address, even if `stateOf` reports a newer change or a problem.
   * @default whether its state is `accepted`
   */
  isSetUp?(address: string): boolean
  /** The kernel state that this host cannot apply, also for VIPs that it does not hold. `onChange` follows each change. */
  refusals?(): readonly KernelRefusal[]
  /** A partial failure of an accepted address, such as an unhealthy endpoint. */
  warningOf?(address: string): CarillonError | undefined
  /** Whether an endpoint fails its health check. Absent if the backend does not probe endpoints. */
  isFailed?(endpoint: TargetEndpoint): boolean
  /** Called with the addresses whose state may have changed, in one batch because there can be thousands. */
  onChange: (addresses: Iterable<string>) => void
}
