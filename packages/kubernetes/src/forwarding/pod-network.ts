import { type EndpointSlice, type Snapshot, serviceKey } from '@carillon/model'
import { serviceOf } from '@carillon/model/unstable'

function hasRemoteEndpoint({ addressType, endpoints }: EndpointSlice, node: string): boolean {
  // Service proxies ignore these slices, so no traffic reaches their endpoints.
  if (addressType === 'FQDN') return false
  return endpoints.some(({ nodeName, conditions }) => nodeName !== node && conditions.ready !== false)
}

/** Whether a LoadBalancer Service with the policy `Cluster` has a ready endpoint that is not on `node`. */
export function needsPodNetwork({ services, endpointSlices }: Snapshot, node: string): boolean {
  const remoteSlices = endpointSlices.filter(slice => hasRemoteEndpoint(slice, node))
  const remoteServices = new Set(remoteSlices.map(serviceOf))
  return services
    .filter(({ spec }) => spec.type === 'LoadBalancer' && spec.externalTrafficPolicy !== 'Local')
    .some(service => remoteServices.has(serviceKey(service)))
}
