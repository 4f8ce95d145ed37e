import { setImmediate as turn } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { type CarillonError, ConfigParser, type Snapshot } from '@carillon/core'
import { KubernetesSource, type KubernetesSourceOptions } from '@carillon/kubernetes'
import { Refusal } from '@carillon/test-apiserver'
import { afterEach, describe, expect, it } from 'vitest'
import { definitions, KubeFixture } from '../../support/api-server/kube-fixture.ts'
import { until } from '../../support/api-server/until.ts'

const open: AsyncDisposable[] = []
afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one[Symbol.asyncDispose]()
})

async function begin(without: readonly string[] = [], options: Partial<KubernetesSourceOptions> = {}) {
  const fixture = await KubeFixture.begin({}, without)
  open.push(fixture)
  const { client, namespace, clock, random, log, metrics, server } = fixture
  const source = new KubernetesSource({ client, namespace, clock, random, log, metrics, ...options })
  open.push(source)
  const snapshots: Snapshot[] = []
  const failures: CarillonError[] = []
  source.events.on('snapshot:changed', snapshot => snapshots.push(snapshot))
  source.events.on('source:failed', error => failures.push(error))
  return { fixture, server, clock, source, snapshots, failures, metrics }
}

/** Starts a source and waits until it watches every kind. */
async function following(kinds = 11) {
  const parts = await begin()
  const { fixture, server, source } = parts
  await fixture.pool('first')
  await fixture.service('a')
  await fixture.service('b')
  const snapshot = await source.start()
  await until(() => server.watches === kinds)
  return { ...parts, snapshot }
}

const names = (snapshot: Snapshot): readonly string[] =>
  snapshot.services.map(({ metadata }) => metadata.name).filter(name => name !== 'kubernetes')

/** Waits until the current snapshot satisfies `wanted`, and returns it. */
async function settled(
  source: KubernetesSource,
  clock: KubeFixture['clock'],
  wanted: (snapshot: Snapshot) => boolean,
) {
  await until(() => wanted(source.current()), clock)
  return source.current()
}

