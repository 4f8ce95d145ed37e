import type { ServiceStatus } from '@carillon/core'
import { subnetsIn } from '@carillon/core/unstable'
import { type Notifiers, selects } from '@carillon/host/unstable'
import type { Plan } from '@carillon/model'

const hint =
  "no live host is in the subnet of the IP, so ARP and NDP work only if the router has an on-link route to it; use an IP in the hosts' subnet, or announce it by BGP; if the router has that route, name the interface, as in IP%eth0, which ends this hint"

/** Adds a hint to each Service whose layer 2 VIP is in no host's subnet, unless its settings explain how clients reach it. */
export function withSubnetHints(
  services: readonly ServiceStatus[],
  plan: Plan | undefined,
  { onMove, onRelease }: Notifiers,
): readonly ServiceStatus[] {
  const subnets = plan && subnetsIn(plan)
  if (!plan || !subnets) return services
  const hooks = [...onMove, ...onRelease]

  return services.map(service => {
    const key = `${service.namespace}/${service.name}`
    if (plan.services.get(key)?.protocols.includes('bgp')) return service

    const isOutside = service.announcements.some(announcement => {
      if (announcement.protocol !== 'layer2' || announcement.interfaces !== 'all') return false
      const { address } = announcement
      if (subnets.containing(address).length > 0) return false
      // A hook may route the IP through a provider's API.
      return !hooks.some(({ selector = {} }) => selects(selector, { address, services: [key] }))
    })
    return isOutside ? { ...service, hint } : service
  })
}
