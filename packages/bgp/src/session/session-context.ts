import type { Clock, Family, Link, Logger, Network } from '@carillon/runtime'
import type { AdjRibIn } from '../import/adj-rib-in.ts'
import type { ImportWait } from '../import/import-wait.ts'
import type { BfdWatcher } from './bfd-watch.ts'
import type { OwnConnections } from './own-connections.ts'

/** Dependencies of a `Session`. */
export interface SessionContext {
  /** Name of this node. */
  readonly node: string
  readonly clock: Clock
  readonly network: Network
  /** 0 <= x < 1 */
  readonly random: () => number
  readonly log: Logger
  links(): readonly Link[]
  /** Name of the interface with the default route. */
  defaultLink(family: Family): string | undefined
  hostUptimeMs(): number
  /** Absent: received routes are dropped. */
  readonly imports?: AdjRibIn
  /** Present with `imports`. */
  readonly importWait?: ImportWait
  /** The connections of all sessions of this speaker. */
  readonly own: OwnConnections
  /** Absent: there is no BFD. */
  readonly bfd?: BfdWatcher
}
