/** A Kubernetes manifest. The builders in this file keep the test tables short. */
export type Manifest = Readonly<Record<string, unknown>>

const metallb = (
  kind: string,
  name: string,
  spec: object,
  more: object = {},
  version = 'v1beta1',
): Manifest => ({
  apiVersion: `metallb.io/${version}`,
  kind,
  metadata: { name, namespace: 'metallb-system', ...more },
  spec,
})

export const pool = (
  name: string,
  addresses: readonly string[],
  spec: object = {},
  labels: object = {},
): Manifest => metallb('IPAddressPool', name, { addresses, autoAssign: true, ...spec }, { labels })

/** A pool with `serviceAllocation` rules. */
export const pinned = (
  name: string,
  addresses: readonly string[],
  rules: object,
  spec: object = {},
): Manifest => pool(name, addresses, { serviceAllocation: rules, ...spec })

export const l2 = (spec: object = {}, name = 'l2'): Manifest => metallb('L2Advertisement', name, spec)
export const bgp = (spec: object = {}, name = 'bgp'): Manifest => metallb('BGPAdvertisement', name, spec)
export const community = (name: string, ...pairs: readonly (readonly [string, string])[]): Manifest =>
  metallb('Community', name, { communities: pairs.map(([alias, value]) => ({ name: alias, value })) })
export const bfd = (name: string, spec: object = {}): Manifest => metallb('BFDProfile', name, spec)

/** A valid BGPPeer. `spec` overrides its fields; `null` removes a field. */
export const peer = (spec: object = {}, name = 'tor'): Manifest =>
  metallb('BGPPeer', name, { myASN: 64512, peerASN: 64513, peerAddress: '10.9.9.1', ...spec }, {}, 'v1beta2')
export const oldPeer = (spec: object = {}, name = 'tor'): Manifest =>
  metallb('BGPPeer', name, { myASN: 64512, peerASN: 64513, peerAddress: '10.9.9.1', ...spec })

export const secret = (name: string, type: string, data: object): Manifest => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name, namespace: 'metallb-system' },
  type,
  data,
})

export const namespace = (name: string, labels: object = {}): Manifest => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name, labels },
})

export interface NodeOptions {
  readonly labels?: object
  readonly conditions?: readonly object[]
  /** Of type InternalIP. */
  readonly addresses?: readonly string[]
}

export const node = (
  name: string,
  { labels = {}, conditions = [], addresses = [] }: NodeOptions = {},
): Manifest => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name, labels },
  status: { conditions, addresses: addresses.map(address => ({ type: 'InternalIP', address })) },
})

export interface ServiceOptions {
  readonly namespace?: string
  readonly labels?: object
  /** Annotations. A key without a prefix gets `metallb.io/`. */
  readonly asks?: Readonly<Record<string, string>>
  /** Addresses in `status.loadBalancer.ingress`. */
  readonly has?: readonly string[]
  readonly clusterIPs?: readonly string[]
  /** `TCP/80` */
  readonly ports?: readonly string[]
  readonly spec?: object
}

export const v4 = ['10.96.0.10'] as const
export const v6 = ['fd00:96::10'] as const
export const dual = [...v4, ...v6] as const

/** Builds a Service, by default of type LoadBalancer with an IPv4 cluster IP. */
export function service(name: string, options: ServiceOptions = {}): Manifest {
  const annotations = Object.fromEntries(
    Object.entries(options.asks ?? {}).map(([key, value]) => [
      key.includes('/') ? key : `metallb.io/${key}`,
      value,
    ]),
  )
  const clusterIPs = options.clusterIPs ?? v4
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name, namespace: options.namespace ?? 'default', annotations, labels: options.labels ?? {} },
    spec: {
      type: 'LoadBalancer',
      ...(clusterIPs.length > 0 ? { clusterIP: clusterIPs[0], clusterIPs } : {}),
      ports: (options.ports ?? ['TCP/80']).map(text => {
        const [protocol, port] = text.split('/')
        return { protocol, port: Number(port) }
      }),
      ...options.spec,
    },
    ...(options.has ? { status: { loadBalancer: { ingress: options.has.map(ip => ({ ip })) } } } : {}),
  }
}

/** An endpoint on a node, ready by default. */
export const endpoint = (nodeName: string, conditions: object = { ready: true }): object => ({
  addresses: ['10.244.0.1'],
  nodeName,
  conditions,
})

/** The endpoints of a Service. */
export const slice = (
  of: string,
  endpoints: readonly object[],
  { namespace = 'default', name = `${of}-1` } = {},
): Manifest => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name, namespace, labels: { 'kubernetes.io/service-name': of } },
  addressType: 'IPv4',
  endpoints,
})
