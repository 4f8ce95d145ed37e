import { compareText } from '@carillon/runtime/unstable'
import type { Buckets } from './bucket.ts'
import type { BucketTable } from './bucket-table.ts'

/** The buckets of one port in which each node may have connections. */
export type BucketClaims = ReadonlyMap<string, Buckets>

/** For each node that has any, the buckets that it claims but does not own. */
const unownedBucketClaims = (
  table: BucketTable | undefined,
  claims: BucketClaims,
): readonly (readonly [node: string, buckets: Buckets])[] =>
  [...claims]
    .map(([node, claimed]) => [node, claimed & ~(table?.owned.get(node) ?? 0n)] as const)
    .filter(([, foreign]) => foreign !== 0n)

/**
 * The nodes of a port's detours, sorted by name, and the buckets whose detour includes each node. A bucket has a detour if a node
 * other than the chosen one claims it.
 *
 * A packet of an unknown connection visits the chosen node, and then the nodes of its detour in order. The order is the same on
 * every node, so the packet cannot loop, even while nodes disagree about tables and claims. A detour includes the chosen node,
 * because the sender may have had a newer table.
 */
export function detoursOf(
  table: BucketTable | undefined,
  claims: BucketClaims,
): ReadonlyMap<string, Buckets> {
  const nodes = new Map(unownedBucketClaims(table, claims))
  if (nodes.size === 0) return nodes
  const contested = [...nodes.values()].reduce((all, buckets) => all | buckets)
  for (const [node, owned] of table?.owned ?? [])
    nodes.set(node, (nodes.get(node) ?? 0n) | (owned & contested))
  return new Map([...nodes].sort(([a], [b]) => compareText(a, b)))
}
