import { type EndpointSlice, type Node, parseResource, type Service } from '@carillon/model'
import { NodeBalancer } from '../servicelb/node-balancer.ts'

const parsed = <Kind>(object: object): Kind => {
  const resource = parseResource(object)?.resource
  if (!resource) throw new Error('not read')
  return resource as Kind
}

export interface NodeSpec {
  readonly labels?: Readonly<Record<string, string>>
  readonly taints?: readonly object[]
  readonly ready?: string
  readonly external?: readonly string[]
  readonly internal?: readonly string[]
}

export const node = (name: string, spec: NodeSpec = {}): Node => {
  const { labels = {}, taints = [], ready = 'True', external = [], internal } = spec
  const own = internal ?? [`10.0.0.${name.slice(1)}`, `fd00::${name.slice(1)}`]
  return parsed({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, labels },
    spec: { taints },
    status: {
      conditions: [{ type: 'Ready', status: ready }],
      addresses: [
        ...own.map(address => ({ type: 'InternalIP', address })),
        ...external.map(address => ({ type: 'ExternalIP', address })),
      ],
    },
  })
}

export interface ServiceOptions {
  readonly spec?: object
  readonly has?: readonly string[]
  readonly labels?: Readonly<Record<string, string>>
  readonly annotations?: Readonly<Record<string, string>>
  readonly created?: string
}

export const service = (name: string, options: ServiceOptions = {}): Service => {
  const { spec = {}, has = [], labels = {}, annotations = {}, created = '2026-01-01T00:00:00Z' } = options
  return parsed({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name, labels, annotations, creationTimestamp: created },
    spec: { type: 'LoadBalancer', ipFamilies: ['IPv4'], ports: [{ port: 80 }], ...spec },
    status: { loadBalancer: { ingress: has.map(ip => ({ ip })) } },
  })
}

export const endpoints = (
  of: string,
  ...nodes: readonly (readonly [node: string, ready: boolean])[]
): EndpointSlice =>
  parsed({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { name: of, labels: { 'kubernetes.io/service-name': of } },
    addressType: 'IPv4',
    endpoints: nodes.map(([nodeName, ready]) => ({
      addresses: ['10.1.0.1'],
      nodeName,
      conditions: { ready },
    })),
  })

/** Addresses of each Service, or why it has none. */
export const balance = (
  services: readonly Service[],
  nodes: readonly Node[],
  endpointSlices: readonly EndpointSlice[] = [],
): Readonly<Record<string, string>> => {
  const found = new NodeBalancer().update({ services, nodes, endpointSlices })
  return Object.fromEntries(
    Array.from(found.services, ([key, { addresses, reason }]) => [
      key.replace('default/', ''),
      addresses.join(' ') || (reason?.message ?? 'no reason'),
    ]),
  )
}

export const k3s = 'svccontroller.k3s.cattle.io'
