import type { Assignment, ClassOptions, Node, Reason, Service, Snapshot } from '@carillon/model'
import { notOurs, serviceKey } from '@carillon/model/unstable'
import { compareText, sameList } from '@carillon/runtime/unstable'
import { HostPorts } from './host-ports.ts'
import { servedByK3s } from './k3s-daemon-sets.ts'
import { type Granted, grant } from './node-assignment.ts'
import { withNodeProxyClass } from './node-proxy.ts'
import { type NodeRequest, NodeRequests, PublishedNodes, type ServiceCandidates } from './node-request.ts'
import { PortReservations } from './port-reservations.ts'

/** The addresses of all Services after an update. */
export interface NodeBalance {
  /** By `namespace/name`; Services of other load balancers are missing. */
  readonly services: ReadonlyMap<string, Assignment>
  /** `namespace/name` of the Services whose assignment was added, changed or removed. */
  readonly changed: readonly string[]
  /** The nodes whose IPs a Service (`namespace/name`) publishes; undefined if this balancer does not publish its IPs. */
  readonly nodesOf: (key: string) => readonly Node[] | undefined
}

/** The inputs of `NodeBalancer.update`. */
export interface NodeBalancerInput extends Pick<Snapshot, 'services' | 'nodes' | 'endpointSlices'> {
  /**
   * Whether K3s ServiceLB is also running. Services without a class are then left to it.
   * @default false
   */
  readonly k3sServes?: boolean
  /**
   * The host ports that Pods use.
   * @default none
   */
  readonly hostPorts?: HostPorts
  /**
   * If set, no Service is assigned node IPs, for this reason. A sentence without a full stop.
   * @default node IPs are assigned
   */
  readonly refusal?: string | undefined
}

/** The assignment of a Service that K3s ServiceLB also serves. */
const leftToK3s: Assignment = {
  state: 'pending',
  addresses: [],
  reason: { code: 'AllocationFailed', message: servedByK3s },
  publish: 'asIs',
}

/** An assignment without IPs, which also clears the Service's current IPs. */
const refused = (message: string): Granted => ({
  nodes: [],
  assignment: {
    state: 'pending',
    addresses: [],
    reason: { code: 'AllocationFailed', message },
    publish: 'addresses',
  },
})

/** Oldest Service first: the older Service wins a port conflict. */
const byAge = ({ service: a }: ServiceCandidates, { service: b }: ServiceCandidates): number =>
  compareText(a.metadata.creationTimestamp ?? '', b.metadata.creationTimestamp ?? '') ||
  compareText(serviceKey(a), serviceKey(b))

/**
 * Assigns node IPs to Services, as K3s ServiceLB does; kube-proxy forwards the traffic that arrives at
 * these IPs. Each port of a node belongs to one Service.
 *
 * @example
 * ```ts
 * import { emptySnapshot, type Node, parseResource, type Service } from 'carillon/model'
 * import { NodeBalancer } from 'carillon/kubernetes/servicelb'
 *
 * const node = parseResource({
 *   apiVersion: 'v1',
 *   kind: 'Node',
 *   metadata: { name: 'node-a' },
 *   status: {
 *     conditions: [{ type: 'Ready', status: 'True' }],
 *     addresses: [{ type: 'InternalIP', address: '192.168.1.1' }],
 *   },
 * })?.resource as Node
 * const service = parseResource({
 *   apiVersion: 'v1',
 *   kind: 'Service',
 *   metadata: { name: 'web' },
 *   spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
 * })?.resource as Service
 * const { services } = new NodeBalancer().update({ ...emptySnapshot, nodes: [node], services: [service] })
 * console.log(services.get('default/web')?.addresses)
 * ```
 */
export class NodeBalancer {
  readonly #options: ClassOptions
  #services: ReadonlyMap<string, Assignment> = new Map()

  /** Serves Services without a class by default. */
  constructor(options: ClassOptions = {}) {
    this.#options = options
  }

  update(input: NodeBalancerInput): NodeBalance {
    const { services, nodes, endpointSlices, k3sServes = false, hostPorts = new HostPorts(), refusal } = input
    const wanted = new NodeRequests(nodes, endpointSlices, hostPorts)
    const published = new PublishedNodes(nodes)
    const requests: NodeRequest[] = []
    /** Services whose node IPs are published by another load balancer or another ServiceLB instance. */
    const others: ServiceCandidates[] = []
    const deferredToK3s: Service[] = []
    const ended = new Map<Service, Reason>()
    for (const service of services) {
      if (service.spec.type !== 'LoadBalancer') continue
      const publishedNodes = published.of(service)
      const refusals = [service, withNodeProxyClass(service)].map(variant => notOurs(variant, this.#options))
      const isOurs = refusals.includes(undefined)
      const ending = refusals.find(reason => reason?.code === 'beingDeleted')
      const isDeferred = k3sServes && !service.spec.loadBalancerClass
      if (ending) {
        if (!isDeferred) ended.set(service, ending)
      } else if (isOurs && !isDeferred) requests.push(wanted.for(service, publishedNodes))
      else if (publishedNodes.size > 0) others.push({ service, nodes: [...publishedNodes] })
      if (isOurs && isDeferred) deferredToK3s.push(service)
    }
    requests.sort(byAge)
    const reservations = new PortReservations()
    // A Service keeps the ports that it already publishes, even against an older Service.
    const holders = requests.map(({ service, nodes: own, published: publishedNodes, isSingle }) => ({
      service,
      nodes: (isSingle ? own.slice(0, 1) : own).filter(node => publishedNodes.has(node)),
    }))
    for (const { service, nodes: own } of others.length > 0 ? [...holders, ...others].sort(byAge) : holders)
      for (const { metadata } of own) reservations.reserve(service, metadata.name)
    for (const { service, preferred } of requests)
      for (const { metadata } of preferred) reservations.reserve(service, metadata.name)
    const before = this.#services
    const after = new Map<string, Assignment>()
    const changed: string[] = []
    const granted = new Map<string, Granted>()
    for (const request of requests)
      granted.set(
        serviceKey(request.service),
        refusal === undefined ? grant(request, reservations) : refused(refusal),
      )
    for (const service of deferredToK3s)
      granted.set(serviceKey(service), { nodes: [], assignment: leftToK3s })
    for (const [service, reason] of ended)
      granted.set(serviceKey(service), {
        nodes: [],
        assignment: { state: 'ignored', addresses: [], reason, publish: 'nothing' },
      })
    for (const [key, { assignment }] of granted) {
      const known = before.get(key)
      const isSame =
        known &&
        known.publish === assignment.publish &&
        known.reason?.message === assignment.reason?.message &&
        sameList(known.addresses, assignment.addresses)
      if (!isSame) changed.push(key)
      after.set(key, isSame ? known : assignment)
    }
    for (const key of before.keys()) if (!after.has(key)) changed.push(key)
    this.#services = after
    const nodesOf = (key: string): readonly Node[] | undefined => {
      const { nodes: own, assignment } = granted.get(key) ?? {}
      return assignment?.publish === 'addresses' ? own : undefined
    }
    return { services: after, changed, nodesOf }
  }
}
