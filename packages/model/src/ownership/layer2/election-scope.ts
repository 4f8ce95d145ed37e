import type { Family } from '@carillon/runtime'
import type { Layer2Ad } from './node-matcher.ts'
import type { AddressSubnets } from './subnet-index.ts'

/** The inputs that determine the candidates for an address. */
export interface ElectionScope {
  readonly ads: readonly Layer2Ad[]
  /** The only eligible nodes; undefined: no such restriction. */
  readonly locals: ReadonlySet<string> | undefined
  /** Those of `locals` that are only a fallback, because their endpoints terminate or wait for kube-proxy. */
  readonly terminating?: ReadonlySet<string> | undefined
  /** Nodes with local endpoints for every Service on a shared address. They outrank the other nodes. */
  readonly servingAll: ReadonlySet<string> | undefined
  /** The published subnets that contain the addresses. */
  readonly surroundings: AddressSubnets
  readonly family: Family
}

/** The inputs that determine the candidates for a sync group. */
export interface SyncScope {
  /** One scope for each family of each Service that can be announced. */
  readonly members: readonly ElectionScope[]
  /** See `PlanInputs.isIsolated`. */
  readonly isIsolated: boolean
}
