import type {
  EndpointConditions,
  ObjectMeta,
  Resource,
  Service,
  ServiceEndpoint,
  ServicePort,
  ServiceSpec,
} from '@carillon/model'
import { annotationDomains, hasNodePortCheck } from '@carillon/model/unstable'
import { Interner } from '@carillon/runtime/unstable'
import type { KubernetesSourceOptions } from './kubernetes-source-options.ts'

/** Domains of the annotations that Carillon reads. */
const readDomains: ReadonlySet<string> = new Set([
  ...annotationDomains,
  // MetalLB's former domain.
  'metallb.universe.tf',
  // ServiceLB of K3s and RKE2.
  'svccontroller.k3s.cattle.io',
  'svccontroller.rke2.cattle.io',
  // OpenELB.
  'lb.kubesphere.io',
  'eip.openelb.kubesphere.io',
  'eip.porter.kubesphere.io',
  'protocol.openelb.kubesphere.io',
  'protocol.porter.kubesphere.io',
  'node-proxy.openelb.kubesphere.io',
])

/** Matched by its full name, because Kubernetes has many other annotations in this domain. */
export const sourceRangesAnnotation = 'service.beta.kubernetes.io/load-balancer-source-ranges'

const none: Readonly<Record<string, string>> = Object.freeze({})

/** Placeholder for a Pod IP when only its presence matters. Deliberately not a valid IP, so that no traffic can be sent to it. */
const withheld = ''

/** Capacity of the interners for values that most objects share. */
const internerCapacity = 1000

function pick(
  map: Readonly<Record<string, string>>,
  wanted: (key: string) => boolean,
): Readonly<Record<string, string>> {
  const kept = Object.entries(map).filter(([key]) => wanted(key))
  return kept.length === 0 ? none : Object.fromEntries(kept)
}

const isRead = (key: string): boolean =>
  readDomains.has(key.slice(0, key.indexOf('/'))) || key === sourceRangesAnnotation

/** Node ports differ from one Service to the next, so that their lists could not be shared. */
const withoutNodePort = ({ nodePort: _, ...port }: ServicePort): ServicePort => port

type Time = 'creationTimestamp' | 'appliedAt' | 'deletionTimestamp'

/**
 * Keeps the name, labels, annotations, UID and the given timestamps. Drops the resource version, so that the
 * object is unchanged if only unread fields change. Built field by field, because V8 creates a hidden class
 * for each object literal that starts with a spread, and that class is larger than the object.
 */
function trimMetadata<Meta extends ObjectMeta>(
  meta: Meta,
  labels: Meta['labels'],
  annotations: Meta['annotations'],
  ...times: readonly Time[]
): Meta {
  const { name, namespace, uid } = meta
  const kept: Record<string, unknown> =
    namespace === undefined
      ? { name, labels, annotations, uid }
      : { name, namespace, labels, annotations, uid }
  for (const time of times) if (meta[time] !== undefined) kept[time] = meta[time]
  return kept as unknown as Meta
}

/**
 * Also keeps the timestamps that resolve conflicts: the older object wins, and the problem names the object
 * that was applied last.
 */
const trimAged = (meta: ObjectMeta): ObjectMeta =>
  trimMetadata(meta, meta.labels, pick(meta.annotations, isRead), 'creationTimestamp', 'appliedAt')

/**
 * Drops the fields of parsed objects that Carillon does not read (client-go: TransformFunc), which saves
 * memory and suppresses irrelevant changes. Secrets keep only `password`. Values that thousands of objects
 * share are interned.
 */
export class Transformer {
  readonly #texts = new Interner<string>()
  readonly #families = new Interner<readonly string[]>()
  readonly #conditions = new Interner<EndpointConditions>()
  readonly #ports = new Interner<readonly ServicePort[]>()
  readonly #annotations = new Interner<Readonly<Record<string, string>>>(internerCapacity)
  readonly #isForElections: boolean
  readonly #hasClients: boolean
  /** For elections: by node and state. */
  readonly #endpoints = new Interner<ServiceEndpoint>()
  readonly #endpointLists = new Interner<readonly ServiceEndpoint[]>(internerCapacity)
  readonly #specs = new Interner<ServiceSpec>(internerCapacity)

  constructor(detail: KubernetesSourceOptions['detail'] = 'full') {
    this.#isForElections = detail === 'elections'
    this.#hasClients = detail === 'clients'
  }

