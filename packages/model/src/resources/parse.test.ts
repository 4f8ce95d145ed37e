import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type ParsedResource, parseResource, readResource } from './parse.ts'
import type { Service } from './service.ts'
import type { BGPAdvertisement, BGPPeer, IPAddressPool } from './types.generated.ts'

const object = (kind: string, spec: unknown, apiVersion = 'metallb.io/v1beta1') => ({
  apiVersion,
  kind,
  metadata: { name: 'first', namespace: 'metallb-system' },
  ...(spec === undefined ? {} : { spec }),
})
const peer = (spec: object) =>
  object('BGPPeer', { myASN: 64512, peerASN: 64513, peerAddress: '192.0.2.1', ...spec }, 'metallb.io/v1beta2')

function parsed(value: unknown): ParsedResource {
  const result = parseResource(value)
  if (!result) throw new Error('the kind is not known')
  return result
}

function read<T>(value: unknown): T {
  const { resource, problems } = parsed(value)
  expect(problems).toEqual([])
  return resource as T
}

const complaints = (value: unknown): string[] =>
  parsed(value).problems.map(({ severity, field, message }) => `${severity} ${field}: ${message}`)

describe('a valid object', () => {
  it('has its defaults filled in', () => {
    const pool = read<IPAddressPool>(object('IPAddressPool', { addresses: ['192.0.2.0/24'] }))
    expect(pool.spec).toEqual({ addresses: ['192.0.2.0/24'], autoAssign: true, avoidBuggyIPs: false })
    const ad = read<BGPAdvertisement>(object('BGPAdvertisement', undefined))
    expect(ad.spec).toEqual({ aggregationLength: 32, aggregationLengthV6: 128 })
    expect(read<BGPPeer>(peer({})).spec).toMatchObject({
      peerPort: 179,
      disableMP: false,
      dualStackAddressFamily: false,
    })
  })

  it('keeps only the metadata that Carillon needs', () => {
    const pool = read<IPAddressPool>({
      ...object('IPAddressPool', { addresses: [] }),
      metadata: {
        name: 'first',
        namespace: 'metallb-system',
        labels: null,
        annotations: { note: 'mine' },
        uid: 'a1',
        resourceVersion: '7',
        generation: 2,
        creationTimestamp: null,
        managedFields: [{}],
        finalizers: ['x'],
      },
    })
    expect(pool.metadata).toEqual({
      name: 'first',
      namespace: 'metallb-system',
      labels: {},
      annotations: { note: 'mine' },
      uid: 'a1',
      resourceVersion: '7',
      generation: 2,
    })
  })

  it('treats a null field as absent, as the API server does', () => {
    const spec = {
      addresses: [],
      autoAssign: null,
      serviceAllocation: {
        namespaces: null,
        serviceSelectors: [{ matchLabels: null, matchExpressions: [] }],
      },
    }
    expect(read<IPAddressPool>(object('IPAddressPool', spec)).spec).toEqual({
      addresses: [],
      autoAssign: true,
      avoidBuggyIPs: false,
      serviceAllocation: { serviceSelectors: [{ matchExpressions: [] }] },
    })
    read(object('L2Advertisement', null))
  })

  it('shares no references with its input', () => {
    const given = object('IPAddressPool', { addresses: ['192.0.2.0/24'] })
    const pool = read<IPAddressPool>(given)
    ;(given.spec as { addresses: string[] }).addresses[0] = 'changed'
    expect(pool.spec.addresses).toEqual(['192.0.2.0/24'])
  })

  it.each([
    [
      'a pool with everything',
      object('IPAddressPool', {
        addresses: ['192.0.2.0/24', '192.0.2.1-192.0.2.9'],
        serviceAllocation: {
          priority: -1,
          namespaces: ['a'],
          namespaceSelectors: [{}],
          serviceSelectors: [{ matchExpressions: [{ key: 'a', operator: 'Exists' }] }],
        },
      }),
    ],
    [
      'a pool without addresses, which only the configuration refuses',
      object('IPAddressPool', { addresses: [] }),
    ],
    [
      'a selector with an operator that only the configuration refuses',
      object('L2Advertisement', {
        nodeSelectors: [{ matchExpressions: [{ key: 'a', operator: 'Near' }] }],
      }),
    ],
    ['an advertisement without a spec', object('L2Advertisement', undefined)],
    [
      'weights from 1 to 100',
      object('L2Advertisement', {
        preferredNodeSelectors: [
          { weight: 1, preference: {} },
          { weight: 100, preference: {} },
        ],
      }),
    ],
    [
      'an aggregation length that only the configuration refuses',
      object('BGPAdvertisement', {
        aggregationLength: 64,
        aggregationLengthV6: 0,
      }),
    ],
    [
      'selected Services with whole addresses',
      object('BGPAdvertisement', {
        aggregationLength: 32,
        serviceSelectors: [{}],
      }),
    ],
    [
      'no selected Services and a short prefix',
      object('BGPAdvertisement', {
        aggregationLength: 24,
        serviceSelectors: [],
      }),
    ],
    ['the largest AS numbers', peer({ myASN: 4294967295, peerASN: 4294967295, localASN: 4294967295 })],
    [
      'a peer without an AS number, which only the configuration refuses',
      object('BGPPeer', { myASN: 0 }, 'metallb.io/v1beta2'),
    ],
    ['a hold time that only the configuration refuses', peer({ holdTime: '1s', keepaliveTime: '-5m' })],
    ['the shortest and longest connect time', peer({ connectTime: '18h12m15s' })],
    [
      'both kinds of password, which only the configuration refuses',
      peer({ password: 'x', passwordSecret: { name: 'y' } }),
    ],
    [
      'a BFD profile at its limits',
      object('BFDProfile', {
        receiveInterval: 10,
        transmitInterval: 60000,
        detectMultiplier: 255,
        echoInterval: 10,
        minimumTtl: 254,
      }),
    ],
    ['an empty Community', object('Community', { communities: [{}] })],
    [
      'a v1beta1 peer on port 0',
      object('BGPPeer', { myASN: 1, peerASN: 2, peerAddress: '192.0.2.1', peerPort: 0 }),
    ],
  ])('may be %s', (_, value) => {
    read(value)
  })
})

