import type { EndpointSlice, Plan, Service, ServicePlan, Snapshot } from '@carillon/model'
import { directReturnOf } from '@carillon/model/unstable'
import type { Family } from '@carillon/runtime'
import { hashOf, sameList } from '@carillon/runtime/unstable'
import { limitsOf, type UnlistedFamily } from '../accept/nftables/source-ranges.ts'
import {
  servicesByKey,
  slicesByService,
  type Target,
  type TargetEndpoint,
  targetsOf,
} from '../accept/targets.ts'
import { portKeyOf } from './buckets/own-bucket-claims.ts'

/** One port of a VIP. It has no endpoints if kube-proxy takes its new connections. */
export interface DsrPort extends Target {
  readonly key: string
  /** The seed of the hash that assigns clients to buckets. */
  readonly seed: number
  readonly hasLocalPod: boolean
  /** The Pods on all nodes that serve the port, even if they terminate; see `podIdOf`. DSR uses no other Pod. */
  readonly serving: ReadonlySet<string>
  /**
   * With the policy Local, this node's Pods for a TCP port whose VIP another node announces. They take the connections that reach
   * this node directly, because a VIP moves faster than the rules that follow it.
   */
  readonly standbyPods?: readonly TargetEndpoint[]
  /** The client ranges of `loadBalancerSourceRanges`. Absent: all clients are allowed. */
  readonly clients?: readonly string[]
}

/** A Service that requests DSR or still has DSR connections. */
export interface DsrService {
  /** `namespace/name` */
  readonly key: string
  readonly isWanted: boolean
  /** Why kube-proxy serves some or all ports, although the Service requests DSR. */
  readonly exception: string | undefined
  readonly ports: readonly DsrPort[]
  /** A node that announces each address: this node if possible. */
  readonly announcers: ReadonlyMap<string, string>
}

export interface DsrServicesInput {
  readonly node: string
  readonly snapshot: Snapshot
  readonly plan: Pick<Plan, 'services'>
  readonly which: 'annotated' | 'all'
  /** Whether a VIP may still have DSR connections. */
  readonly isClaimed: (address: string) => boolean
  /** The other nodes, in the order in which they are preferred as announcers. */
  readonly peers: readonly string[]
  /** The IP family of the tunnels. */
  readonly underlay: Family
  readonly unlistedFamily: UnlistedFamily
}

/** The cases in which DSR cannot behave like kube-proxy. */
const exceptions = {
  affinity: 'DSR is not used: only the node that holds the VIP can keep sessionAffinity when Pods change',
  localBgp:
    'DSR is not used: with externalTrafficPolicy Local and BGP, the router chooses the node; use the policy Cluster, with which DSR also preserves the client source IP',
  sctp: 'SCTP ports do not use DSR',
  udpOverIpv6:
    'UDP ports do not use DSR: the nodes reach each other by IPv6, where the tunnel cannot carry full-size datagrams',
} as const

/** Identifies a Pod within one port of a Service. */
export const podIdOf = ({ address, port }: TargetEndpoint): string => `${address}:${port}`

/** The Service and its slices, with every serving Pod as a ready endpoint that any node may use. */
function withServingPods({ services, endpointSlices, ...snapshot }: Snapshot): Snapshot {
  return {
    ...snapshot,
    services: services.map(one => ({ ...one, spec: { ...one.spec, externalTrafficPolicy: 'Cluster' } })),
    endpointSlices: endpointSlices.map(slice => ({
      ...slice,
      endpoints: slice.endpoints
        .filter(({ conditions }) => conditions.ready !== false || conditions.serving === true)
        .map(endpoint => ({ ...endpoint, conditions: {} })),
    })),
  }
}

/** Whether a Service requests DSR. */
export const isWanted = (service: Service, which: DsrServicesInput['which']): boolean =>
  service.spec.type === 'LoadBalancer' && (directReturnOf(service) ?? which === 'all')

/** The Service's UID is random, so clients cannot predict their bucket. nftables would replace 0 by a random seed. */
const seedOf = ({ metadata }: Service, address: string): number =>
  hashOf(`${metadata.uid ?? `${metadata.namespace}/${metadata.name}`} ${address}`) >>> 0 || 1

