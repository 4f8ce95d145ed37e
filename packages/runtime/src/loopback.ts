import type { CarillonError } from './errors.ts'
import type { Fence } from './fence.ts'

/** An address that was added with a metric. */
export interface MarkedAddress {
  readonly address: string
  readonly metric: number
  /** The rest of its lifetime. Absent if it has none. */
  readonly remainingSeconds?: number
}

/** A change of the addresses of the loopback interface. */
export interface LoopbackChange {
  readonly add: boolean
  readonly address: string
  /** Marks a new address with this metric, so that `Loopback.list` includes it. */
  readonly metric?: number
  /** The kernel removes the address after this time. @default never */
  readonly lifetimeSeconds?: number
  /** Updates an existing address instead of failing with `EEXIST`. */
  readonly replace?: boolean
}

/** net.ipv4.conf.all.arp_ignore and arp_announce. */
export interface ArpSettings {
  readonly ignore: number
  readonly announce: number
}

/** Reads and writes `ArpSettings`. */
export interface ArpSettingsFile {
  read(): ArpSettings
  /** Writes the settings that differ. Resolves to whether anything was written. */
  write(settings: ArpSettings): Promise<boolean>
}

/**
 * IPv4 routes of type `local`, which make the host accept an address as lo does. The kernel keeps routes in a tree, and the addresses
 * of an interface in a list. Routes have no lifetime, so they depend on an anchor that has one, and the kernel removes them with it.
 */
export interface LocalRoutes {
  /** Creates the anchor, or restarts its lifetime. Resolves to whether the anchor is new, and so has no routes. */
  anchor(lifetimeSeconds: number | undefined): Promise<boolean>
  list(): Promise<readonly string[]>
  /** Resolves to one result per change. Adding an existing route, or removing a missing one, is no error. */
  change(
    changes: readonly Pick<LoopbackChange, 'add' | 'address'>[],
  ): Promise<readonly (CarillonError | undefined)[]>
  /** Removes the anchor and its routes. */
  remove(): Promise<void>
}

/**
 * The routes that Linux adds for the IPv6 addresses of lo, with their metrics. Some kernels keep such a route after an address with a lifetime
 * has gone, so that the host cannot reach the VIP's next owner. The flag `noprefixroute` is no remedy: FRR 10 would not redistribute the VIP.
 */
export interface AddressRoutes {
  list(): Promise<readonly MarkedAddress[]>
  /** Resolves to one result per route. Removing a missing route is no error. */
  remove(routes: readonly MarkedAddress[]): Promise<readonly (CarillonError | undefined)[]>
}

/** The loopback interface. */
export interface Loopback {
  list(): Promise<readonly MarkedAddress[]>
  /** Resolves to one result per change: undefined, or an error such as `EEXIST` or `EADDRNOTAVAIL`. */
  change(changes: readonly LoopbackChange[]): Promise<readonly (CarillonError | undefined)[]>
  /** Absent if addresses leave no routes. */
  readonly addressRoutes?: AddressRoutes
  readonly arp: ArpSettingsFile
  /** The routes of the speaker with this mark. Its VIPs with a BGP route have another lifetime, and so an anchor of their own. */
  routes(mark: number, isRouted?: boolean): LocalRoutes
  /**
   * Returns the fence of consecutive addresses. It has no effect until its first deadline.
   *
   * @param mark identifies the holder
   */
  fence(addresses: readonly string[], mark: number): Fence
  /** Whether a TCP connection has one of these local addresses, which may have left this host. */
  hasConnections(addresses: readonly string[]): Promise<boolean>
  /** Resets those connections. An IPv4 reset leaves the host only while the host has its source address. */
  resetConnections(addresses: readonly string[]): Promise<void>
}
