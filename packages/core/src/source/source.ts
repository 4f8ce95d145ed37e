import type { Config, LabelMap, NodeAddresses, Pool, Problem, Snapshot } from '@carillon/model'
import type { VipSpecs } from '@carillon/model/unstable'
import type { CarillonError } from '@carillon/runtime'
import type { EventEmitter } from 'eventemitter3'

/** Events of a `Source`. */
export interface SourceEvents {
  /** A new snapshot is available. */
  'snapshot:changed': (snapshot: Snapshot) => void
  /** The resources cannot be read. The last snapshot stays active. */
  'source:failed': (error: CarillonError) => void
}

/** What the compilation of an address list depends on, besides the list. Compared by identity. */
export interface ListContext {
  /** The addresses of the nodes themselves, which a list must not take. */
  readonly nodeAddresses: NodeAddresses
  /** The BGP peers of the source's snapshot. */
  readonly peers: Config['peers']
  /** The labels of this node. */
  readonly labels: LabelMap
}

/** An address list as the speaker needs it. Immutable. */
export interface CompiledList {
  readonly specs: VipSpecs
  /** The list as MetalLB's resources, which is how peers compare and fetch it. `items` is computed on demand. */
  readonly listed: { readonly digest: string; readonly items: readonly string[] }
  /** `summaryOn` for this node. */
  readonly summary: readonly Pool[]
  /** A few pools that ask of a node with these labels what the list does: its families, interfaces and subnets. */
  summaryOn(labels: LabelMap): readonly Pool[]
  /** The pools that the list stands for. Expensive. */
  pools(): readonly Pool[]
  /** The BGP peers, with the terms of the program. */
  readonly peers: Config['peers']
  readonly problems: readonly Problem[]
  /** The hostname labels in `preferredNodes`. */
  readonly preferredHosts: readonly string[]
}

/** A program's address list, which stands in for pools, advertisements and Services. Every node gets it, but at its own time. */
export interface SourceList {
  /** A decimal number that grows with each version of the list. */
  readonly revision: string | undefined
  /** The revision of each informer, if the list comes from several. See `NodeMetadata.informers`. */
  readonly informers?: string | undefined
  /** Returns the same object while nothing has changed. */
  compile(context: ListContext): CompiledList
}

/** A source of resources: Kubernetes, a folder of manifests, memory. */
export interface Source extends AsyncDisposable {
  readonly events: EventEmitter<SourceEvents>
  /** Resolves with the first complete snapshot. Rejects on a permanent failure. */
  start(): Promise<Snapshot>
  current(): Snapshot
  /** @internal Only in the source behind `setAddresses`. */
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
