import type { Pool } from '../config/config.ts'
import { poolsHave } from '../config/pools/pool-addresses.ts'
import { type Prefixes, prefixOf } from '../prefixes.ts'
import type { Service } from '../resources/service.ts'

/**
 * Infers the dynamic IPv6 prefixes from the status of Services, for plans computed without access to the
 * nodes. If no prefix is found, `::` is used, so that the plan shows only host parts.
 */
export function prefixesInUse(pools: readonly Pool[], services: readonly Service[]): Prefixes {
  const found = new Map<string, Set<string>>()
  for (const pool of pools) {
    if (pool.prefixOf === undefined) continue
    const own = found.get(pool.prefixOf) ?? new Set()
    found.set(pool.prefixOf, own)
    for (const { status } of services)
      for (const { ip } of status.loadBalancer.ingress) {
        const prefix = prefixOf(ip)
        if (prefix !== undefined && poolsHave([pool], ip)) own.add(prefix)
      }
  }
  return new Map([...found].map(([name, own]) => [name, own.size > 0 ? [...own] : ['::']]))
}
