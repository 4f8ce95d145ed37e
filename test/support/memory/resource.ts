import { parseResource } from '@carillon/core'
import type { Resource } from '@carillon/model'

/** Builds and parses a manifest. Throws if the manifest is invalid. */
export const resource = (
  apiVersion: string,
  kind: string,
  name: string,
  spec: object,
  annotations = {},
): Resource => {
  const parsed = parseResource({ apiVersion, kind, metadata: { name, annotations }, spec })
  if (!parsed?.resource) throw new TypeError(JSON.stringify(parsed))
  return parsed.resource
}

export const service = (address: string, spec: object = {}): Resource =>
  resource(
    'v1',
    'Service',
    `web-${address.replace(/[.:]+/g, '-')}`,
    { type: 'LoadBalancer', ports: [{ port: 80 }], ...spec },
    { 'metallb.io/loadBalancerIPs': address },
  )

/** The endpoints of the Service with this address. */
export function endpoints(address: string, nodes: readonly string[]): Resource {
  const { name } = service(address).metadata
  const parsed = parseResource({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { name, labels: { 'kubernetes.io/service-name': name } },
    addressType: 'IPv4',
    endpoints: nodes.map((nodeName, i) => ({
      addresses: [`10.244.0.${i + 1}`],
      conditions: { ready: true },
      nodeName,
    })),
  })
  if (!parsed?.resource) throw new TypeError(JSON.stringify(parsed))
  return parsed.resource
}
