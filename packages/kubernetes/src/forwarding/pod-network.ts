import {
  type EndpointSlice,
  type Service,
  type ServiceEndpoint,
  type Snapshot,
  serviceKey,
} from '@carillon/model'
import { serviceOf } from '@carillon/model/unstable'
import { isRecord, type UnknownRecord } from '@carillon/runtime/unstable'
import type { Client } from '../client/client.ts'
import { type ResourceType, resourceTypes } from '../client/resource-type.ts'

export interface PodNetworkOptions {
  readonly node: string
  readonly client: Pick<Client, 'list'>
  readonly snapshot: () => Snapshot
  /** Resolves to whether a TCP connection succeeds. Never rejects. */
  readonly connects: (address: string, port: number) => Promise<boolean>
  /** Whether this node has tried to join the cluster, and has no live peer. */
  readonly isAlone: () => boolean
}

/** One Service may be broken for a reason of its own. */
const maxServices = 3

/** One Pod may be on a node that has failed. */
const maxPodsPerService = 3

const requestTimeoutMs = 1000

/** A Service, and one of its EndpointSlices with a ready Pod on another node. */
interface Target {
  readonly service: Service
  readonly slice: EndpointSlice
}

const tcpPortOf = (ports: EndpointSlice['ports']): number | undefined =>
  ports?.find(({ protocol }) => protocol === 'TCP')?.port

const isRemote = ({ nodeName, conditions }: Partial<ServiceEndpoint>, node: string): boolean =>
  nodeName !== node && conditions?.ready !== false

/** Some LoadBalancer Services for which this node would forward TCP to a ready Pod on another node. */
function targetsOf({ services, endpointSlices }: Snapshot, node: string): readonly Target[] {
  const slices = new Map<string | undefined, EndpointSlice>()
  for (const slice of endpointSlices) {
    if (slice.addressType === 'FQDN' || tcpPortOf(slice.ports) === undefined) continue
    if (slice.endpoints.some(endpoint => isRemote(endpoint, node))) slices.set(serviceOf(slice), slice)
  }

  return services
    .filter(({ spec }) => spec.type === 'LoadBalancer' && spec.externalTrafficPolicy !== 'Local')
    .filter(service => tcpPortOf(service.spec.ports) !== undefined && slices.has(serviceKey(service)))
    .slice(0, maxServices)
    .map(service => ({ service, slice: slices.get(serviceKey(service)) as EndpointSlice }))
}

async function anySucceeds(probes: readonly Promise<boolean>[]): Promise<boolean> {
  const results = await Promise.all(probes.map(probe => probe.catch(() => false)))
  return results.includes(true)
}

/**
 * Returns a probe that resolves to true once this node has reached a cluster IP, which proves the service
 * proxy, and a Pod on another node, which proves the routes of the CNI plugin. The cluster IP alone may lead
 * to a local Pod. The probe also passes if no Service has such a Pod, and never rejects.
 */
export function podNetworkProbe({
  node,
  client,
  snapshot,
  connects,
  isAlone,
}: PodNetworkOptions): () => Promise<boolean> {
  let hasProxy = false

  /** The snapshot has no cluster IPs or Pod IPs. The speaker's role allows `list`, not `get`. */
  async function read(type: ResourceType, { metadata }: Service | EndpointSlice): Promise<UnknownRecord> {
    const { namespace, name } = metadata
    const fieldSelector = `metadata.name=${name}`
    const { items } = await client.list(type, { namespace, fieldSelector, timeoutMs: requestTimeoutMs })
    return isRecord(items[0]) ? items[0] : {}
  }

  async function reachesClusterIp({ service }: Target): Promise<boolean> {
    const { spec } = await read(resourceTypes.services, service)
    const address = isRecord(spec) ? spec.clusterIP : undefined
    return typeof address === 'string' && connects(address, tcpPortOf(service.spec.ports) as number)
  }

  async function reachesRemotePod({ slice }: Target): Promise<boolean> {
    const { endpoints = [] } = await read(resourceTypes.endpointSlices, slice)
    const remote = (endpoints as readonly ServiceEndpoint[]).filter(endpoint => isRemote(endpoint, node))
    const byNode = new Map(remote.map(({ nodeName, addresses }) => [nodeName, addresses.slice(0, 1)]))
    const addresses = [...byNode.values()].flat().slice(0, maxPodsPerService)
    return anySucceeds(addresses.map(address => connects(address, tcpPortOf(slice.ports) as number)))
  }

  return async () => {
    const targets = targetsOf(snapshot(), node)
    if (targets.length === 0) return true

    hasProxy ||= await anySucceeds(targets.map(reachesClusterIp))
    if (!hasProxy) return false

    // Without a live peer, the remote Pods are probably down too, and no other node could take the VIPs.
    if (isAlone()) return true
    const hasRoutes = await anySucceeds(targets.map(reachesRemotePod))
    return hasRoutes || isAlone()
  }
}
