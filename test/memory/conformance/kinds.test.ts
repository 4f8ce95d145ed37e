import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type Cluster, startCluster } from '../../support/api-server/cluster.ts'
import type { Json } from '../../support/api-server/json.ts'

let cluster: Cluster
let namespace: string
const inNamespace = (group: string, plural: string): string =>
  `${group === '' ? '/api/v1' : `/apis/${group}/v1`}/namespaces/${namespace}/${plural}`

beforeAll(async () => {
  cluster = await startCluster()
  namespace = await cluster.namespace()
})
afterAll(() => cluster[Symbol.asyncDispose]())

describe('Lease', () => {
  it('stores times with microsecond precision and rejects less precise formats', async () => {
    const leases = inNamespace('coordination.k8s.io', 'leases')
    const renewTime = '2026-03-01T12:00:00.123456Z'
    const lease = (acquireTime: string): Json => ({
      metadata: { name: 'leader' },
      spec: { holderIdentity: 'a', leaseDurationSeconds: 15, renewTime, acquireTime },
    })
    const { code, body } = await cluster.api.request('POST', leases, { body: lease('2026-03-01T12:00:00Z') })
    expect([code, body.reason]).toEqual([400, 'BadRequest'])
    const made = await cluster.api.post(leases, lease('2026-03-01T14:00:00.000000+02:00'))
    expect(made.spec).toMatchObject({ renewTime, acquireTime: '2026-03-01T12:00:00.000000Z' })
  })

  it('only one of two concurrent updates succeeds', async () => {
    const leases = inNamespace('coordination.k8s.io', 'leases')
    const free = await cluster.api.post(leases, { metadata: { name: 'contended' }, spec: {} })
    const take = (holderIdentity: string) =>
      cluster.api.request('PUT', `${leases}/contended`, { body: { ...free, spec: { holderIdentity } } })
    const codes = (await Promise.all([take('a'), take('b')])).map(answer => answer.code)
    expect(codes.toSorted()).toEqual([200, 409])
  })
})

describe('Event', () => {
  it('the core and events.k8s.io groups serve the same object', async () => {
    const regarding = { kind: 'Service', apiVersion: 'v1', name: 'web', namespace }
    await cluster.api.post(inNamespace('events.k8s.io', 'events'), {
      metadata: { name: 'web.1' },
      eventTime: '2026-03-01T12:00:00.000001Z',
      reportingController: 'carillon',
      reportingInstance: 'carillon-1',
      action: 'Announce',
      reason: 'nodeAssigned',
      type: 'Normal',
      note: 'announced from node "a"',
      regarding,
    })
    const core = await cluster.api.get(`${inNamespace('', 'events')}/web.1`)
    expect(core).toMatchObject({
      apiVersion: 'v1',
      involvedObject: regarding,
      message: 'announced from node "a"',
      reportingComponent: 'carillon',
      eventTime: '2026-03-01T12:00:00.000001Z',
    })
    const { items } = await cluster.api.get(
      `${inNamespace('', 'events')}?fieldSelector=involvedObject.name%3Dweb,reason%3DnodeAssigned`,
    )
    expect(items).toHaveLength(1)
    const changed = await cluster.api.patch(`${inNamespace('', 'events')}/web.1`, 'merge', { count: 2 })
    expect(changed.count).toBe(2)
    const again = await cluster.api.get(`${inNamespace('events.k8s.io', 'events')}/web.1`)
    expect(again).toMatchObject({ regarding, note: core.message, deprecatedCount: 2 })
  })
})

describe('Event validation', () => {
  it('rejects an Event about an object in another namespace', async () => {
    for (const about of ['elsewhere', undefined]) {
      const { code, body } = await cluster.api.request('POST', inNamespace('', 'events'), {
        body: { metadata: { name: 'lost' }, involvedObject: { kind: 'Node', name: 'a', namespace: about } },
      })
      expect([code, body.details?.causes[0].field]).toEqual([422, 'involvedObject.namespace'])
    }
  })
})

