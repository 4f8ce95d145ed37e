import type { Service } from '@carillon/model'
import { annotationOf, annotationPrefix, formerAnnotation } from '@carillon/model/unstable'
import { type Family, familyOf, tryParseAddress } from '@carillon/runtime'
import { parseNumericAddress, textOf } from './numeric-address.ts'
import type { PoolRequest, PoolRules } from './pool-rules.ts'
import { isNodeProxy, openElbRequest, protocolAnnotation } from './services.ts'

/** A Service's request and current addresses. MetalLB annotations take precedence over OpenELB's. */
export function poolRequestOf({ metadata, spec, status }: Service): PoolRequest {
  const { namespace, annotations } = metadata
  const request = openElbRequest(annotations, spec.loadBalancerIP)
  return {
    namespace,
    pool: annotationOf(annotations, 'address-pool') || request?.pool,
    address:
      parseNumericAddress(annotationOf(annotations, 'loadBalancerIPs') ?? '') ??
      parseNumericAddress(request?.address ?? ''),
    held: status.loadBalancer.ingress.flatMap(({ ip }) => parseNumericAddress(ip) ?? []),
    mark: request && { protocol: annotations[protocolAnnotation] },
  }
}

/** Whether OpenELB assigned the Service's address automatically. */
export function isAutomatic(service: Service): boolean {
  const { mark, pool, address, held } = poolRequestOf(service)
  return mark !== undefined && pool === undefined && address === undefined && held.length > 0
}

/** A class that no pool controller serves, for node-proxy Services, where OpenELB publishes node IPs. */
const nodeProxyClass = 'node-proxy.openelb.kubesphere.io'
/** A synthetic class for classless Services that another load balancer serves. */
export const foreignClass = 'other.openelb.kubesphere.io'

/** Sets `loadBalancerClass` unless the Service already has one. */
export const withClass = (service: Service, loadBalancerClass: string): Service =>
  service.spec.loadBalancerClass === undefined
    ? { ...service, spec: { ...service.spec, loadBalancerClass } }
    : service

/**
 * Whether a Service that OpenELB ignores has an address from another load balancer, which it must not lose.
 * Such an address is in no pool, and was assigned by neither Carillon nor MetalLB.
 */
export const hasForeignAddress = (
  { metadata }: Service,
  { mark, held }: PoolRequest,
  rules: PoolRules,
): boolean =>
  mark === undefined &&
  held.length > 0 &&
  !isNodeProxy(metadata.annotations) &&
  annotationOf(metadata.annotations, 'ip-allocated-from-pool') === undefined &&
  !held.some(numeric => rules.containsAddress(numeric))

/** OpenELB assigns a single address, even to a dual-stack Service. */
function withFamily(spec: Service['spec'], family: Family): Service['spec'] {
  if (spec.clusterIPs.length < 2) return spec
  const clusterIPs = spec.clusterIPs.filter(text => {
    const bytes = tryParseAddress(text)
    return bytes && familyOf(bytes) === family
  })
  return { ...spec, clusterIPs, ipFamilies: [`IPv${family}`], ipFamilyPolicy: 'SingleStack' }
}

/**
 * Adds MetalLB annotations for the Service's OpenELB request, without overwriting existing ones. Services
 * that OpenELB does not serve get none.
 *
 * @param former the Service's previous address, if its status has none
 */
export function withRequest(service: Service, poolRequest: PoolRequest, former: string | undefined): Service {
  const { metadata, spec } = service
  const { annotations } = metadata
  if (!poolRequest.mark) return isNodeProxy(annotations) ? withClass(service, nodeProxyClass) : service
  const { pool, held } = poolRequest
  const address = poolRequest.address && textOf(poolRequest.address)
  const isOwn = annotationOf(annotations, 'loadBalancerIPs') !== undefined
  const added = [
    ['address-pool', pool],
    ['loadBalancerIPs', spec.loadBalancerIP === undefined ? address : undefined],
    // In OpenELB, Services that request the same address share it.
    ['allow-shared-ip', address ?? (held[0] && textOf(held[0]))],
  ] as const
  const missing = added.flatMap(([name, value]) =>
    value === undefined || annotationOf(annotations, name) !== undefined
      ? []
      : [[annotationPrefix + name, value]],
  )
  return {
    ...service,
    metadata: {
      ...metadata,
      annotations: {
        ...(former === undefined ? {} : { [formerAnnotation]: former }),
        ...annotations,
        ...Object.fromEntries(missing),
      },
    },
    spec: {
      ...(address === undefined || isOwn ? spec : withFamily(spec, familyOf(address))),
      ...(address === undefined || isOwn || spec.loadBalancerIP === undefined
        ? {}
        : { loadBalancerIP: address }),
      // OpenELB allows sharing regardless of the traffic policy. Speakers still see the real policy.
      externalTrafficPolicy: 'Cluster',
    },
  }
}
