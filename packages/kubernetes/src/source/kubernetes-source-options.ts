import type { Clock, Logger, Metrics } from '@carillon/runtime'
import type { Client, Selection } from '../client/client.ts'
import type { SnapshotTranslation } from './translation.ts'
import type { KindName } from './watched-kind.ts'

/** Options of a `KubernetesSource`. Times in milliseconds. */
export interface KubernetesSourceOptions {
  readonly client: Client
  /** Carillon's namespace: `metallb.io` kinds and Secrets are read only from there. */
  readonly namespace: string
  readonly clock: Clock
  /** 0 <= x < 1 */
  readonly random: () => number
  readonly log?: Logger
  readonly metrics?: Metrics
  /**
   * Kinds to watch; the other lists of the snapshot stay empty.
   * @default every kind
   */
  readonly kinds?: readonly KindName[]
  /** Narrows kinds down by label or field, or to another namespace. */
  readonly select?: { readonly [Kind in KindName]?: Selection }
  /**
   * How much of each object to keep. `elections` keeps only the fields needed to elect the node that
   * announces a Service, or to explain why the Service has no IP: the family of each cluster IP, one endpoint
   * without an address per node and state, and no versions for `versionOf`. That takes far less memory.
   * `clients` also keeps the source ranges and session affinity of Services.
   * @default 'full'
   */
  readonly detail?: 'full' | 'elections' | 'clients'
  /**
   * Reads objects of further kinds as part of the snapshot.
   * @default none
   */
  readonly translation?: SnapshotTranslation
  /**
   * Reads which addresses speakers have found on the interfaces of their nodes.
   * @default false
   */
  readonly usedAddresses?: boolean
  /**
   * Changes are batched for this long before a snapshot is published; for longer under a steady stream of
   * changes that are expensive to process (see `rest`).
   * @default 5
   */
  readonly batchMs?: number
  /**
   * How long deleted configuration objects stay in the snapshot, in case they are recreated immediately.
   * @default 0
   */
  readonly keepDeletedMs?: number
  /**
   * Page size of the consistent reads of `refresh`. Other lists come unpaginated from the API server's cache.
   * @default 200
   */
  readonly pageSize?: number
  /**
   * Timeout of a watch request; jitter makes it up to twice as long.
   * @default 240000
   */
  readonly watchMs?: number
  /**
   * A watch without events for this long is considered dead and is reopened. Applies only if the API server
   * sends bookmarks, which arrive about once a minute.
   * @default 75000
   */
  readonly silenceMs?: number
  /**
   * The cooldown after a snapshot, given how long its listeners ran. Changes are batched during the cooldown,
   * so that the rest of the process gets CPU time. Applies only to snapshots in quick succession.
   * @default four times the cost, at most 250
   */
  readonly rest?: (costMs: number) => number
  /**
   * Initial back-off after a failure; doubles with each further failure.
   * @default 800
   */
  readonly backOffMs?: number
  /**
   * Maximum back-off. While the API server is unreachable, the back-off is at most 2 s.
   * @default 30000
   */
  readonly maxBackOffMs?: number
}
