import type { CarillonError } from './errors.ts'
import type { ThreadPort } from './thread/channel.ts'
import type { NetworkWorkerModule } from './thread/worker-module.ts'

/** An address that was added with a metric. */
export interface MarkedAddress {
  readonly address: string
  readonly metric: number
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

/** The loopback interface. */
export interface Loopback {
  list(): Promise<readonly MarkedAddress[]>
  /** Resolves to one result per change: undefined, or an error such as `EEXIST` or `EADDRNOTAVAIL`. */
  change(changes: readonly LoopbackChange[]): Promise<readonly (CarillonError | undefined)[]>
  readonly arp: ArpSettingsFile
}

/** The services besides sockets that a simulated process gets in place of the operating system's. */
export interface Platform {
  /** Runs a module in the network thread, and returns the main thread's end of its channel. */
  runInNetworkThread(module: NetworkWorkerModule): ThreadPort
  /** The content of /proc/self/schedstat. */
  readonly schedstat: () => string
  readonly loopback: Loopback
}

/** The property under which the `Network` of a simulated process has its `Platform`. */
export const platformKey: unique symbol = Symbol.for('carillon.platform')

/** Undefined unless the network belongs to a simulated process. */
export const platformOf = (network: object): Platform | undefined =>
  (network as { readonly [platformKey]?: Platform })[platformKey]