  transform(resource: Resource): Resource {
    const { metadata } = resource
    switch (resource.kind) {
      case 'EndpointSlice': {
        const { apiVersion, kind, metadata, addressType, ports } = resource
        const service = metadata.labels['kubernetes.io/service-name']
        const labels = service === undefined ? none : { 'kubernetes.io/service-name': service }
        if (this.#isForElections) {
          const { name, namespace } = metadata
          const endpoints = this.#electionEndpoints(resource.endpoints)
          const identity = { name, namespace, labels, annotations: none }
          if (!ports) return { apiVersion, kind, metadata: identity, addressType, endpoints }
          return {
            apiVersion,
            kind,
            metadata: identity,
            addressType,
            endpoints,
            ports: this.#sharePorts(ports),
          }
        }
        const endpoints = resource.endpoints.map(endpoint => this.#endpoint(endpoint))
        const kept = {
          apiVersion,
          kind,
          metadata: this.#metadata(metadata, labels),
          addressType,
          endpoints,
        }
        return ports ? Object.assign(kept, { ports: this.#sharePorts(ports) }) : kept
      }
      case 'Secret':
        return {
          ...resource,
          metadata: this.#metadata(resource.metadata, none),
          data: pick(resource.data, key => key === 'password'),
        }
      case 'IPAddressPool': {
        // Written by Carillon itself with every allocation.
        const { status: _, ...rest } = resource
        return { ...rest, metadata: trimAged(metadata) }
      }
      case 'L2Advertisement':
      case 'BGPAdvertisement':
      case 'BGPPeer':
      case 'Community':
        return { ...resource, metadata: trimAged(metadata) }
      case 'Node':
        return { ...resource, metadata: this.#metadata(metadata, metadata.labels, 'deletionTimestamp') }
      case 'Service': {
        const { apiVersion, kind, metadata, status } = resource
        const spec = this.#spec(resource)
        if (this.#isForElections) {
          const identity = this.#metadata(metadata, metadata.labels, 'deletionTimestamp')
          return { apiVersion, kind, metadata: identity, spec: this.#electionSpec(spec), status }
        }
        // ServiceLB needs the creation time: the older Service wins a port conflict.
        const aged = this.#metadata(metadata, metadata.labels, 'creationTimestamp', 'deletionTimestamp')
        return { apiVersion, kind, metadata: aged, spec, status }
      }
      default:
        return { ...resource, metadata: this.#metadata(metadata, metadata.labels) } as Resource
    }
  }

  /** Interns single annotations, because most Services have only the annotation that names their pool. */
  #metadata<Meta extends ObjectMeta>(meta: Meta, labels: Meta['labels'], ...times: readonly Time[]): Meta {
    const annotations = pick(meta.annotations, isRead)
    const [first, second] = Object.entries(annotations)
    const shared = first && !second ? this.#annotations.of(first.join(' '), annotations) : annotations
    return trimMetadata(meta, labels, shared, ...times)
  }

  #spec(service: Service): ServiceSpec {
    const { loadBalancerSourceRanges, sessionAffinity: _a, sessionAffinityConfig: _c, ...rest } = service.spec
    // Source ranges and session affinity are usually enforced by kube-proxy.
    const spec = this.#hasClients ? { ...service.spec } : rest
    // ServiceLB refuses a Service whose ranges are only in the annotation.
    if (loadBalancerSourceRanges && sourceRangesAnnotation in service.metadata.annotations)
      Object.assign(spec, { loadBalancerSourceRanges })
    const { type, ipFamilies, ipFamilyPolicy, ports } = spec
    return Object.assign(spec, {
      type: this.#text(type),
      ipFamilies: this.#families.of(ipFamilies.join(), ipFamilies),
      ports: hasNodePortCheck(service) ? ports : this.#sharePorts(ports.map(withoutNodePort)),
      ...(ipFamilyPolicy !== undefined && { ipFamilyPolicy: this.#text(ipFamilyPolicy) }),
    })
  }

  /**
   * Interns the spec after dropping the fields that make it unique: cluster IPs are reduced to their family,
   * and most selectors are removed.
   */
  #electionSpec({ clusterIPs, selector, ...rest }: ServiceSpec): ServiceSpec {
    const spec: ServiceSpec = {
      ...rest,
      clusterIPs: clusterIPs.map(ip =>
        ip === '' || ip === 'None' ? ip : ip.includes(':') ? '::' : '0.0.0.0',
      ),
      // With the `Local` policy, the selector determines which Services may share an IP.
      selector: rest.externalTrafficPolicy === 'Local' ? selector : none,
    }
    return this.#specs.of(JSON.stringify(spec), spec)
  }

  /**
   * Keeps one endpoint per node and state, with a placeholder for its address, so that thousands of Services
   * can share the list.
   */
  #electionEndpoints(endpoints: readonly ServiceEndpoint[]): readonly ServiceEndpoint[] {
    const kept = new Map<string, ServiceEndpoint>()
    for (const endpoint of endpoints) {
      const { ready, serving, terminating } = endpoint.conditions
      const key = `${ready} ${serving} ${terminating} ${endpoint.addresses.length > 0} ${endpoint.nodeName ?? ''}`
      if (!kept.has(key)) {
        const addresses = endpoint.addresses.length > 0 ? [withheld] : []
        kept.set(key, this.#endpoints.of(key, this.#endpoint({ ...endpoint, addresses })))
      }
    }
    return this.#endpointLists.of([...kept.keys()].join(), [...kept.values()])
  }

  #text(text: string): string {
    return this.#texts.of(text, text)
  }

  #endpoint({ addresses, conditions, nodeName }: ServiceEndpoint): ServiceEndpoint {
    const { ready, serving, terminating } = conditions
    const state = `${ready} ${serving} ${terminating}`
    const shared = this.#conditions.of(state, conditions)
    return nodeName === undefined
      ? { addresses, conditions: shared }
      : { addresses, conditions: shared, nodeName: this.#text(nodeName) }
  }

  #sharePorts(ports: readonly ServicePort[]): readonly ServicePort[] {
    const key = ports.map(
      ({ name, protocol, port, targetPort, targetPortName }) =>
        `${name} ${protocol} ${port} ${targetPort ?? targetPortName}`,
    )
    return this.#ports.of(key.join(), ports)
  }
}
