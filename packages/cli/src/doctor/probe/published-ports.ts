import type { Service } from '@carillon/model'
import { serviceKey } from '@carillon/model/unstable'
import { canonicalAddress, type Link } from '@carillon/runtime'
import type { PublishedPort } from '../published-ports.ts'
import { holderOf } from './proc.ts'

/** Finds the Service ports on this host's own addresses, and any local process that listens on them too. */
export function probePublishedPorts(
  services: readonly Service[],
  links: readonly Link[],
): Promise<readonly PublishedPort[]> {
  const own = new Set(links.flatMap(({ addresses }) => addresses.map(({ address }) => address)))
  const published = services.flatMap(service =>
    service.status.loadBalancer.ingress
      .map(({ ip }) => canonicalAddress(ip) ?? ip)
      .filter(address => own.has(address))
      .flatMap(address =>
        service.spec.ports.map(({ protocol, port }) => ({
          service: serviceKey(service),
          address,
          protocol,
          port,
        })),
      ),
  )
  return Promise.all(
    published.map(async entry => ({
      ...entry,
      holder:
        entry.protocol === 'SCTP'
          ? undefined
          : await holderOf(entry.protocol === 'UDP' ? 'udp' : 'tcp', entry.port, 'outside'),
    })),
  )
}