function announcersOf(planned: ServicePlan, { node, peers }: DsrServicesInput): ReadonlyMap<string, string> {
  const isRouted = planned.protocols.includes('bgp')
  const router = isRouted ? [node, ...peers].find(name => planned.verdict(name, 'bgp').speak) : undefined
  const announcers = new Map(router === undefined ? [] : planned.addresses.map(address => [address, router]))
  if (router === node) return announcers
  for (const announcement of planned.announcementsBy([]))
    if (announcement.protocol === 'layer2') announcers.set(announcement.address, announcement.node)
  return announcers
}

/** The ports of a Service, and the first exception that applies. */
function portsOf(
  service: Service,
  slices: readonly EndpointSlice[],
  planned: ServicePlan,
  announcers: DsrService['announcers'],
  { node, snapshot, which, underlay, unlistedFamily }: DsrServicesInput,
): Pick<DsrService, 'ports' | 'exception'> {
  const own = { ...snapshot, services: [service], endpointSlices: slices }
  const isLocal = service.spec.externalTrafficPolicy === 'Local'
  const exceptionOf = ({ protocol, affinitySeconds }: Target): string | undefined => {
    if (affinitySeconds !== undefined) return exceptions.affinity
    if (isLocal && planned.protocols.includes('bgp')) return exceptions.localBgp
    if (protocol === 'sctp') return exceptions.sctp
    return protocol === 'udp' && underlay === 6 ? exceptions.udpOverIpv6 : undefined
  }
  const served = planned.addresses.map(address => ({ address, services: [planned.key] }))
  const limits = limitsOf(own, served, unlistedFamily)
  // With the policy Local, only the Pods on the owner's node serve the address.
  const targets = served.flatMap(one => targetsOf(own, [one], announcers.get(one.address) ?? ''))
  const ownTargets = isLocal ? targetsOf(own, served, node) : []
  const servingTargets = targetsOf(withServingPods(own), served, node)
  const ports = targets
    .filter(({ protocol }) => protocol !== 'sctp')
    .map((target): DsrPort => {
      const { address, protocol, port } = target
      const clients = limits.find(limit => limit.address === address)?.clients
      const endpoints = isWanted(service, which) && exceptionOf(target) === undefined ? target.endpoints : []
      const hasLocalPod = endpoints.some(endpoint => endpoint.node === node)
      const isStandby = protocol === 'tcp' && endpoints.length > 0 && !hasLocalPod
      const isSamePort = (one: Target): boolean =>
        one.address === address && one.protocol === protocol && one.port === port
      const standbyPods = isStandby ? ownTargets.find(isSamePort)?.endpoints : undefined
      return {
        ...target,
        endpoints,
        hasLocalPod,
        serving: new Set(servingTargets.find(isSamePort)?.endpoints.map(podIdOf)),
        ...(standbyPods?.length && { standbyPods }),
        key: portKeyOf(address, protocol, port),
        seed: seedOf(service, address),
        ...(clients && { clients }),
      }
    })
  return { ports, exception: targets.map(exceptionOf).find(found => found !== undefined) }
}

/** Derives the DSR ports from the snapshot and the plan. The ports of an unchanged Service keep their identity. */
export class DsrServices {
  #cache = new Map<
    string,
    { readonly inputs: readonly unknown[] } & Pick<DsrService, 'ports' | 'exception'>
  >()

  update(input: DsrServicesInput): readonly DsrService[] {
    const { snapshot, plan, which, isClaimed, underlay } = input
    const slices = slicesByService(snapshot)
    const before = this.#cache
    this.#cache = new Map()
    return [...servicesByKey(snapshot)].flatMap(([key, service]) => {
      const planned = plan.services.get(key)
      const wanted = isWanted(service, which)
      if (planned?.state !== 'assigned' || !(wanted || planned.addresses.some(isClaimed))) return []
      const announcers = announcersOf(planned, input)
      const own = slices.get(key) ?? []
      const owners = service.spec.externalTrafficPolicy === 'Local' ? [...announcers.values()] : []
      const inputs = [service, ...own, ...planned.addresses, ...planned.protocols, ...owners, underlay]
      const known = before.get(key)
      const entry =
        known && sameList(known.inputs, inputs)
          ? known
          : { inputs, ...portsOf(service, own, planned, announcers, input) }
      this.#cache.set(key, entry)
      return { key, isWanted: wanted, exception: entry.exception, ports: entry.ports, announcers }
    })
  }
}