describe('EndpointSlice', () => {
  it('returns empty lists as null and requires addressType', async context => {
    cluster.since(21, context)
    const slices = inNamespace('discovery.k8s.io', 'endpointslices')
    await cluster.api.post(slices, { metadata: { name: 'empty' }, addressType: 'IPv4', endpoints: [] })
    const { endpoints, ports } = await cluster.api.get(`${slices}/empty`)
    expect([endpoints ?? null, ports ?? null]).toEqual([null, null])
    const { code } = await cluster.api.request('POST', slices, {
      body: { metadata: { name: 'bad' }, endpoints: [] },
    })
    expect(code).toBe(422)
  })
})

describe('Secret', () => {
  it('merges stringData into data as base64, and rejects invalid base64', async () => {
    const secrets = inNamespace('', 'secrets')
    const made = await cluster.api.post(secrets, {
      metadata: { name: 'key' },
      data: { a: 'MQ==' },
      stringData: { b: '2' },
    })
    expect(made).toMatchObject({ type: 'Opaque', data: { a: 'MQ==', b: 'Mg==' } })
    expect(made).not.toHaveProperty('stringData')
    expect(
      (await cluster.api.request('POST', secrets, { body: { metadata: { name: 'bad' }, data: { a: '%' } } }))
        .code,
    ).toBe(400)
  })
})

describe('Node', () => {
  it('the status subresource updates status and labels, but not spec', async () => {
    const nodes = '/api/v1/nodes'
    const name = `node-${process.pid}`
    await cluster.api.post(nodes, { metadata: { name, labels: { a: '1' } } })
    const changed = await cluster.api.patch(`${nodes}/${name}/status`, 'strategic', {
      metadata: { labels: { b: '2' } },
      spec: { unschedulable: true },
      status: { conditions: [{ type: 'Ready', status: 'True' }], capacity: { cpu: '4' } },
    })
    expect(changed.metadata.labels).toMatchObject({ a: '1', b: '2' })
    expect(changed.spec?.unschedulable).toBeUndefined()
    const both = await cluster.api.patch(`${nodes}/${name}/status`, 'strategic', {
      status: { conditions: [{ type: 'NetworkUnavailable', status: 'False' }] },
    })
    expect(both.status.conditions.map((one: Json) => one.type).toSorted()).toEqual([
      'NetworkUnavailable',
      'Ready',
    ])
    await cluster.api.delete(`${nodes}/${name}`)
  })
})

describe('DaemonSet and Deployment', () => {
  const template = {
    metadata: { labels: { app: 'a' } },
    spec: { containers: [{ name: 'a', image: 'example.com/a:1', ports: [{ containerPort: 80 }] }] },
  }

  it('applies defaults, increments the generation and validates the selector', async () => {
    for (const plural of ['daemonsets', 'deployments']) {
      const path = inNamespace('apps', plural)
      const made = await cluster.api.post(path, {
        metadata: { name: 'a' },
        spec: { selector: { matchLabels: { app: 'a' } }, template },
      })
      expect(made.metadata.generation).toBe(1)
      expect(made.spec.template.spec).toMatchObject({
        restartPolicy: 'Always',
        dnsPolicy: 'ClusterFirst',
        terminationGracePeriodSeconds: 30,
        containers: [{ imagePullPolicy: 'IfNotPresent', ports: [{ containerPort: 80, protocol: 'TCP' }] }],
      })
      const changed = await cluster.api.patch(`${path}/a`, 'strategic', {
        spec: { template: { spec: { containers: [{ name: 'a', env: [{ name: 'X', value: '1' }] }] } } },
      })
      expect(changed.metadata.generation).toBe(2)
      expect(changed.spec.template.spec.containers[0]).toMatchObject({
        image: 'example.com/a:1',
        env: [{ name: 'X', value: '1' }],
      })
      const { code } = await cluster.api.request('POST', path, {
        body: { metadata: { name: 'b' }, spec: { selector: { matchLabels: { app: 'b' } }, template } },
      })
      expect(code).toBe(422)
    }
  })
})

