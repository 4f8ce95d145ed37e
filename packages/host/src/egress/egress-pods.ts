import type { Plan, ServicePlan, Snapshot } from '@carillon/model'
import { hasEgress, serviceKey } from '@carillon/model/unstable'
import { type CarillonError, canonicalAddress, familyOf } from '@carillon/runtime'
import { compareText } from '@carillon/runtime/unstable'
import { slicesByService } from '../accept/targets.ts'

/** A Pod whose outbound connections use a Service's IP as their source (egress IP). */
export interface EgressPod {
  readonly address: string
  /** `namespace/name` */
  readonly service: string
  /** The egress IP: the Service's address in the Pod's IP family. */
  readonly source: string
  /** The node that the Pod runs on. */
  readonly node: string
  /** The node that holds the egress IP. Absent: no node does, and connections fail. */
  readonly owner?: string
}

/** Why Pods of a Service cannot use its IP for egress. */
export type EgressRefusal = 'announcedByBgp' | 'hostNetwork' | 'noAddress' | 'otherService'

/** The Pods that use an egress IP, and the annotated Services that are rejected in whole or in part. */
export interface EgressPods {
  readonly pods: readonly EgressPod[]
  /** By `namespace/name`. */
  readonly refused: ReadonlyMap<string, EgressRefusal>
}

/** The egress state of this node. */
export interface EgressState extends EgressPods {
  /** The error of the last attempt to apply the rules, if it failed. */
  readonly error?: CarillonError
  /** IPs of local Pods whose packets have not reached the egress rules. */
  readonly unseen?: ReadonlySet<string>
}

/** The node that holds each layer 2 address of a Service. */
const ownersOf = (plan: ServicePlan): ReadonlyMap<string, string> =>
  new Map(
    plan
      .announcementsBy([])
      .flatMap(announcement =>
        announcement.protocol === 'layer2' ? [[announcement.address, announcement.node] as const] : [],
      ),
  )

/**
 * The Pods, ready or not, in the EndpointSlices of all Services with the egress annotation. A Pod in several
 * such Services belongs to the first by name.
 */
export function egressPods(snapshot: Snapshot, plan: Pick<Plan, 'services'>): EgressPods {
  const refused = new Map<string, EgressRefusal>()
  const wanted = new Map<string, ServicePlan>()
  for (const service of snapshot.services) {
    if (!hasEgress(service)) continue
    const key = serviceKey(service)
    const planned = plan.services.get(key)
    // With BGP, replies would reach whichever node the router chooses.
    if (planned?.protocols.includes('bgp')) refused.set(key, 'announcedByBgp')
    else if (!planned?.protocols.includes('layer2') || planned.addresses.length === 0)
      refused.set(key, 'noAddress')
    else wanted.set(key, planned)
  }
  if (wanted.size === 0) return { pods: [], refused }
  const slices = slicesByService(snapshot)
  // A `hostNetwork` Pod shares its node's IP, so SNAT would affect all connections of the node.
  const ofNodes = new Set(
    snapshot.nodes.flatMap(({ status }) => status.addresses.map(({ address }) => canonicalAddress(address))),
  )
  const pods = new Map<string, EgressPod>()
  for (const [service, planned] of [...wanted].sort(([a], [b]) => compareText(a, b))) {
    const owners = ownersOf(planned)
    for (const slice of slices.get(service) ?? [])
      for (const { addresses, nodeName: node } of slice.endpoints)
        for (const text of addresses) {
          const address = canonicalAddress(text)
          const source = address && planned.addresses.find(vip => familyOf(vip) === familyOf(address))
          if (!address || !source || node === undefined) continue
          if (ofNodes.has(address)) {
            refused.set(service, 'hostNetwork')
            continue
          }
          const owner = owners.get(source)
          if (pods.has(address) && pods.get(address)?.service !== service)
            refused.set(service, 'otherService')
          else pods.set(address, { address, service, source, node, ...(owner !== undefined && { owner }) })
        }
  }
  return { pods: [...pods.values()], refused }
}
