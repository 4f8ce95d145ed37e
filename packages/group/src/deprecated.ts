import type { Gossip, KeyFile } from '@carillon/gossip'
import type { Clock, Logger } from '@carillon/runtime'
import type { Elections } from './elections/elections.ts'

/**
 * The components of a group.
 *
 * @deprecated Use `join` to create a group.
 */
export interface GroupParts {
  readonly name: string
  readonly gossip: Gossip
  readonly elections: Elections
  readonly keyFile: KeyFile | undefined
  readonly clock: Clock
  readonly log: Logger
}