describe('NetworkPolicy', () => {
  it('defaults policyTypes to Ingress and protocols to TCP', async () => {
    const made = await cluster.api.post(inNamespace('networking.k8s.io', 'networkpolicies'), {
      metadata: { name: 'a' },
      spec: { podSelector: {}, ingress: [{ ports: [{ port: 7946 }] }] },
    })
    expect(made.spec).toMatchObject({
      policyTypes: ['Ingress'],
      ingress: [{ ports: [{ port: 7946, protocol: 'TCP' }] }],
    })
  })
})

describe('Namespace', () => {
  it('a new Namespace has its name label, the kubernetes finalizer and the Active phase', async () => {
    const found = await cluster.api.get(`/api/v1/namespaces/${namespace}`)
    expect(found).toMatchObject({
      metadata: { labels: { 'kubernetes.io/metadata.name': namespace } },
      spec: { finalizers: ['kubernetes'] },
      status: { phase: 'Active' },
    })
  })

  it('the system Namespaces and the kubernetes Service exist from the start', async () => {
    const { items } = await cluster.api.get('/api/v1/namespaces')
    expect(items.map((item: Json) => item.metadata.name)).toEqual(
      expect.arrayContaining(['default', 'kube-node-lease', 'kube-public', 'kube-system']),
    )
    const service = await cluster.api.get('/api/v1/namespaces/default/services/kubernetes')
    expect(service.spec).toMatchObject({ type: 'ClusterIP', clusterIP: '10.96.0.1' })
  })
})

describe('discovery', () => {
  it('lists every group and resource that Carillon uses', async context => {
    cluster.since(21, context)
    const wanted: Readonly<Record<string, readonly string[]>> = {
      '/api/v1': [
        'services',
        'services/status',
        'nodes',
        'namespaces',
        'secrets',
        'configmaps',
        'pods',
        'events',
        'endpoints',
      ],
      '/apis/discovery.k8s.io/v1': ['endpointslices'],
      '/apis/coordination.k8s.io/v1': ['leases'],
      '/apis/apps/v1': ['deployments', 'daemonsets'],
      '/apis/events.k8s.io/v1': ['events'],
      '/apis/apiextensions.k8s.io/v1': ['customresourcedefinitions'],
      '/apis/admissionregistration.k8s.io/v1': [
        'validatingwebhookconfigurations',
        'mutatingwebhookconfigurations',
      ],
      '/apis/rbac.authorization.k8s.io/v1': ['roles', 'rolebindings', 'clusterroles', 'clusterrolebindings'],
      '/apis/networking.k8s.io/v1': ['networkpolicies'],
      '/apis/policy/v1': ['poddisruptionbudgets'],
      '/apis/authorization.k8s.io/v1': ['subjectaccessreviews', 'selfsubjectaccessreviews'],
      '/apis/authentication.k8s.io/v1': ['tokenreviews'],
    }
    expect((await cluster.api.get('/api')).versions).toEqual(['v1'])
    const { groups } = await cluster.api.get('/apis')
    for (const [path, names] of Object.entries(wanted)) {
      const list = await cluster.api.get(path)
      expect(list.resources.map((one: Json) => one.name)).toEqual(expect.arrayContaining([...names]))
      const [, , group] = path.split('/')
      if (path.startsWith('/apis')) expect(groups.map((one: Json) => one.name)).toContain(group)
    }
    expect((await cluster.api.get('/version')).major).toBe('1')
    for (const path of ['/apis/example.org', '/apis/example.org/v1', '/apis/example.org/v1/things'])
      expect(await cluster.api.request('GET', path)).toMatchObject({
        code: 404,
        text: '404 page not found\n',
      })
  })
})

describe('metadata-only lists', () => {
  it('returns a PartialObjectMetadataList on request', async () => {
    const maps = inNamespace('', 'configmaps')
    await cluster.api.post(maps, { metadata: { name: 'listed' }, data: { a: '1' } })
    const accept = 'application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io'
    const { body } = await cluster.api.request('GET', maps, { accept })
    expect(body).toMatchObject({ kind: 'PartialObjectMetadataList', apiVersion: 'meta.k8s.io/v1' })
    expect(body.items[0]).toMatchObject({ kind: 'PartialObjectMetadata', metadata: { namespace } })
    expect(body.items[0]).not.toHaveProperty('data')
  })
})
