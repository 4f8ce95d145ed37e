import type { EndpointSlice, Service } from '@carillon/model'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { WatchEvent } from '../client/object.ts'
import { ObjectStore } from './object-store.ts'
import { watchedKinds } from './watched-kind.ts'

let version = 0

interface Fields {
  readonly metadata?: object
  readonly spec?: object
  readonly status?: object
}

const service = (name: string, { metadata, spec, status }: Fields = {}): object => ({
  metadata: { name, namespace: 'default', resourceVersion: String(++version), ...metadata },
  spec: { type: 'LoadBalancer', ports: [{ port: 80 }], ...spec },
  ...(status === undefined ? {} : { status }),
})

const change = (type: WatchEvent['type'], object: object): WatchEvent => ({
  type,
  object,
  resourceVersion: String(version),
})

function filled(...objects: readonly object[]): ObjectStore {
  const store = new ObjectStore(watchedKinds.services)
  store.begin()
  store.stage(objects)
  store.commit()
  return store
}

const names = (store: ObjectStore): readonly string[] => store.items().map(({ metadata }) => metadata.name)

describe('ObjectStore', () => {
  it('sorts objects by name, regardless of arrival order', () => {
    const store = filled(service('c'), service('a'))
    store.apply([change('ADDED', service('b'))])
    expect(names(store)).toEqual(['a', 'b', 'c'])
    store.apply([change('DELETED', service('a'))])
    expect(names(store)).toEqual(['b', 'c'])
  })

  it('keeps only the fields that Carillon reads', () => {
    const store = filled(
      service('a', {
        metadata: {
          uid: 'u',
          creationTimestamp: '2026-01-01T00:00:00Z',
          labels: { app: 'web' },
          annotations: {
            'metallb.io/address-pool': 'p',
            'metallb.universe.tf/allow-shared-ip': 'k',
            'svccontroller.k3s.cattle.io/tolerations': '[]',
            'service.beta.kubernetes.io/load-balancer-source-ranges': '10.0.0.0/8',
            'service.beta.kubernetes.io/other': 'x',
            'kubectl.kubernetes.io/last-applied-configuration': 'x'.repeat(1000),
          },
          managedFields: [{ manager: 'kubectl', fieldsV1: {} }],
          ownerReferences: [{ kind: 'X' }],
        },
        spec: { sessionAffinity: 'None', internalTrafficPolicy: 'Cluster', clusterIPs: ['10.0.0.1'] },
        status: { loadBalancer: { ingress: [{ ip: '192.0.2.1', ipMode: 'VIP' }] }, conditions: [] },
      }),
    )
    expect(store.items()).toEqual([
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: {
          name: 'a',
          namespace: 'default',
          uid: 'u',
          creationTimestamp: '2026-01-01T00:00:00Z',
          labels: { app: 'web' },
          annotations: {
            'metallb.io/address-pool': 'p',
            'metallb.universe.tf/allow-shared-ip': 'k',
            'svccontroller.k3s.cattle.io/tolerations': '[]',
            'service.beta.kubernetes.io/load-balancer-source-ranges': '10.0.0.0/8',
          },
        },
        spec: {
          type: 'LoadBalancer',
          clusterIPs: ['10.0.0.1'],
          ipFamilies: [],
          externalTrafficPolicy: 'Cluster',
          selector: {},
          ports: [{ protocol: 'TCP', port: 80 }],
        },
        status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } },
      },
    ])
  })

  it('keeps the source ranges of a Service that also has them in the annotation', () => {
    const annotations = { 'service.beta.kubernetes.io/load-balancer-source-ranges': '10.0.0.0/8' }
    const spec = { loadBalancerSourceRanges: ['10.0.0.0/8'] }
    expect(filled(service('a', { metadata: { annotations }, spec })).items()).toMatchObject([{ spec }])
  })

  it('keeps the identity of an object while the fields that Carillon reads are unchanged', () => {
    const store = filled(service('a'), service('b'))
    const before = store.items()
    const noise = service('a', {
      metadata: { annotations: { note: 'x' } },
      spec: { sessionAffinity: 'ClientIP', loadBalancerSourceRanges: ['10.0.0.0/8'] },
    })
    expect(store.apply([change('MODIFIED', noise)])).toBe(0)
    expect(store.items()).toBe(before)
    // The new version is tracked nevertheless.
    expect(store.versionOf(before[0] as Service)).toBe(String(version))
    store.apply([change('MODIFIED', service('b', { spec: { ports: [{ port: 81 }] } }))])
    expect(store.items()).not.toBe(before)
    expect(store.items()[0]).toBe(before[0])
    expect(store.items()[1]).not.toBe(before[1])
    // An array that was returned earlier is not mutated.
    expect((before[1] as Service).spec.ports[0]?.port).toBe(80)
  })

  it('keeps the identity of objects across a relist, and removes deleted objects', () => {
    const store = filled(service('a'), service('b'), service('c'))
    const before = store.items()
    store.begin()
    store.stage([service('a')])
    store.stage([service('c')])
    // An uncommitted list has no effect.
    expect(store.items()).toBe(before)
    expect(store.commit()).toBe(1)
    expect(store.items()).toEqual([before[0], before[2]])
    expect(store.items()[1]).toBe(before[2])
    store.begin()
    store.stage([service('a'), service('c')])
    const held = store.items()
    expect(store.commit()).toBe(0)
    expect(store.items()).toBe(held)
    // A new list contains nothing from the previous list.
    store.stage([service('c')])
    expect(store.commit()).toBe(1)
    expect(names(store)).toEqual(['c'])
  })

  it('treats a recreated object as a new object', () => {
    const store = filled(service('a', { metadata: { uid: '1' } }))
    const [before] = store.items()
    store.apply([
      change('DELETED', service('a', { metadata: { uid: '1' } })),
      change('ADDED', service('a', { metadata: { uid: '2' } })),
    ])
    expect(store.items()[0]).not.toBe(before)
  })

  it('keeps the last valid version of an unparsable built-in object, with a warning', () => {
    const store = filled(service('a'), service('b'))
    const before = store.items()
    store.apply([
      change('MODIFIED', service('a', { spec: { ports: 'many' } })),
      change('ADDED', service('c', { spec: { ports: 7 } })),
    ])
    expect(store.items()).toEqual(before)
    expect(store.problems()).toMatchObject([
      { severity: 'warning', kind: 'Service', name: 'a', field: 'spec.ports' },
      { severity: 'warning', kind: 'Service', name: 'c', field: 'spec.ports' },
    ])
    store.apply([change('MODIFIED', service('a')), change('DELETED', service('c'))])
    expect(store.problems()).toEqual([])
    expect(store.items()[0]).toBe(before[0])
  })

  it('reports an unparsable MetalLB object as an error', () => {
    const store = new ObjectStore(watchedKinds.pools)
    store.apply([
      change('ADDED', {
        metadata: { name: 'p', namespace: 'metallb-system', resourceVersion: '1' },
        spec: {},
      }),
    ])
    expect(store.items()).toEqual([])
    expect(store.problems()).toMatchObject([{ severity: 'error', kind: 'IPAddressPool', name: 'p' }])
  })

  it('skips values that are not objects', () => {
    const store = filled(
      null as unknown as object,
      [],
      { metadata: {} },
      { metadata: { name: 7 } },
      service('a'),
    )
    expect(names(store)).toEqual(['a'])
  })

  it('keeps only the password of a Secret and the Service label of an EndpointSlice, and drops the status of a pool', () => {
    const one = (kind: 'secrets' | 'endpointSlices' | 'pools', object: object): unknown => {
      const store = new ObjectStore(watchedKinds[kind])
      store.apply([change('ADDED', object)])
      return store.items()[0]
    }
    const metadata = {
      name: 'x',
      namespace: 'n',
      labels: { 'kubernetes.io/service-name': 'web', app: 'web' },
      annotations: { a: 'b' },
    }
    expect(
      one('secrets', {
        metadata,
        type: 'kubernetes.io/basic-auth',
        data: { password: 'eA==', username: 'eA==' },
      }),
    ).toMatchObject({ metadata: { labels: {}, annotations: {} }, data: { password: 'eA==' } })
    const slice = one('endpointSlices', {
      metadata,
      addressType: 'IPv4',
      endpoints: [
        { addresses: ['10.1.1.1'], nodeName: 'n1', targetRef: { kind: 'Pod', name: 'p' }, zone: 'z' },
      ],
    })
    expect(slice).toMatchObject({ metadata: { labels: { 'kubernetes.io/service-name': 'web' } } })
    expect((slice as { endpoints: unknown }).endpoints).toEqual([
      { addresses: ['10.1.1.1'], conditions: {}, nodeName: 'n1' },
    ])
    const status = { assignedIPv4: 1, assignedIPv6: 0, availableIPv4: 1, availableIPv6: 0 }
    expect(one('pools', { metadata, spec: { addresses: ['192.0.2.0/24'] }, status })).not.toHaveProperty(
      'status',
    )
  })

  it('keeps one endpoint per node and state with the detail elections', () => {
    const store = new ObjectStore(watchedKinds.endpointSlices, 'elections')
    const slice = (name: string, endpoints: readonly object[]): object => ({
      metadata: { name, namespace: 'n', resourceVersion: String(++version) },
      addressType: 'IPv4',
      endpoints,
    })
    const unready = { ready: false }
    const first = [
      { addresses: ['10.1.1.1'], nodeName: 'n1' },
      { addresses: ['10.1.2.1'], nodeName: 'n2' },
    ]
    const second = [
      { addresses: ['10.1.1.2'], nodeName: 'n1' },
      { addresses: ['10.1.2.2'], nodeName: 'n2', conditions: unready },
      { addresses: [], nodeName: 'n1' },
      { addresses: ['10.1.1.3'], nodeName: 'n1' },
    ]
    store.apply([change('ADDED', slice('a', first)), change('ADDED', slice('b', second))])
    const [a, b] = store.items() as readonly EndpointSlice[]
    expect(b?.endpoints).toEqual([
      { addresses: [''], nodeName: 'n1', conditions: {} },
      { addresses: [''], nodeName: 'n2', conditions: unready },
      { addresses: [], nodeName: 'n1', conditions: {} },
    ])
    expect(b?.endpoints[0]).toBe(a?.endpoints[0])
  })

  it('shares one spec between equivalent Services with the detail elections', () => {
    const store = new ObjectStore(watchedKinds.services, 'elections')
    const spec = { type: 'LoadBalancer', ports: [{ port: 80, nodePort: 30080 }] }
    const annotations = { 'carillon.io/check-node-ports': 'true' }
    store.apply([
      change('ADDED', service('a', { spec: { ...spec, clusterIP: '10.96.0.1', selector: { app: 'a' } } })),
      change('ADDED', service('b', { spec: { ...spec, clusterIP: '10.96.0.2', selector: { app: 'b' } } })),
      change('ADDED', service('c', { spec, metadata: { annotations } })),
    ])
    const [a, b, c] = store.items() as readonly Service[]
    expect(a?.spec).toMatchObject({ type: 'LoadBalancer', clusterIPs: ['0.0.0.0'], selector: {} })
    expect(a?.spec).toBe(b?.spec)
    expect(c?.spec.ports).toEqual([{ protocol: 'TCP', port: 80, nodePort: 30080 }])
  })

  it('produces the same contents from watch events as from a list', () => {
    const specs = fc.record({
      name: fc.constantFrom('a', 'b', 'c', 'd'),
      port: fc.constantFrom(80, 81),
      gone: fc.boolean(),
    })
    fc.assert(
      fc.property(fc.array(specs), changes => {
        const watched = filled()
        const there = new Map<string, object>()
        for (const { name, port, gone } of changes) {
          const object = service(name, { spec: { ports: [{ port }] } })
          if (gone) there.delete(name)
          else there.set(name, object)
          watched.apply([change(gone ? 'DELETED' : 'MODIFIED', object)])
          watched.items()
        }
        const listed = filled(...there.values())
        expect(watched.items()).toEqual(listed.items())
        // Applying the list afterwards changes nothing.
        watched.begin()
        watched.stage([...there.values()])
        expect(watched.commit()).toBe(0)
      }),
    )
  })
})

