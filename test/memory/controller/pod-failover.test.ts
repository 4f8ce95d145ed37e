import {
  connect,
  KubernetesSource,
  PodFailover,
  type PodFailoverOptions,
  resourceTypes,
} from '@carillon/kubernetes'
import { afterEach, expect, it } from 'vitest'
import { forbidden } from '../../support/api-server/forbidden.ts'
import { FakeHostLiveness } from '../../support/api-server/hosts.ts'
import type { Json } from '../../support/api-server/json.ts'
import { KubeFixture } from '../../support/api-server/kube-fixture.ts'
import { serve } from '../../support/api-server/serve.ts'
import { TcpProxy } from '../../support/api-server/tcp-proxy.ts'
import { until } from '../../support/api-server/until.ts'

const open: AsyncDisposable[] = []
afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one[Symbol.asyncDispose]()
})

const conditionOf = async (fixture: KubeFixture, name: string, type = 'Ready'): Promise<Json> => {
  const pod = await fixture.server.store.get<Json>({
    apiVersion: 'v1',
    kind: 'Pod',
    namespace: 'default',
    name,
  })
  return pod.status.conditions.find((one: Json) => one.type === type)
}
const isReady = async (fixture: KubeFixture, name: string): Promise<boolean> =>
  (await conditionOf(fixture, name)).status === 'True'

interface More extends Partial<PodFailoverOptions> {
  /** Nodes with a Pod of the Service `web`. */
  readonly nodes?: readonly string[]
  readonly spec?: object
}

/** Sets up the Service `web` and starts Pod failover for it. */
async function begin({ nodes = ['n1', 'n2', 'n3'], spec, ...more }: More = {}) {
  const fixture = await KubeFixture.begin()
  open.push(fixture)
  await fixture.service('web', spec)
  await serve(fixture.server, 'web', nodes)
  const hosts = new FakeHostLiveness()
  const { clock, random, log, metrics, namespace } = fixture
  const common = { client: fixture.client, clock, random, log, metrics, ...more }
  const source = new KubernetesSource({ ...common, namespace, kinds: ['services'] })
  open.push(source)
  await source.start()
  const failover = new PodFailover({ ...common, source, hosts })
  open.push(failover)
  failover.start()
  await until(() => failover.synced, clock)
  const patches = (): number => fixture.server.requests.writes('pods/status')
  /** Advances the clock by `ms`, then waits for pending writes. */
  const pass = async (ms = 1000): Promise<void> => {
    const end = clock.now() + ms
    await until(() => clock.now() >= end, clock, 20)
    await until(() => failover.status().pending === 0, clock)
  }
  return { fixture, hosts, source, failover, patches, pass, clock, server: fixture.server }
}

/** Marks a Pod and its endpoint ready, as the kubelet and the EndpointSlice controller would. */
async function markReady(fixture: KubeFixture, name: string): Promise<void> {
  const conditions = [{ type: 'Ready', status: 'True' }]
  const at = { namespace: 'default', name, subresource: 'status' }
  await fixture.client.patch(resourceTypes.pods, at, { status: { conditions } }, { type: 'strategic' })
  const ready = [{ op: 'add', path: '/endpoints/0/conditions', value: { ready: true } }]
  await fixture.client.patch(resourceTypes.endpointSlices, { namespace: 'default', name }, ready, {
    type: 'json',
  })
}

it('marks only the Pod on a dead host unready, with a reason and a Node event', async () => {
  const { fixture, hosts, patches, pass, server } = await begin()
  hosts.set(['n3'])
  await until(async () => !(await isReady(fixture, 'web-n3')), fixture.clock)
  expect(await conditionOf(fixture, 'web-n3')).toMatchObject({
    reason: 'HostDead',
    message: 'Carillon: the host of node n3 is down',
  })
  expect(await conditionOf(fixture, 'web-n3', 'ContainersReady')).toMatchObject({ status: 'True' })
  expect(await isReady(fixture, 'web-n1')).toBe(true)
  await pass()
  expect(patches()).toBe(1)
  const events = await server.store.list<Json>({ apiVersion: 'v1', kind: 'Event', namespace: 'default' })
  expect(events.map(({ involvedObject: { kind, name }, reason }: Json) => [kind, name, reason])).toEqual([
    ['Node', 'n3', 'hostDead'],
  ])
})

