import type { Plan, ServicePlan, Snapshot } from '@carillon/model'
import { serviceOf } from '@carillon/model/unstable'
import { isReady } from './forwarding-monitor.ts'

/**
 * What a stale node should do with a VIP, by the data of a peer that reaches the API server.
 *
 * - `announce`: no other node will serve the VIP.
 * - `keep`: another node is elected, so the stale node serves until that node reports the VIP.
 * - `release`: the Service is gone or has no Pod, or the stale node is not eligible.
 */
export type Advice = 'announce' | 'keep' | 'release'

export const usesLayer2 = (service: ServicePlan): boolean => service.protocols.includes('layer2')

/** The Service whose election decides a VIP. */
export function serviceFor(address: string, plan: Plan): ServicePlan | undefined {
  const planned = plan.addresses.get(address)
  return plan.services.get(planned?.decidedBy ?? planned?.services[0] ?? '')
}

/** The eligible nodes by rank, regardless of the current owner. */
export function candidatesFor(address: string, service: ServicePlan): readonly string[] {
  const placement = service.placements.find(({ addresses }) => addresses.includes(address))
  return placement?.standings().map(({ node }) => node) ?? []
}

/** Kubernetes marks all Pods of such a Node as unready. They may still serve if its speaker gossips. */
function servicesOnUnreadyNodes(
  { nodes, endpointSlices }: Snapshot,
  plan: Plan,
): ReadonlySet<string | undefined> {
  const alive = nodes.filter(({ metadata }) => plan.nodes.get(metadata.name)?.alive)
  const unready = new Set(alive.filter(node => !isReady(node)).map(({ metadata }) => metadata.name))
  const slices = endpointSlices.filter(({ endpoints }) =>
    endpoints.some(({ nodeName = '' }) => unready.has(nodeName)),
  )
  return new Set(slices.map(serviceOf))
}

/** Returns the function that advises the node `stale` on one VIP. */
export function adviserFor(stale: string, plan: Plan, snapshot: Snapshot): (address: string) => Advice {
  const mayServe = servicesOnUnreadyNodes(snapshot, plan)
  const isExcluded = plan.nodes.get(stale)?.excluded

  return address => {
    const service = serviceFor(address, plan)
    if (!service || service.protocols.length === 0 || isExcluded) return 'release'

    if (service.unannounced.includes(address)) {
      const keys = plan.addresses.get(address)?.services ?? []
      return keys.some(key => mayServe.has(key)) ? 'announce' : 'release'
    }

    if (!usesLayer2(service)) return service.verdict(stale, 'bgp').speak ? 'announce' : 'keep'
    if (plan.addresses.get(address)?.node === stale) return 'announce'
    return candidatesFor(address, service).includes(stale) ? 'keep' : 'release'
  }
}