describe('an invalid object', () => {
  it('is identified by kind and name', () => {
    expect(parsed(object('IPAddressPool', {})).problems).toEqual([
      {
        severity: 'error',
        kind: 'IPAddressPool',
        name: 'first',
        field: 'spec.addresses',
        code: 'missingField',
        message: 'is required: use a value such as [192.0.2.0/24]',
      },
    ])
  })

  it('cannot select Services and aggregate their addresses at once', () => {
    for (const lengths of [{ aggregationLength: 24 }, { aggregationLengthV6: 64 }]) {
      const [complaint] = complaints(object('BGPAdvertisement', { ...lengths, serviceSelectors: [{}] }))
      expect(complaint).toContain('error spec: has serviceSelectors, which need aggregationLength 32')
    }
  })

  it.each(['My-Pool', 'a_b', '-a', 'a.', 'a'.repeat(254), ''])('may not be named %s', name => {
    const value = { ...object('Community', {}), metadata: { name } }
    expect(parsed(value).problems).toMatchObject([{ severity: 'error', field: 'metadata.name' }])
  })
})

describe('an unknown field', () => {
  it('is dropped', () => {
    expect(parsed(peer({ colour: 'blue' })).resource).toEqual(parsed(peer({})).resource)
  })

  it('that is a label without a value is dropped with a warning, as by the API server', () => {
    const spec = { nodeSelectors: [{ matchLabels: { a: null } }] }
    expect(parsed(object('L2Advertisement', spec))).toMatchObject({
      resource: { spec: { nodeSelectors: [{ matchLabels: {} }] } },
      problems: [{ severity: 'warning', field: 'spec.nodeSelectors[0].matchLabels.a' }],
    })
  })

  it('added by SOPS is not reported', () => {
    read({ ...object('Community', {}), sops: { version: '3' } })
  })
})

describe('a status', () => {
  it('is kept if valid and dropped otherwise', () => {
    const status = { assignedIPv4: 1, assignedIPv6: 0, availableIPv4: 2, availableIPv6: 0 }
    const pool = object('IPAddressPool', { addresses: [] })
    expect(read<IPAddressPool>({ ...pool, status }).status).toEqual(status)
    expect(read<IPAddressPool>({ ...pool, status: { assignedIPv4: 'x' } }).status).toBeUndefined()
  })
})

