import { compareText } from '@carillon/runtime/unstable'
import { type Buckets, listBuckets } from './bucket.ts'
import type { BucketTable } from './bucket-table.ts'

/** The buckets of one port in which each node may have connections. */
export type Claims = ReadonlyMap<string, Buckets>

/** The nodes that may have a connection of a bucket, when the table's choice is not the only one. */
export interface Detour {
  readonly bucket: number
  /** The node that the table selects for new connections. */
  readonly chosen: string | undefined
  /** The claimants and `chosen`, sorted by name. */
  readonly nodes: readonly string[]
}

/** For each node that has any, the buckets that it claims but does not own. */
export const foreignClaims = (
  table: BucketTable | undefined,
  claims: Claims,
): readonly (readonly [node: string, buckets: Buckets])[] =>
  [...claims]
    .map(([node, claimed]) => [node, claimed & ~(table?.owned.get(node) ?? 0n)] as const)
    .filter(([, foreign]) => foreign !== 0n)

/**
 * The buckets of a port that a node other than the chosen one claims.
 *
 * A packet of an unknown connection visits the chosen node, and then `nodes` in order. The order is the same on every node, so the
 * packet cannot loop, even while nodes disagree about tables and claims. `nodes` includes the chosen node, because the sender
 * may have had a newer table.
 */
export function detoursOf(table: BucketTable | undefined, claims: Claims): readonly Detour[] {
  const claimants = new Map<number, string[]>()
  let contested = 0n
  for (const [node, foreign] of foreignClaims(table, claims)) {
    contested |= foreign
    for (const bucket of listBuckets(foreign)) claimants.set(bucket, [...(claimants.get(bucket) ?? []), node])
  }
  if (contested === 0n) return []
  const owners = new Map<number, string>()
  for (const [node, owned] of table?.owned ?? [])
    for (const bucket of listBuckets(owned & contested)) owners.set(bucket, node)
  return [...claimants].map(([bucket, nodes]) => {
    const chosen = owners.get(bucket)
    return { bucket, chosen, nodes: (chosen === undefined ? nodes : [...nodes, chosen]).sort(compareText) }
  })
}
