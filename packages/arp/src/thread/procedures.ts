import type {
  AddressAnswer,
  AddressConflict,
  AddressQuery,
  AnnouncementStatus,
  AnnouncerCapability,
} from '@carillon/model'
import type { WatchesSegment } from '@carillon/model/unstable'
import type { SerializedError, Telemetry } from '@carillon/runtime/unstable'
import type { Layer2Options } from '../options.ts'

/** Settings from which the worker thread creates its announcer. */
export interface WorkerSettings {
  readonly protocol: 'arp' | 'ndp'
  readonly options: Layer2Options
  readonly node: string
  /** The module that exports the `Network` implementation. */
  readonly module: string
  /** See `AcceptsInThread`. */
  readonly acceptanceId: number | undefined
  readonly logLevel: 'trace' | 'debug' | 'info' | 'warn' | 'error'
}

/**
 * Addresses with the same interface selection, joined by spaces. As one string, ten thousand addresses are
 * copied between threads in a fraction of a millisecond.
 */
export interface SerializedAddresses {
  readonly interfaces: unknown
  /** The current owner, if this node is only the standby for the addresses. */
  readonly after?: string
  readonly addresses: string
}

/** A delta of the announced addresses or of the standby addresses. */
export interface SerializedChange {
  readonly set: readonly SerializedAddresses[]
  readonly removed: string
}

/** Addresses with the same status. */
export interface SerializedStatus extends Pick<AnnouncementStatus, 'state' | 'via' | 'vip'> {
  readonly error: SerializedError | undefined
  readonly addresses: string
}

/** Procedures that the main thread calls on the worker. */
export interface AnnouncerProcedures extends WatchesSegment {
  /** Starts the announcer. Resolves when the addresses sent before this call are announced or have failed. */
  open(settings: WorkerSettings): Promise<void>
  announce(change: SerializedChange): void
  standBy(change: SerializedChange): void
  askFirst(isNeeded: boolean): void
  prepareShutdown(): void
  prepare(): Promise<void>
  reannounce(): void
  probeForConflicts(addresses: readonly string[]): void
  recheckConflicts(addresses: readonly string[]): void
  resolve(query: AddressQuery): Promise<readonly AddressAnswer[] | undefined>
  close(): Promise<void>
}

/** Procedures that the worker calls on the main thread. */
export interface MainThreadProcedures {
  announced(statuses: readonly SerializedStatus[]): void
  conflict(conflict: AddressConflict): void
  acquired(address: string): void
  abilityChanged(ability: AnnouncerCapability): void
  report(telemetry: Telemetry): void
}