describe('a Service', () => {
  const service = (fields: object) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web' },
    ...fields,
  })

  it('is reduced to the fields that Carillon uses', () => {
    const given = service({
      metadata: { name: 'web', namespace: 'shop', labels: { app: 'web', empty: null }, ownerReferences: [] },
      spec: {
        type: 'LoadBalancer',
        clusterIP: '10.0.0.1',
        clusterIPs: ['10.0.0.1', 'fd00::1'],
        ipFamilies: ['IPv4', 'IPv6'],
        ipFamilyPolicy: 'PreferDualStack',
        loadBalancerClass: 'carillon',
        loadBalancerIP: '192.0.2.1',
        externalTrafficPolicy: 'Local',
        selector: { app: 'web' },
        ports: [
          { name: 'http', port: 80, targetPort: 'web', nodePort: 30080 },
          { protocol: 'UDP', port: 53 },
        ],
        internalTrafficPolicy: 'Local',
      },
      status: { loadBalancer: { ingress: [{ ip: '192.0.2.1', ipMode: 'VIP' }, { hostname: 'a.example' }] } },
    })
    expect(read<Service>(given)).toEqual({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'web', namespace: 'shop', labels: { app: 'web', empty: '' }, annotations: {} },
      spec: {
        type: 'LoadBalancer',
        clusterIPs: ['10.0.0.1', 'fd00::1'],
        ipFamilies: ['IPv4', 'IPv6'],
        ipFamilyPolicy: 'PreferDualStack',
        loadBalancerClass: 'carillon',
        loadBalancerIP: '192.0.2.1',
        externalTrafficPolicy: 'Local',
        selector: { app: 'web' },
        ports: [
          { name: 'http', protocol: 'TCP', port: 80, nodePort: 30080, targetPortName: 'web' },
          { protocol: 'UDP', port: 53 },
        ],
      },
      status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } },
    })
  })

  it('needs little more than a name', () => {
    expect(read<Service>(service({}))).toEqual({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'web', namespace: 'default', labels: {}, annotations: {} },
      spec: {
        type: 'ClusterIP',
        clusterIPs: [],
        ipFamilies: [],
        externalTrafficPolicy: 'Cluster',
        selector: {},
        ports: [],
      },
      status: { loadBalancer: { ingress: [] } },
    })
    expect(read<Service>(service({ spec: { clusterIP: 'None' } })).spec.clusterIPs).toEqual(['None'])
  })

  it('that is malformed is refused, with its namespace named', () => {
    const metadata = { name: 'web', namespace: 'shop' }
    const { resource, problems } = parsed(service({ metadata, spec: { ipFamilies: [4] } }))
    expect(resource).toBeUndefined()
    expect(problems).toMatchObject([
      { kind: 'Service', namespace: 'shop', name: 'web', field: 'spec.ipFamilies[0]' },
    ])
  })
})

describe('Nodes, Namespaces and EndpointSlices', () => {
  it('are reduced to the fields that Carillon uses', () => {
    expect(
      read({
        apiVersion: 'v1',
        kind: 'Node',
        metadata: { name: 'node-a', labels: { zone: 'a' } },
        spec: { unschedulable: true, taints: [{ key: 'k', effect: 'NoSchedule' }], podCIDR: '10.1.0.0/24' },
        status: {
          conditions: [{ type: 'Ready', status: 'True', reason: 'KubeletReady' }],
          addresses: [{ type: 'InternalIP', address: '192.0.2.9' }],
          images: [{ names: ['web'], sizeBytes: 5 }],
          capacity: { cpu: 4, memory: '8Gi' },
        },
      }),
    ).toEqual({
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name: 'node-a', labels: { zone: 'a' }, annotations: {} },
      spec: { unschedulable: true, taints: [{ key: 'k', effect: 'NoSchedule' }] },
      status: {
        conditions: [{ type: 'Ready', status: 'True' }],
        addresses: [{ type: 'InternalIP', address: '192.0.2.9' }],
      },
    })
    expect(
      read({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' }, status: { phase: 'Active' } }),
    ).toEqual({
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: 'shop', labels: {}, annotations: {} },
    })
    expect(
      read({
        apiVersion: 'discovery.k8s.io/v1',
        kind: 'EndpointSlice',
        metadata: { name: 'web-1', labels: { 'kubernetes.io/service-name': 'web' } },
        addressType: 'IPv4',
        endpoints: [
          {
            addresses: ['10.1.0.1'],
            conditions: { ready: null, serving: false },
            nodeName: 'node-a',
            targetRef: { kind: 'Pod', uid: 'a1' },
          },
          { conditions: null },
        ],
        ports: [{ name: 'http', port: 8080 }, { port: null }],
      }),
    ).toEqual({
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: {
        name: 'web-1',
        namespace: 'default',
        labels: { 'kubernetes.io/service-name': 'web' },
        annotations: {},
      },
      addressType: 'IPv4',
      endpoints: [
        {
          addresses: ['10.1.0.1'],
          conditions: { serving: false },
          nodeName: 'node-a',
          targetRef: { kind: 'Pod' },
        },
        { addresses: [], conditions: {} },
      ],
      ports: [{ name: 'http', protocol: 'TCP', port: 8080 }],
    })
  })
})

