import type { Allocation, AllocatorInput, Problem, Snapshot } from '@carillon/model'
import type { CarillonError } from '@carillon/runtime'
import type { EventEmitter } from 'eventemitter3'

/** Events of a `Source`. */
export interface SourceEvents {
  /** A new snapshot is available. */
  'snapshot:changed': (snapshot: Snapshot) => void
  /** The resources cannot be read. The last snapshot stays active. */
  'source:failed': (error: CarillonError) => void
}

/** The address list from which a source generates its resources. Every node gets that list, but at its own time. */
export interface SourceList {
  /** A decimal number that grows with each version of the list. */
  readonly revision: string | undefined
  /** The entry behind each Service, by `namespace/name`. A change replaces the entry and the map. */
  readonly entries: ReadonlyMap<string, { readonly key: string; readonly data: unknown }>
  /** Replaces the `Allocator`, which would decide all Services again after each change of a pool. */
  readonly allocator: { update(input: AllocatorInput): Allocation }
}

/** A source of resources: Kubernetes, a folder of manifests, memory. */
export interface Source extends AsyncDisposable {
  readonly events: EventEmitter<SourceEvents>
  /** Resolves with the first complete snapshot. Rejects on a permanent failure. */
  start(): Promise<Snapshot>
  current(): Snapshot
  /** Only in the source behind `setAddresses`. */
  readonly addressList?: SourceList | undefined
  /**
   * Called when this node rejoins after a network partition. Resolves once `current` is at least as recent as
   * this call, which may take a long time. Absent if the source is always current.
   */
  refresh?(): Promise<unknown>
  /**
   * Checks whether the backend, such as the API server, responds promptly. An isolated node uses this to tell
   * its own isolation from a peer's failure. Absent if there is no remote backend.
   */
  answers?(): Promise<boolean>
  /** Adds the location in the manifests to each problem. Absent if the source has no manifests. */
  locate?(problems: readonly Problem[]): readonly Problem[]
}
