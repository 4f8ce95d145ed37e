import { canonicalAddress } from '@carillon/runtime'
import type { Service } from '../resources/service.ts'

/** A Service, and the addresses in its status that it would lose. */
export interface LostAddresses {
  readonly service: Service
  readonly addresses: readonly string[]
}

/** The Services that would lose addresses in their status. `keeps` reports whether a Service keeps an address. */
export const lostAddresses = (
  services: readonly Service[],
  keeps: (address: string, service: Service) => boolean,
): readonly LostAddresses[] =>
  services.flatMap(service => {
    const { ingress } = service.status.loadBalancer
    if (ingress.length === 0) return []
    const addresses = ingress
      .flatMap(({ ip }) => canonicalAddress(ip) ?? [])
      .filter(address => !keeps(address, service))
    return addresses.length === 0 ? [] : [{ service, addresses }]
  })
