import { Controller, connect, type KindName, KubernetesSource, LeaderElection } from '@carillon/kubernetes'
import { ServiceLB, serviceLBKinds } from '@carillon/kubernetes/servicelb'
import { SnapshotTranslator } from '@carillon/openelb'
import { afterEach, expect, it } from 'vitest'
import type { Json } from '../../support/api-server/json.ts'
import { KubeFixture } from '../../support/api-server/kube-fixture.ts'
import { TcpProxy } from '../../support/api-server/tcp-proxy.ts'
import { until } from '../../support/api-server/until.ts'

const open: AsyncDisposable[] = []
afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one[Symbol.asyncDispose]()
})

/** Creates a source and an election whose connections go through their own proxy, so that they can be cut. */
async function connected(fixture: KubeFixture, kinds: readonly KindName[], identity: string) {
  const { namespace, clock, random } = fixture
  const proxy = await TcpProxy.to(fixture.server.url)
  const { client } = await connect({
    kubeconfig: { getCurrentCluster: () => ({ server: proxy.url }), applyToHTTPSOptions: async () => {} },
  })
  const common = { client, namespace, clock, random }
  const source = new KubernetesSource({ ...common, kinds })
  const election = new LeaderElection({ ...common, name: 'one-of-several', identity })
  open.push(proxy, client, source, election)
  return { proxy, options: { ...common, source, election } }
}

async function controller(fixture: KubeFixture, identity: string) {
  const { proxy, options } = await connected(fixture, ['services', 'namespaces', 'pools', 'nodes'], identity)
  const one = new Controller(options)
  open.push(one)
  await one.start()
  return { one, proxy }
}

it('a re-elected controller overwrites the ConfigurationState of the previous leader', async () => {
  const fixture = await KubeFixture.begin()
  open.push(fixture)
  const { clock, namespace, server } = fixture
  const setRange = (range: string): Promise<unknown> =>
    fixture.client.patch(
      {
        group: 'metallb.io',
        version: 'v1beta1',
        plural: 'ipaddresspools',
        kind: 'IPAddressPool',
        namespaced: true,
      },
      { namespace, name: 'first' },
      { spec: { addresses: [range] } },
    )
  const result = async (): Promise<string | undefined> => {
    const states = await server.store.list<Json>({
      apiVersion: 'metallb.io/v1beta1',
      kind: 'ConfigurationState',
      namespace,
    })
    return states.find(({ metadata }: Json) => metadata.name === 'controller')?.status?.result
  }
  await fixture.pool('first', '192.0.2.0/24')
  const a = await controller(fixture, 'a')
  await until(async () => (await result()) === 'Valid', clock, 20)
  const b = await controller(fixture, 'b')
  a.proxy.cut()
  await until(() => b.one.status().allocating, clock, 20)
  a.proxy.restore()
  await setRange('192.0.2.0/99')
  await until(async () => (await result()) === 'Invalid', clock, 20)
  // Give controller a time to observe the new state.
  const seen = clock.now() + 10_000
  await until(() => clock.now() >= seen, clock, 20)
  expect(a.one.status().writers.filter(({ pending }) => pending > 0)).toEqual([])
  await b.one[Symbol.asyncDispose]()
  await setRange('192.0.2.0/24')
  await until(() => a.one.status().allocating, clock, 20)
  await until(async () => (await result()) === 'Valid', clock, 20)
  await until(() => a.one.status().writers.every(({ pending }) => pending === 0), clock, 20)
})

it('a controller in OpenELB mode assigns IPs even if the OpenELB CRDs are missing', async () => {
  const fixture = await KubeFixture.begin()
  open.push(fixture)
  const { clock, server, namespace } = fixture
  const { options } = await connected(fixture, [], 'a')
  const translation = new SnapshotTranslator({ namespace, process: 'controller' })
  const kinds = ['services', 'namespaces', 'pools', 'nodes'] as const
  const source = new KubernetesSource({ ...options, kinds, translation })
  const one = new Controller({ ...options, source, alsoPublishedIn: translation })
  open.push(source, one)
  await fixture.pool('first', '192.0.2.0/24')
  await fixture.service('web')
  await one.start()
  const service = { apiVersion: 'v1', kind: 'Service', namespace: 'default', name: 'web' }
  await until(async () => (await server.store.get<Json>(service))?.status?.loadBalancer?.ingress, clock, 20)
})

it('a ServiceLB that loses leadership clears its possibly stale Service list', async () => {
  const fixture = await KubeFixture.begin()
  open.push(fixture)
  const { clock, server } = fixture
  const status = {
    addresses: [{ type: 'InternalIP', address: '10.0.0.1' }],
    conditions: [{ type: 'Ready', status: 'True' }],
  }
  await server.store.create({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'n1' }, status })
  await fixture.service('web')
  const { proxy, options } = await connected(fixture, serviceLBKinds, 'a')
  const one = new ServiceLB(options)
  open.push(one)
  await one.start()
  await until(() => one.status().services.length > 0, clock, 20)
  proxy.cut()
  await until(() => !one.status().leader.leading, clock, 20)
  expect(one.status().services).toEqual([])
})