describe('a list after an interruption', () => {
  const web = (resourceVersion: string, port = 80): object =>
    service('web', { metadata: { resourceVersion }, spec: { ports: [{ port }] } })

  it.each<[string, boolean, object, string]>([
    ['is unchanged', false, web('90'), '100'],
    ['has a newer object', false, web('101', 81), '120'],
    ['is older than the last list', true, web('90'), '95'],
    ['has an older object', true, web('50', 81), '120'],
    ['has other content under the same version', true, web('90', 81), '120'],
  ])('%s: a restore is %s', (_, isRestored, object, listed) => {
    let restores = 0
    const store = new ObjectStore(watchedKinds.services, 'full', () => restores++)
    for (const [item, version] of [[web('90'), '100'] as const, [object, listed] as const]) {
      store.begin()
      store.stage([item])
      store.commit(version)
    }
    expect(restores).toBe(isRestored ? 1 : 0)
    expect(store.items()).toEqual(filled(object).items())
  })
})

it('keeps the last valid value of a Service annotation, and warns', () => {
  const annotated = (value: string): object =>
    service('web', { metadata: { annotations: { 'carillon.io/egress': value } } })
  const store = filled(annotated('true'))
  for (const value of ['ture', 'yes']) store.apply([change('MODIFIED', annotated(value))])
  expect(store.items()[0]?.metadata.annotations).toEqual({ 'carillon.io/egress': 'true' })
  expect(store.problems()).toMatchObject([{ severity: 'warning', name: 'web' }])
  store.apply([change('MODIFIED', annotated('false'))])
  expect([store.items()[0]?.metadata.annotations, store.problems()]).toEqual([
    { 'carillon.io/egress': 'false' },
    [],
  ])
})