describe('KubernetesSource', () => {
  it('tracks Services, pools and nodes, and reuses unchanged objects', async () => {
    const { fixture, server, source, clock, snapshot } = await following()
    expect(names(snapshot)).toEqual(['a', 'b'])
    expect(snapshot.pools).toMatchObject([{ metadata: { name: 'first' }, spec: { autoAssign: true } }])
    expect(snapshot.namespaces.length).toBeGreaterThan(3)
    expect(snapshot.problems).toEqual([])
    await fixture.service('c')
    await server.store.delete({ apiVersion: 'v1', kind: 'Service', namespace: 'default', name: 'a' })
    await server.store.create({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'n1' } })
    const next = await settled(source, clock, one => one.nodes.length === 1 && names(one).join() === 'b,c')
    expect(next.pools).toBe(snapshot.pools)
    expect(next.services.find(({ metadata }) => metadata.name === 'b')).toBe(
      snapshot.services.find(({ metadata }) => metadata.name === 'b'),
    )
  })

  it("starts from the API server's watch cache, and refreshes with a paginated consistent list", async () => {
    const { fixture, source, server } = await begin([], { kinds: ['services'], pageSize: 10 })
    for (let i = 0; i < 30; i++) await fixture.service(`s${i}`)
    server.faults.holdCache()
    for (let i = 30; i < 35; i++) await fixture.service(`s${i}`)
    const first = source.start()
    expect(names(await first)).toHaveLength(30)
    expect(server.requests.count('list', 'services')).toBe(1)
    expect(names(await source.refresh())).toHaveLength(35)
    expect(server.requests.count('list', 'services')).toBe(5)
  })

  it('falls back to a consistent list if the watch cache is older than its own state', async () => {
    const { fixture, server, source, clock } = await following()
    server.faults.holdCache()
    await fixture.service('c')
    await settled(source, clock, one => names(one).length === 3)
    server.faults.gone()
    await fixture.service('d')
    await settled(source, clock, one => names(one).length === 4)
    expect(names(source.current())).toEqual(['a', 'b', 'c', 'd'])
    // The initial list, the list that the cache could not serve, and the consistent list.
    expect(server.requests.count('list', 'services')).toBe(3)
  })

  it('relists once after a watch is dropped or ended early, without an error', async () => {
    const { fixture, server, source, clock, failures } = await following()
    server.faults.dropWatches()
    await until(() => server.watches === 0)
    await fixture.service('c')
    await settled(source, clock, one => names(one).length === 3)
    await until(() => server.watches === 11, clock)
    await clock.advanceAsync(5000)
    server.faults.endWatches()
    await fixture.service('d')
    await settled(source, clock, one => names(one).length === 4)
    expect(failures).toEqual([])
    expect(server.requests.count('list', 'services')).toBe(3)
  })

  it('relists after 410 Gone without reporting unchanged objects as changed', async () => {
    const { server, source, clock, snapshot, snapshots, failures } = await following()
    server.faults.gone()
    await until(() => server.requests.count('list', 'services') === 2, clock)
    await until(() => server.watches === 11, clock)
    await clock.advanceAsync(1000)
    expect(source.current()).toBe(snapshot)
    expect([snapshots, failures]).toEqual([[], []])
  })

  it('honours Retry-After and recovers from intermittent server errors', async () => {
    const { fixture, server, source, clock, failures } = await begin()
    await fixture.service('a')
    server.faults.tooManyRequests(3, 7)
    server.faults.internalErrors(5)
    const started = source.start()
    await until(() => source.status().kinds.filter(({ failing }) => failing).length === 8)
    expect(failures.map(({ code }) => code)).toEqual(['API_FAILED'])
    await clock.advanceAsync(6999)
    expect(source.status().synced).toBe(false)
    await until(() => source.status().synced, clock, 100)
    expect(names(await started)).toEqual(['a'])
    expect(source.status().failingSince).toBeUndefined()
  })

  it('keeps its snapshot through an hour-long outage and recovers without a spurious change', async () => {
    const { fixture, server, source, clock, snapshot, snapshots, failures, metrics } = await following()
    await server.faults.down()
    const allWait = (): boolean => source.status().kinds.every(({ phase }) => phase === 'waiting')
    for (let minutes = 0; minutes < 60; minutes += 3) {
      await until(allWait)
      clock.advance(180_000)
    }
    await until(allWait)
    expect(source.current()).toBe(snapshot)
    expect(failures).toHaveLength(1)
    expect(failures[0]?.code).toBe('API_UNREACHABLE')
    expect(source.status().kinds[0]?.failing?.forMs).toBeGreaterThanOrEqual(3_590_000)
    expect(metrics.value('carillon_k8s_source_stale_bool')).toBe(1)
    // etcd compacts its history every five minutes.
    server.faults.compact()
    await server.faults.up()
    await until(() => source.status().failingSince === undefined, clock, 100)
    await until(() => server.watches === 11, clock)
    expect(source.current()).toBe(snapshot)
    expect(snapshots).toEqual([])
    expect(metrics.value('carillon_k8s_source_stale_bool')).toBe(0)
    await fixture.service('c')
    await settled(source, clock, one => names(one).length === 3)
    expect(failures).toHaveLength(1)
  })

  it('reports missing CRDs, waits for the pool CRD, and continues without the BGP CRDs', async () => {
    const { fixture, server, source, clock, failures } = await begin([
      'bgppeers',
      'bfdprofiles',
      'ipaddresspools',
    ])
    await fixture.service('a')
    const started = source.start()
    await until(() => failures.length === 3)
    expect(failures.map(({ message }) => message).toSorted()).toEqual(
      ['bfdprofiles', 'bgppeers', 'ipaddresspools'].map(
        plural =>
          `cannot list ${plural}.metallb.io in metallb-system: the API server does not know this resource; install its CustomResourceDefinition`,
      ),
    )
    await clock.advanceAsync(60_000)
    expect(source.status()).toMatchObject({ synced: false })
    for (const definition of definitions())
      if (definition.metadata?.name === 'ipaddresspools.metallb.io') await server.store.create(definition)
    await until(() => source.status().synced, clock, 100)
    const snapshot = await started
    expect(names(snapshot)).toEqual(['a'])
    await clock.advanceAsync(5)
    expect(source.current().problems.map(({ severity, kind }) => `${severity} ${kind}`)).toEqual([
      'warning BGPPeer',
      'warning BFDProfile',
    ])
  })

  it('refresh() returns changes that the watch has not delivered yet', async () => {
    const { fixture, source, server, clock } = await following()
    // With the clock stopped, no events arrive and no watch is opened again.
    server.faults.dropWatches()
    await until(() => source.status().kinds.every(({ failing }) => failing !== undefined))
    await fixture.service('c')
    const fresh = source.refresh(['services'])
    expect(names(source.current())).toEqual(['a', 'b'])
    await until(() => server.requests.count('list', 'services') === 2, clock, 100)
    expect(names(await fresh)).toEqual(['a', 'b', 'c'])
  })

  it('polls a resource that it may not watch, and reports the missing permission', async () => {
    const { fixture, server, source, clock, failures, metrics } = await begin()
    const forbidden = new Refusal({
      kind: 'Status',
      apiVersion: 'v1',
      metadata: {},
      status: 'Failure',
      reason: 'Forbidden',
      message: 'services is forbidden: User "somebody" cannot watch resource "services"',
      code: 403,
    })
    server.faults.refuse(3, forbidden, { verb: 'watch', resource: 'services' })
    await fixture.pool('first')
    await fixture.service('a')
    await source.start()
    await until(() => failures.length > 0)
    await fixture.service('b')
    await settled(source, clock, one => names(one).join() === 'a,b')
    await fixture.service('c')
    await settled(source, clock, one => names(one).join() === 'a,b,c')
    expect(failures.map(({ message }) => message)).toEqual([
      expect.stringContaining('may not watch services in all namespaces: grant the account the verb "watch"'),
    ])
    expect(metrics.value('carillon_k8s_source_stale_bool')).toBe(1)
    // Once the permission is granted, the source returns to watching.
    await until(() => source.status().failingSince === undefined, clock, 100)
    expect(server.watches).toBe(11)
    expect(server.requests.count('list', 'services')).toBe(4)
  })
})

it('the old version of a changed Service is garbage-collected, so memory does not double', async () => {
  const { fixture, source, clock } = await begin()
  await fixture.pool('first')
  await fixture.service('a')
  const parser = new ConfigParser()
  const serviceA = () => source.current().services.find(({ metadata }) => metadata.name === 'a')
  const start = async (): Promise<WeakRef<object>> => {
    parser.parse(await source.start())
    return new WeakRef(serviceA() ?? {})
  }
  const before = await start()
  const at = { apiVersion: 'v1', kind: 'Service', namespace: 'default', name: 'a' }
  await fixture.server.store.patch(at, { metadata: { labels: { changed: 'yes' } } })
  await until(() => serviceA()?.metadata.labels.changed === 'yes', clock)
  parser.parse(source.current())
  setFlagsFromString('--expose-gc')
  const collect: () => void = runInNewContext('gc')
  await turn()
  collect()
  expect(before.deref()).toBeUndefined()
})
