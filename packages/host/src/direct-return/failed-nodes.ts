import type { BucketTable } from './buckets/bucket-table.ts'
import { type BucketClaims, unownedBucketClaims } from './buckets/detours.ts'
import type { PortRouting, VipRouting } from './rules/vip-rules.ts'

type PortTable = Omit<PortRouting, 'detours'>

/** Whether only the `failed` nodes lose buckets of a port. */
const losesOnly = (failed: readonly string[], before: PortTable, now: PortTable): boolean =>
  now.port.seed === before.port.seed &&
  [...(before.table?.owned ?? [])].every(
    ([node, buckets]) => failed.includes(node) || (buckets & ~(now.table?.owned.get(node) ?? 0n)) === 0n,
  )

/** The routing of a VIP during a failover, before its detours are written. */
export interface SwitchedRouting {
  readonly routing: VipRouting
  /**
   * Whether only failed nodes lose buckets. The detours then stay valid: they lead to all other claimants, and the failed nodes get
   * a copy of what would be reset (see `DsrPeers.unconfirmed`).
   */
  readonly hasValidDetours: boolean
}

const usesAny = (nodes: readonly string[], { table }: PortTable): boolean =>
  nodes.some(node => table?.owned.has(node))

/**
 * The routing of a VIP in the kernel, with the new tables of the TCP ports that still send new connections to `failed` nodes.
 * Undefined if there is no such port.
 */
export function withoutFailedNodes(
  before: VipRouting,
  now: Omit<VipRouting, 'ports'> & { readonly ports: readonly PortTable[] },
  failed: readonly string[],
): SwitchedRouting | undefined {
  let hasValidDetours = true
  const ports = before.ports.map(old => {
    const next = now.ports.find(({ port }) => port.key === old.port.key)
    const isSwitched =
      next?.table && old.port.protocol === 'tcp' && usesAny(failed, old) && !usesAny(failed, next)
    if (!next || !isSwitched) return old
    hasValidDetours &&= losesOnly(failed, old, next)
    return { ...next, detours: old.detours }
  })
  if (ports.every((port, i) => port === before.ports[i])) return undefined
  return { routing: { ...now, ports }, hasValidDetours }
}

/**
 * Removes the claims of the `failed` nodes from the buckets in which the chosen node is the end of the detour, and copies the packet
 * to them. Other buckets keep these claims: their last node may not send copies, and would reset a connection of a skipped node.
 */
export function withoutCopiedClaims(
  table: BucketTable,
  claims: BucketClaims,
  failed: readonly string[],
): BucketClaims {
  if (failed.length === 0) return claims
  let contested = 0n
  for (const [node, buckets] of unownedBucketClaims(table, claims))
    if (!failed.includes(node)) contested |= buckets
  return new Map(
    [...claims].map(([node, buckets]) => [node, failed.includes(node) ? buckets & contested : buckets]),
  )
}
