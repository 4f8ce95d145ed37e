import type { Service, Snapshot, UsedAddresses } from '@carillon/model'
import { isFromPool } from '@carillon/model/unstable'
import { canonicalAddress } from '@carillon/runtime'
import { sameMap } from '@carillon/runtime/unstable'

const assignedElsewhere = (service: Service): readonly string[] =>
  isFromPool(service)
    ? []
    : service.status.loadBalancer.ingress.flatMap(({ ip }) => canonicalAddress(ip) ?? [])

/**
 * The addresses that no further Service gets: those in use on the nodes, and the nodes' default gateways.
 * Returns `previous` if nothing changed.
 */
export function unassignableAddresses(
  { services, usedAddresses, defaultGateways }: Snapshot,
  previous: UsedAddresses | undefined,
): UsedAddresses | undefined {
  if (!defaultGateways?.size) return usedAddresses

  // The allocator adopts no used address from another load balancer, but a Service must keep a gateway's IP.
  const toAdopt = new Set(services.flatMap(assignedElsewhere))
  const gateways = [...defaultGateways].filter(([address]) => !toAdopt.has(address))
  const addresses = new Map([...gateways, ...(usedAddresses ?? [])])
  return previous && sameMap(previous, addresses) ? previous : addresses
}
