import type { EndpointSlice, Node, Service } from '@carillon/model'
import { serviceKey } from '@carillon/model/unstable'
import type { HostPorts } from './host-ports.ts'
import { NodeProxySelection, nodeProxyType } from './node-proxy.ts'
import { NodeSelection, type SelectedNodes } from './node-selection.ts'
import type { TakenPort } from './port-reservations.ts'
import { addressesOf } from './published-addresses.ts'
import { sourceRangesRefusal } from './source-ranges.ts'

/** A Service and its candidate nodes. */
export interface ServiceCandidates {
  readonly service: Service
  readonly nodes: readonly Node[]
}

/** The candidate nodes of a Service, before port conflicts with other Services are resolved. */
export interface NodeRequest extends ServiceCandidates {
  /** Candidates on which this Service has priority over other Services for its ports. */
  readonly preferred: readonly Node[]
  /** Nodes whose IPs are in the Service's status. */
  readonly published: ReadonlySet<Node>
  /** Conflicts with the host ports of Pods, by node. */
  readonly taken: ReadonlyMap<string, TakenPort>
  /** The Service needs only the first free candidate. */
  readonly isSingle: boolean
  readonly reason: string | undefined
}

const isReady = ({ status }: Node): boolean =>
  status.conditions.some(({ type, status: is }) => type === 'Ready' && is === 'True')

/** Maps the IPs in a Service's status to nodes. */
export class PublishedNodes {
  readonly #nodes = new Map<string, Node[]>()

  constructor(nodes: readonly Node[]) {
    for (const node of nodes)
      for (const address of [...addressesOf(node, 'ExternalIP'), ...addressesOf(node, 'InternalIP')])
        this.#nodes.set(address, [...(this.#nodes.get(address) ?? []), node])
  }

  of({ status }: Service): ReadonlySet<Node> {
    return new Set(status.loadBalancer.ingress.flatMap(({ ip }) => this.#nodes.get(ip) ?? []))
  }
}

/** Nodes with a ready endpoint, by Service. */
function readyNodes(slices: readonly EndpointSlice[]): ReadonlyMap<string, ReadonlySet<string>> {
  const nodes = new Map<string, Set<string>>()
  for (const { metadata, endpoints } of slices) {
    const key = `${metadata.namespace}/${metadata.labels['kubernetes.io/service-name']}`
    const known = nodes.get(key) ?? new Set()
    nodes.set(key, known)
    for (const { nodeName, conditions } of endpoints)
      if (nodeName !== undefined && conditions.ready !== false) known.add(nodeName)
  }
  return nodes
}

/** Selects the candidate nodes of a Service by its labels, annotations and endpoints, and by the host ports in use. */
export class NodeRequests {
  readonly #selection: NodeSelection
  readonly #proxies: NodeProxySelection
  readonly #serving: ReadonlyMap<string, ReadonlySet<string>>
  readonly #hostPorts: HostPorts
  /** Caches the ready nodes of each selection, so that Services with the same selection share one array. */
  readonly #ready = new Map<readonly Node[], readonly Node[]>()

  constructor(nodes: readonly Node[], endpointSlices: readonly EndpointSlice[], hostPorts: HostPorts) {
    this.#selection = new NodeSelection(nodes)
    this.#proxies = new NodeProxySelection(nodes)
    this.#serving = readyNodes(endpointSlices)
    this.#hostPorts = hostPorts
  }

  /** @param published nodes whose IPs are in the Service's status */
  for(service: Service, published: ReadonlySet<Node>): NodeRequest {
    const type = nodeProxyType(service)
    const selected = type === undefined ? this.#selection.for(service) : this.#proxies.selected
    const { nodes: usable, reason } = this.#usable(service, selected, published)
    const taken = new Map<string, TakenPort>()
    const isFree = (node: Node): boolean => {
      const port = this.#hostPorts.find(service, node)
      if (port) taken.set(node.metadata.name, port)
      return port === undefined
    }
    const free = this.#hostPorts.concern(service) ? usable.filter(isFree) : usable
    const isSingle = type === 'deployment'
    const nodes = isSingle ? this.#proxies.inOrder(service, free, published) : free
    const preferred = (selected.preferred ?? []).filter(node => nodes.includes(node))
    return { service, nodes, preferred, published, taken, isSingle, reason }
  }

  #usable(service: Service, { nodes, reason }: SelectedNodes, published: ReadonlySet<Node>): SelectedNodes {
    const refusal = sourceRangesRefusal(service)
    if (refusal !== undefined) return { nodes: [], reason: refusal }
    const ready = this.#ready.get(nodes) ?? nodes.filter(isReady)
    this.#ready.set(nodes, ready)
    // If no node is ready, the API server may merely have lost contact with all nodes: keep the published
    // IPs.
    const usable = ready.length > 0 ? ready : nodes.filter(node => published.has(node))
    if (usable.length === 0) return { nodes: usable, reason: reason ?? 'none of its nodes is ready' }
    if (service.spec.externalTrafficPolicy !== 'Local') return { nodes: usable, reason }
    const names = this.#serving.get(serviceKey(service))
    const serving = usable.filter(({ metadata }) => names?.has(metadata.name))
    if (serving.length > 0) return { nodes: serving, reason }
    const why = 'externalTrafficPolicy is Local, and none of its nodes has a ready endpoint'
    return { nodes: serving, reason: why }
  }
}