describe('a hostile object', () => {
  const kinds = [
    'IPAddressPool',
    'L2Advertisement',
    'BGPAdvertisement',
    'BGPPeer',
    'BFDProfile',
    'Community',
    'ConfigurationState',
  ]
  const apiVersions = fc.constantFrom('metallb.io/v1beta1', 'metallb.io/v1beta2', 'v1', 'discovery.k8s.io/v1')
  const kind = fc.constantFrom(...kinds, 'Service', 'Node', 'Namespace', 'EndpointSlice', 'Secret')

  it('cannot reach a prototype', () => {
    const text = `{"apiVersion":"v1","kind":"Service","metadata":{"name":"a","labels":{"__proto__":"x","constructor":"y"},
      "annotations":{"__proto__":"polluted"}},"spec":{"__proto__":{"type":"LoadBalancer"},"selector":{"__proto__":"x"}}}`
    const service = parsed(JSON.parse(text)).resource as Service
    expect(service.spec.type).toBe('ClusterIP')
    expect(Object.keys(service.metadata.labels)).toEqual(['constructor'])
    expect(Object.getPrototypeOf(service.metadata.annotations)).toBe(Object.prototype)
    const pool = JSON.parse(
      '{"apiVersion":"metallb.io/v1beta1","kind":"IPAddressPool","metadata":{"name":"a"},"spec":{"__proto__":{"addresses":[]},"constructor":1}}',
    )
    expect(complaints(pool).join()).toContain('error spec.addresses: is required')
    expect(({} as { polluted?: string }).polluted).toBeUndefined()
  })

  it('never makes the parser throw, and yields a resource or an error', () => {
    const anything = fc.oneof(fc.anything(), fc.jsonValue())
    fc.assert(
      fc.property(
        apiVersions,
        kind,
        anything,
        anything,
        anything,
        (apiVersion, kind, metadata, spec, status) => {
          const object = { apiVersion, kind, metadata, spec, status, data: spec, endpoints: spec }
          const result = parseResource(object)
          if (result && !result.resource)
            expect(result.problems.some(({ severity }) => severity === 'error')).toBe(true)
          const lean = readResource(object)
          if (result?.resource) expect(lean?.resource).toEqual(result.resource)
        },
      ),
      { numRuns: 1000 },
    )
    fc.assert(
      fc.property(anything, value => void parseResource(value)),
      { numRuns: 1000 },
    )
  })

  it('parses to the same result a second time', () => {
    fc.assert(
      fc.property(
        fc.dictionary(fc.constantFrom('addresses', 'autoAssign', 'serviceAllocation'), fc.jsonValue()),
        spec => {
          const once = parsed(object('IPAddressPool', spec)).resource
          if (once) expect(read(once)).toEqual(once)
        },
      ),
    )
  })

  it('may have the names of methods as keys', () => {
    const odd = { toString: 0, valueOf: 0 }
    for (const value of [odd, [odd], [[odd]]]) {
      const spec = Object.fromEntries(
        ['addresses', 'autoAssign', 'serviceAllocation', 'ports', 'myASN', 'holdTime', 'nodeSelectors'].map(
          field => [field, value],
        ),
      )
      for (const kind of ['IPAddressPool', 'BGPPeer', 'L2Advertisement', 'BFDProfile'])
        expect(parsed(object(kind, spec)).problems, kind).not.toEqual([])
      const service = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec }
      expect(parsed(service).problems).not.toEqual([])
    }
  })

  it('with deep nesting is cheap to parse', () => {
    let deep: unknown = {}
    for (let i = 0; i < 100_000; i++) deep = { serviceAllocation: deep, addresses: [] }
    expect(complaints(object('IPAddressPool', deep))).toContain(
      'error spec.serviceAllocation.addresses: is not a known field, and without it everything is selected',
    )
  })
})
