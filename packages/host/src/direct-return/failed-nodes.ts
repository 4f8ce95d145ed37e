import type { BucketTable } from './buckets/bucket-table.ts'
import { type Claims, foreignClaims } from './buckets/detours.ts'
import type { PortRouting, VipRouting } from './rules/vip-rules.ts'

type PortTable = Omit<PortRouting, 'detours'>

/** Whether only the `failed` nodes lose buckets of a TCP port, and at least one of them does. */
function losesOnly(failed: readonly string[], before: PortTable, now: PortTable): boolean {
  if (!before.table || !now.table || now.port.protocol !== 'tcp' || now.port.seed !== before.port.seed)
    return false
  const { owned } = now.table
  const losers = [...before.table.owned].filter(
    ([node, buckets]) => (buckets & ~(owned.get(node) ?? 0n)) !== 0n,
  )
  return losers.length > 0 && losers.every(([node]) => failed.includes(node))
}

/**
 * The previous routing of a VIP, with the new tables of the ports that have only lost `failed` nodes. Undefined if there is no such port.
 *
 * The previous detours stay valid for these ports: they lead to all other claimants, and the failed nodes get a copy of what
 * would be reset (see `DsrPeers.unconfirmed`).
 */
export function withoutFailedNodes(
  before: VipRouting,
  now: Omit<VipRouting, 'ports'> & { readonly ports: readonly PortTable[] },
  failed: readonly string[],
): VipRouting | undefined {
  const ports = before.ports.map(old => {
    const next = now.ports.find(({ port }) => port.key === old.port.key)
    return next && losesOnly(failed, old, next) ? { ...next, detours: old.detours } : old
  })
  return ports.some((port, i) => port !== before.ports[i]) ? { ...now, ports } : undefined
}

/**
 * Removes the claims of the `failed` nodes from the buckets in which the chosen node is the end of the detour, and copies the packet
 * to them. Other buckets keep these claims: their last node may not send copies, and would reset a connection of a skipped node.
 */
export function withoutCopiedClaims(table: BucketTable, claims: Claims, failed: readonly string[]): Claims {
  if (failed.length === 0) return claims
  let contested = 0n
  for (const [node, buckets] of foreignClaims(table, claims)) if (!failed.includes(node)) contested |= buckets
  return new Map(
    [...claims].map(([node, buckets]) => [node, failed.includes(node) ? buckets & contested : buckets]),
  )
}
