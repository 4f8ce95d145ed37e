import type { EndpointSlice, Plan, Service, ServiceEndpoint, ServicePort, Snapshot } from '@carillon/model'
import { chosenEndpoints, serviceKey, serviceOf } from '@carillon/model/unstable'
import { canonicalAddress, familyOf } from '@carillon/runtime'
import { compareText } from '@carillon/runtime/unstable'

/** An address with its Services (`namespace/name`). */
export interface ServedAddress {
  readonly address: string
  readonly services: readonly string[]
}

/** The addresses of all Services, whichever host announces them. */
export function servedAddresses(plan: Pick<Plan, 'services'>): readonly ServedAddress[] {
  const services = new Map<string, string[]>()
  for (const { key, state, addresses } of plan.services.values())
    if (state === 'assigned')
      for (const address of addresses) services.set(address, [...(services.get(address) ?? []), key])
  return [...services].map(([address, keys]) => ({ address, services: keys.sort() }))
}

/** A backend that connections are forwarded to. */
export interface TargetEndpoint {
  readonly address: string
  readonly port: number
  /** The endpoint is on another host. */
  readonly far: boolean
  readonly node?: string
}

/** One port of a VIP with its destination: endpoints, or a port of this host. */
export interface Target {
  /** `namespace/name` */
  readonly service: string
  readonly address: string
  /** `tcp`, `udp`, `sctp` */
  readonly protocol: string
  readonly port: number
  readonly hostPort?: number
  /** In the same order on every host. */
  readonly endpoints: readonly TargetEndpoint[]
  /** Session affinity timeout. Absent: no affinity. */
  readonly affinitySeconds?: number
}

const protocols: ReadonlySet<string> = new Set(['TCP', 'UDP', 'SCTP'])

/** The forwardable ports of a Service. Kubernetes rejects duplicate ports; in standalone manifests, the first one wins. */
export function portsOf({ spec }: Service): readonly ServicePort[] {
  const ports = new Map<string, ServicePort>()
  for (const port of spec.ports) {
    const key = `${port.protocol} ${port.port}`
    if (protocols.has(port.protocol) && !ports.has(key)) ports.set(key, port)
  }
  return [...ports.values()]
}

/** The Services by `namespace/name`. */
export const servicesByKey = ({ services }: Snapshot): ReadonlyMap<string, Service> =>
  new Map(services.map(service => [serviceKey(service), service]))

/** The EndpointSlices by the `namespace/name` of their Service. */
export function slicesByService({ endpointSlices }: Snapshot): ReadonlyMap<string, readonly EndpointSlice[]> {
  const slices = new Map<string, EndpointSlice[]>()
  for (const slice of endpointSlices) {
    const key = serviceOf(slice)
    if (key === undefined) continue
    const others = slices.get(key)
    if (others) others.push(slice)
    else slices.set(key, [slice])
  }
  return slices
}

/** An endpoint's address in the family of `like`. Invalid addresses are skipped, so that they never reach nft. */
const addressOf = ({ addresses }: ServiceEndpoint, like: string): string | undefined =>
  addresses
    .flatMap(address => canonicalAddress(address) ?? [])
    .find(address => familyOf(address) === familyOf(like))

/**
 * The targets of all Service ports. Packets to a port without endpoints are dropped. Endpoints are selected
 * as in kube-proxy; with `externalTrafficPolicy: Local`, only endpoints on this host qualify.
 */
export function targetsOf(
  snapshot: Snapshot,
  addresses: readonly ServedAddress[],
  node: string,
): readonly Target[] {
  const services = servicesByKey(snapshot)
  const slices = slicesByService(snapshot)

  const endpointsOf = (
    service: Service,
    of: readonly EndpointSlice[],
    { name, protocol, port, targetPort = port }: ServicePort,
    address: string,
  ): readonly TargetEndpoint[] => {
    const possible = of.flatMap(slice => {
      const to = slice.ports?.find(
        slicePort => slicePort.name === name && slicePort.protocol === protocol,
      )?.port
      if (slice.ports && to === undefined) return []
      return slice.endpoints.flatMap(({ conditions, nodeName, ...endpoint }) => {
        const own = addressOf({ conditions, ...endpoint }, address)
        const far = nodeName !== node
        if (own === undefined || (far && service.spec.externalTrafficPolicy === 'Local')) return []
        return { conditions, address: own, port: to ?? targetPort, far, ...(nodeName && { node: nodeName }) }
      })
    })
    // An endpoint may be in two slices for a moment.
    const chosen = new Map(
      chosenEndpoints(possible).map(endpoint => [`${endpoint.address} ${endpoint.port}`, endpoint] as const),
    )
    return [...chosen]
      .sort(([a], [b]) => compareText(a, b))
      .map(([, { conditions: _, ...endpoint }]) => endpoint)
  }

  return addresses.flatMap(({ address, services: keys }) =>
    keys.flatMap(key => {
      const service = services.get(key)
      if (!service) return []
      const own = slices.get(key)
      const { sessionAffinity, sessionAffinityConfig } = service.spec
      const affinitySeconds = sessionAffinityConfig?.clientIP.timeoutSeconds ?? 10_800
      return portsOf(service).map((port): Target => {
        const where = { service: key, address, protocol: port.protocol.toLowerCase(), port: port.port }
        if (!own) return { ...where, hostPort: port.targetPort ?? port.port, endpoints: [] }
        const endpoints = endpointsOf(service, own, port, address)
        return { ...where, endpoints, ...(sessionAffinity && { affinitySeconds }) }
      })
    }),
  )
}

/**
 * Removes unhealthy endpoints. Fails open: a port keeps its endpoints if all are unhealthy, because the check
 * may be at fault.
 */
export const withoutFailed = (
  targets: readonly Target[],
  isFailed: (endpoint: TargetEndpoint) => boolean,
): readonly Target[] =>
  targets.map(target => {
    if (target.protocol !== 'tcp') return target
    const endpoints = target.endpoints.filter(endpoint => !isFailed(endpoint))
    return endpoints.length === 0 || endpoints.length === target.endpoints.length
      ? target
      : { ...target, endpoints }
  })