const endpointOf = async (fixture: KubeFixture, name: string): Promise<Json> => {
  const slice = { apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice', namespace: 'default', name }
  const { endpoints } = await fixture.server.store.get<Json>(slice)
  return endpoints.at(-1)
}

it('marks the endpoint unready itself if the EndpointSlice controller does not', async () => {
  const { fixture, hosts, pass, server } = await begin()
  hosts.set(['n3'])
  await until(async () => !(await isReady(fixture, 'web-n3')), fixture.clock)
  await pass(100)
  expect((await endpointOf(fixture, 'web-n3')).conditions).toEqual({ ready: true })
  await pass()
  expect(await endpointOf(fixture, 'web-n3')).toMatchObject({
    nodeName: 'n3',
    addresses: ['10.1.0.1'],
    conditions: { ready: false, serving: false },
  })
  expect((await endpointOf(fixture, 'web-n1')).conditions).toEqual({ ready: true })
  expect(server.requests.writes('endpointslices.discovery.k8s.io')).toBe(1)
})

it('leaves the EndpointSlices of other managers unchanged, even if they refer to the Pod', async () => {
  const { fixture, hosts, pass, server } = await begin()
  const kind = { apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice' }
  const { addressType, endpoints } = await server.store.get<Json>({
    ...kind,
    namespace: 'default',
    name: 'web-n3',
  })
  const managers = { manual: {}, mesh: { 'endpointslice.kubernetes.io/managed-by': 'mesh.example.com' } }
  for (const [name, manager] of Object.entries(managers)) {
    const metadata = {
      name,
      namespace: 'default',
      labels: { 'kubernetes.io/service-name': 'web', ...manager },
    }
    await server.store.create({ ...kind, metadata, addressType, endpoints } as Json)
  }
  await pass()
  hosts.set(['n3'])
  await until(async () => (await endpointOf(fixture, 'web-n3')).conditions.ready === false, fixture.clock)
  await pass()
  for (const name of Object.keys(managers))
    expect(await endpointOf(fixture, name), name).toEqual(endpoints[0])
})

it('leaves a new Pod with the same name ready', async () => {
  const { fixture, hosts, pass, patches, server } = await begin()
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { namespace: 'default', name: 'web-n3' } }
  await server.store.delete({ apiVersion: 'v1', kind: 'Pod', ...pod.metadata }, { gracePeriodSeconds: 0 })
  await server.store.create({
    ...pod,
    spec: { nodeName: 'n1', containers: [{ name: 'web', image: 'web' }] },
  } as Json)
  await server.store.updateStatus({ ...pod, status: { conditions: [{ type: 'Ready', status: 'True' }] } })
  hosts.set(['n3'])
  await until(() => patches() > 0, fixture.clock)
  await pass()
  expect(await isReady(fixture, 'web-n3')).toBe(true)
})

it('still marks the Pod unready without permission to patch EndpointSlices', async () => {
  const { fixture, hosts, failover, pass, server } = await begin()
  const resource = 'endpointslices.discovery.k8s.io'
  server.faults.refuse(1000, forbidden('patch', resource), { verb: 'patch', resource })
  hosts.set(['n3'])
  await pass()
  expect(await isReady(fixture, 'web-n3')).toBe(false)
  expect(failover.status()).toEqual({ writer: 'pod-failover', pending: 0 })
})

it("does not override the kubelet's Ready condition until the host fails again", async () => {
  const { fixture, hosts, pass } = await begin()
  hosts.set(['n3'])
  await pass()
  await markReady(fixture, 'web-n3')
  hosts.set(['n3'], ['n2'])
  await pass()
  expect(await isReady(fixture, 'web-n3')).toBe(true)
  hosts.set([])
  await pass()
  hosts.set(['n3'])
  await pass()
  expect(await isReady(fixture, 'web-n3')).toBe(false)
})

it("restores the Ready condition once the node's speaker responds again", async () => {
  const { fixture, hosts, pass } = await begin()
  hosts.set(['n3'])
  await pass()
  expect(await isReady(fixture, 'web-n3')).toBe(false)
  // The host responds but its speaker does not. It may have rebooted and lost the Pods.
  hosts.set([])
  await pass()
  expect(await isReady(fixture, 'web-n3')).toBe(false)
  hosts.speak('n3')
  await pass(100)
  expect(await conditionOf(fixture, 'web-n3')).toEqual({
    type: 'Ready',
    status: 'True',
    lastTransitionTime: expect.any(String),
  })
})

it('does not restore Ready if the containers have become unready meanwhile', async () => {
  const { fixture, hosts, pass } = await begin()
  hosts.set(['n3'])
  await pass()
  const conditions = [{ type: 'ContainersReady', status: 'False' }]
  const at = { namespace: 'default', name: 'web-n3', subresource: 'status' }
  await fixture.client.patch(resourceTypes.pods, at, { status: { conditions } }, { type: 'strategic' })
  hosts.set([])
  hosts.speak('n3')
  await pass()
  expect(await isReady(fixture, 'web-n3')).toBe(false)
})

it('waits 10 s before marking a numbered (StatefulSet) Pod unready, because operators may act on it', async () => {
  const { fixture, hosts, pass, server } = await begin({ nodes: ['1', '2', '3'] })
  for (const ms of [1000, 2000, 5000]) {
    hosts.set(['3'])
    await pass(ms)
    hosts.set([])
    hosts.speak('3')
    await pass()
  }
  expect(server.requests.writes('pods/status')).toBe(0)
  hosts.set(['3'])
  await pass(9900)
  expect(await isReady(fixture, 'web-3')).toBe(true)
  await pass(200)
  expect(await isReady(fixture, 'web-3')).toBe(false)
})

it('keeps Pods ready while the Service has no other reachable endpoint', async () => {
  const { fixture, hosts, pass, server } = await begin({ nodes: ['n2', 'n3'] })
  hosts.set(['n3'], ['n2'])
  await pass()
  expect(await isReady(fixture, 'web-n3')).toBe(true)
  hosts.set(['n2', 'n3'])
  await pass()
  expect([await isReady(fixture, 'web-n2'), await isReady(fixture, 'web-n3')]).toEqual([true, true])
  await serve(server, 'web', ['n4'])
  await pass()
  expect([await isReady(fixture, 'web-n2'), await isReady(fixture, 'web-n3')]).toEqual([false, false])
})

it.each([
  ['of another class', { loadBalancerClass: 'example.io/lb' }],
  ['of another type', { type: 'ClusterIP' }],
])('handles the Pods of a Service %s only with the scope "all"', async (_, spec) => {
  const few = await begin({ spec })
  few.hosts.set(['n3'])
  await few.pass()
  expect(few.patches()).toBe(0)
  const all = await begin({ spec, scope: 'all' })
  all.hosts.set(['n3'])
  await all.pass()
  expect(await isReady(all.fixture, 'web-n3')).toBe(false)
})

it('does not wait for an API server on the dead host', async () => {
  const { fixture, hosts, clock, server, failover } = await begin()
  const proxy = await TcpProxy.to(server.url)
  open.push(proxy)
  const kubeconfig = { getCurrentCluster: () => ({ server: proxy.url }), applyToHTTPSOptions: async () => {} }
  const { client } = await connect({ kubeconfig, clock })
  open.push(client)
  const { random, log, namespace } = fixture
  const common = { client, clock, random, log }
  const source = new KubernetesSource({ ...common, namespace, kinds: ['services'] })
  open.push(source)
  await source.start()
  await failover[Symbol.asyncDispose]()
  const second = new PodFailover({ ...common, source, hosts })
  open.push(second)
  second.start()
  await until(() => second.synced, clock)
  proxy.stall(2)
  const from = clock.now()
  hosts.set(['n3'])
  await until(async () => !(await isReady(fixture, 'web-n3')), clock, 5)
  expect(clock.now() - from).toBeLessThan(3000)
  // The watches also move to a working connection.
  await serve(server, 'web', ['n4'])
  await fixture.service('late')
  await until(() => source.current().services.some(({ metadata: { name } }) => name === 'late'), clock, 5)
  expect(clock.now() - from).toBeLessThan(6000)
})

it('marks the Pods of 100 Services unready', async () => {
  const { fixture, hosts, source, patches, server, failover, clock } = await begin()
  for (let i = 0; i < 100; i++) {
    const service = `s${i}`
    await fixture.service(service)
    await serve(server, service, ['n1', 'n3'])
  }
  await until(() => source.current().services.length > 100, clock)
  hosts.set(['n3'])
  const notReady = async (): Promise<readonly string[]> => {
    const pods = await server.store.list<Json>({ apiVersion: 'v1', kind: 'Pod', namespace: 'default' })
    const isFalse = (one: Json): boolean => one.type === 'Ready' && one.status === 'False'
    return pods
      .filter((pod: Json) => pod.status.conditions.some(isFalse))
      .map((pod: Json) => pod.spec.nodeName)
  }
  await until(() => patches() > 100 && failover.status().pending === 0, clock)
  expect(await notReady()).toEqual(Array(101).fill('n3'))
})
