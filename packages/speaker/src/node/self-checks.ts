import type { LocalDelivery } from '@carillon/host/accept'
import type { Plan } from '@carillon/model'
import type { HealthChecks } from './options.ts'

/** Whether a node announces an address by BGP, or would if its health checks passed. */
function wouldRoute(plan: Plan, node: string, address: string): boolean {
  if (plan.nodes.get(node)?.inability?.drained) return false
  const services = plan.addresses.get(address)?.services ?? []
  return services.some(id => {
    const nodeVerdict = plan.services.get(id)?.verdict(node, 'bgp')
    return nodeVerdict?.speak || nodeVerdict?.because === 'cannotAnnounce'
  })
}

/**
 * Makes a check of a routed VIP itself test this host. Without the VIP on this host, the probe would follow the route to a healthy
 * peer, and pass. Resolves once these checks have tested this host.
 */
export function keepSelfChecked(
  plan: Plan,
  node: string,
  health: Required<HealthChecks>,
  delivery: LocalDelivery,
): Promise<void> {
  const routed = health.selfChecked.filter(address => wouldRoute(plan, node, address))
  return delivery.keepForChecks(new Set(routed), health.recheck)
}
