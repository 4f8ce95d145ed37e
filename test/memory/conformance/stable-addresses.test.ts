import { type Client, Controller, connect, KubernetesSource, LeaderElection } from '@carillon/kubernetes'
import { afterEach, expect, it } from 'vitest'
import type { Json } from '../../support/api-server/json.ts'
import { KubeFixture } from '../../support/api-server/kube-fixture.ts'
import { TcpProxy } from '../../support/api-server/tcp-proxy.ts'
import { until } from '../../support/api-server/until.ts'

const open: AsyncDisposable[] = []
afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one[Symbol.asyncDispose]()
})

async function begin(): Promise<KubeFixture> {
  const fixture = await KubeFixture.begin()
  open.push(fixture)
  return fixture
}

/** Starts a controller, which becomes the leader if there is none. */
async function start(fixture: KubeFixture, identity: string, client = fixture.client) {
  const { namespace, clock, log, metrics, random } = fixture
  const common = { client, namespace, clock, random, log, metrics }
  const source = new KubernetesSource({ ...common, kinds: ['services', 'namespaces', 'pools', 'nodes'] })
  const election = new LeaderElection({ ...common, name: 'carillon-controller', identity })
  const controller = new Controller({ ...common, source, election })
  open.push(source, election, controller)
  await controller.start()
  return { controller, source }
}

async function lead(fixture: KubeFixture, ...rest: [identity: string, client?: Client]) {
  const started = await start(fixture, ...rest)
  await until(() => started.controller.status().allocating, fixture.clock, 50)
  return started
}

const serviceKind = { apiVersion: 'v1', kind: 'Service', namespace: 'default' }
const poolKind = (fixture: KubeFixture) => ({
  apiVersion: 'metallb.io/v1beta1',
  kind: 'IPAddressPool',
  namespace: fixture.namespace,
})

/** Waits until every Service has an IP (or, if `served` is false, none has), and returns the IPs by Service name. */
async function addresses(fixture: KubeFixture, served = true): Promise<Readonly<Record<string, string>>> {
  let found: readonly (readonly [string, string])[] = []
  await until(async () => {
    const services = await fixture.server.store.list<Json>(serviceKind)
    found = services
      .filter(({ spec }) => spec.type === 'LoadBalancer')
      .map(({ metadata, status }) => [metadata.name, status?.loadBalancer?.ingress?.[0]?.ip ?? ''])
    return found.every(([, address]) => (address !== '') === served)
  }, fixture.clock)
  return Object.fromEntries(found)
}

it('a released IP is reused only after five minutes, even across a change of leader', async () => {
  const fixture = await begin()
  await fixture.pool('first', '192.0.2.0-192.0.2.9')
  const { controller } = await lead(fixture, 'one')
  for (const name of ['a', 'b']) {
    await fixture.service(name)
    await addresses(fixture)
  }
  await fixture.server.store.delete({ ...serviceKind, name: 'a' })
  await fixture.service('c')
  expect(await addresses(fixture)).toEqual({ b: '192.0.2.1', c: '192.0.2.2' })

  await controller[Symbol.asyncDispose]()
  await lead(fixture, 'two')
  await fixture.service('d')
  expect(await addresses(fixture)).toMatchObject({ d: '192.0.2.3' })

  fixture.clock.advance(300_000)
  await fixture.service('e')
  expect(await addresses(fixture)).toMatchObject({ b: '192.0.2.1', c: '192.0.2.2', e: '192.0.2.0' })
})

it('a standby remembers the IPs that were released while there was no leader', async () => {
  const fixture = await begin()
  await fixture.pool('first', '192.0.2.0-192.0.2.9')
  const proxy = await TcpProxy.to(fixture.server.url)
  const kubeconfig = { getCurrentCluster: () => ({ server: proxy.url }), applyToHTTPSOptions: async () => {} }
  const { client } = await connect({ kubeconfig })
  open.push(proxy, client)
  await lead(fixture, 'one', client)
  for (const name of ['a', 'b']) {
    await fixture.service(name)
    await addresses(fixture)
  }
  const { controller, source } = await start(fixture, 'two')
  proxy.cut()
  await fixture.server.store.delete({ ...serviceKind, name: 'a' })
  await until(() => !source.current().services.some(({ metadata }) => metadata.name === 'a'), fixture.clock)
  await until(() => controller.status().allocating, fixture.clock, 50)
  await fixture.service('c')
  expect(await addresses(fixture)).toEqual({ b: '192.0.2.1', c: '192.0.2.2' })
  proxy.restore()
})

it('Services regain their IPs when a pool is replaced, even under a new leader', async () => {
  const fixture = await begin()
  await fixture.pool('first', '192.0.2.0-192.0.2.9')
  const { controller } = await lead(fixture, 'one')
  // Not in the order of their names.
  for (const name of ['c', 'b', 'a']) {
    await fixture.service(name)
    await addresses(fixture)
  }
  const before = await addresses(fixture)
  expect(before).toEqual({ a: '192.0.2.2', b: '192.0.2.1', c: '192.0.2.0' })
  await fixture.server.store.delete({ ...poolKind(fixture), name: 'first' })
  await addresses(fixture, false)

  await controller[Symbol.asyncDispose]()
  await lead(fixture, 'two')
  await fixture.pool('renamed', '192.0.2.0-192.0.2.9')
  expect(await addresses(fixture)).toEqual(before)
  const service = await fixture.server.store.get<Json>({ ...serviceKind, name: 'a' })
  expect(service.metadata.annotations).toEqual({ 'metallb.io/ip-allocated-from-pool': 'renamed' })
})

it('Services keep their IPs when their pool is quickly recreated, although another pool has room', async () => {
  const fixture = await begin()
  await fixture.pool('a', '192.0.2.0-192.0.2.9')
  await fixture.pool('b', '198.51.100.0/24')
  const { source } = await lead(fixture, 'one')
  for (const name of ['y', 'x']) {
    await fixture.service(name)
    await addresses(fixture)
  }
  const before = await addresses(fixture)
  const writes = fixture.server.requests.writes('services/status')
  await fixture.server.store.delete({ ...poolKind(fixture), name: 'a' })
  await until(() => source.current().pools.length === 1, fixture.clock)
  await fixture.pool('a', '192.0.2.0-192.0.2.9')
  await fixture.service('z')
  expect(await addresses(fixture)).toEqual({ ...before, z: '192.0.2.2' })
  expect(fixture.server.requests.writes('services/status')).toBe(writes + 1)

  await fixture.server.store.delete({ ...poolKind(fixture), name: 'a' })
  await until(async () => (await addresses(fixture)).x?.startsWith('198.51.100.'), fixture.clock, 50)
})

it('Services regain their IPs when pools are recreated one by one', async () => {
  const fixture = await begin()
  await fixture.pool('a', '192.0.2.0/32')
  await fixture.pool('b', '198.51.100.0/24')
  const { source } = await lead(fixture, 'one')
  for (const name of ['y', 'x']) {
    await fixture.service(name)
    await addresses(fixture)
  }
  const before = await addresses(fixture)
  expect(before).toEqual({ x: '198.51.100.0', y: '192.0.2.0' })
  for (const name of ['a', 'b']) await fixture.server.store.delete({ ...poolKind(fixture), name })
  await addresses(fixture, false)
  await fixture.pool('b', '198.51.100.0/24')
  await until(() => source.current().pools.length === 1, fixture.clock)
  await fixture.pool('a', '192.0.2.0/32')
  expect(await addresses(fixture)).toEqual(before)
})
