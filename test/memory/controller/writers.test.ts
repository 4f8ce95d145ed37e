import { Allocator, ConfigParser, type Service } from '@carillon/core'
import {
  BgpSessionStateWriter,
  ConfigurationStateWriter,
  EventRecorder,
  KubernetesSource,
  PoolStatusWriter,
  resourceTypes,
  ServiceBgpStatusWriter,
  ServiceL2StatusWriter,
  ServiceStatusWriter,
  type StatusObjectsOptions,
} from '@carillon/kubernetes'
import { afterEach, describe, expect, it } from 'vitest'
import { forbidden } from '../../support/api-server/forbidden.ts'
import type { Json } from '../../support/api-server/json.ts'
import { KubeFixture } from '../../support/api-server/kube-fixture.ts'
import { until } from '../../support/api-server/until.ts'

const open: AsyncDisposable[] = []
afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one[Symbol.asyncDispose]()
})

function keep<T extends AsyncDisposable>(one: T): T {
  open.push(one)
  return one
}

const begin = async (without: readonly string[] = []): Promise<KubeFixture> =>
  keep(await KubeFixture.begin({}, without))

/** A minimal controller that computes allocations from snapshots and writes them back. */
async function controller(fixture: KubeFixture) {
  const { client, namespace, clock, random, log, metrics } = fixture
  const source = keep(
    new KubernetesSource({
      client,
      namespace,
      clock,
      random,
      log,
      metrics,
      kinds: ['services', 'pools', 'namespaces'],
    }),
  )
  const writer = keep(
    new ServiceStatusWriter({
      client,
      clock,
      random,
      log,
      metrics,
      versionOf: service => source.versionOf('services', service),
    }),
  )
  const pools = keep(new PoolStatusWriter({ client, namespace, clock, random, log, metrics }))
  const parser = new ConfigParser()
  const allocator = new Allocator()
  const reconcile = (): void => {
    const snapshot = source.current()
    const { config } = parser.parse(snapshot)
    if (!config) return
    const allocation = allocator.update({ ...snapshot, config })
    writer.reconcile(snapshot.services, allocation.services, allocation.changed)
    pools.reconcile(snapshot.pools, allocation.pools)
  }
  source.events.on('snapshot:changed', reconcile)
  await source.start()
  reconcile()
  return { source, writer, pools, reconcile }
}

const get = async (fixture: KubeFixture, name: string): Promise<Json> =>
  fixture.server.store.get({ apiVersion: 'v1', kind: 'Service', namespace: 'default', name })

const addressOf = async (fixture: KubeFixture, name: string): Promise<string | undefined> =>
  (await get(fixture, name))?.status?.loadBalancer?.ingress?.[0]?.ip

const writes = ({ server }: KubeFixture, resource: string): number => server.requests.writes(resource)

describe('ServiceStatusWriter', () => {
  it('writes the IP and pool of each Service exactly once', async () => {
    const fixture = await begin()
    await fixture.pool('first')
    for (let i = 0; i < 50; i++) await fixture.service(`s${i}`)
    const { source, writer, reconcile } = await controller(fixture)
    await until(async () => (await addressOf(fixture, 's49')) !== undefined, fixture.clock)
    await writer.idle()
    const { status, metadata } = await get(fixture, 's7')
    expect(status.loadBalancer.ingress).toEqual([
      { ip: expect.stringMatching(/^192\.0\.2\./), ipMode: 'VIP' },
    ])
    expect(metadata.annotations).toEqual({ 'metallb.io/ip-allocated-from-pool': 'first' })
    // No further writes once the source has caught up, after a relist, or on repeated reconciles.
    await until(() => source.current().services.filter(ready).length === 50, fixture.clock)
    fixture.server.faults.gone()
    await until(() => fixture.server.requests.count('list', 'services') === 2, fixture.clock)
    for (let i = 0; i < 20; i++) {
      reconcile()
      await fixture.clock.advanceAsync(1000)
    }
    expect(writes(fixture, 'services/status')).toBe(50)
    expect(writer.status()).toEqual({ writer: 'service-status', pending: 0 })
  })

  it('clears the status when the Service is no longer a LoadBalancer', async () => {
    const fixture = await begin()
    await fixture.pool('first')
    await fixture.service('a')
    await controller(fixture)
    await until(() => addressOf(fixture, 'a'), fixture.clock)
    await fixture.client.patch(
      resourceTypes.services,
      { namespace: 'default', name: 'a' },
      { spec: { loadBalancerClass: null, type: 'ClusterIP' } },
    )
    await until(async () => (await addressOf(fixture, 'a')) === undefined, fixture.clock)
    await until(async () => (await get(fixture, 'a')).metadata.annotations === undefined, fixture.clock)
  })

  it('repairs a status that another writer changed, with back-off', async () => {
    const fixture = await begin()
    await fixture.pool('first')
    await fixture.service('a')
    await controller(fixture)
    await until(() => addressOf(fixture, 'a'), fixture.clock)
    const before = await addressOf(fixture, 'a')
    const service = { apiVersion: 'v1', kind: 'Service', metadata: { namespace: 'default', name: 'a' } }
    for (let i = 0; i < 3; i++) {
      const present = await get(fixture, 'a')
      const status = { loadBalancer: { ingress: [{ ip: '198.51.100.1' }] } }
      await fixture.server.store.updateStatus({ ...service, ...present, status })
      await until(async () => (await addressOf(fixture, 'a')) === before, fixture.clock)
    }
    expect(writes(fixture, 'services/status')).toBe(4)
    expect(fixture.clock.now()).toBeGreaterThanOrEqual(500)
  })

  it('does not overwrite a concurrent change to the Service', async () => {
    const fixture = await begin()
    await fixture.pool('first')
    await fixture.service('a')
    const { source } = await controller(fixture)
    // The Service changes while the first write is in flight.
    await fixture.client.patch(
      resourceTypes.services,
      { namespace: 'default', name: 'a' },
      { metadata: { annotations: { 'metallb.io/loadBalancerIPs': '192.0.2.77' } } },
    )
    await until(async () => (await addressOf(fixture, 'a')) === '192.0.2.77', fixture.clock)
    expect(fixture.log.lines.filter(({ level }) => level === 'error')).toEqual([])
    expect(source.current().problems).toEqual([])
  })

  it("falls back to update if it may not patch, as with MetalLB's roles", async () => {
    const fixture = await begin()
    await fixture.pool('first')
    const labels = { app: 'web' }
    await fixture.server.store.create({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'a', namespace: 'default', labels, annotations: { note: 'mine' } },
      spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
    })
    await fixture.service('b')
    fixture.server.faults.refuse(1000, forbidden('patch', 'services/status'), {
      verb: 'patch',
      resource: 'services/status',
    })
    const { writer } = await controller(fixture)
    await until(() => addressOf(fixture, 'a'), fixture.clock)
    await until(() => addressOf(fixture, 'b'), fixture.clock)
    await writer.idle()
    const { metadata, spec } = await get(fixture, 'a')
    expect(metadata.labels).toEqual(labels)
    expect(metadata.annotations).toEqual({ note: 'mine', 'metallb.io/ip-allocated-from-pool': 'first' })
    expect(spec.ports).toHaveLength(1)
    expect(fixture.server.requests.count('update', 'services/status')).toBe(2)
    // The writer remembers the fallback.
    await fixture.service('c')
    await until(() => addressOf(fixture, 'c'), fixture.clock)
    expect(fixture.server.requests.count('patch', 'services/status')).toBeLessThanOrEqual(2)
  })

  it('reports a missing permission once, and retries with one request at a time', async () => {
    const fixture = await begin()
    await fixture.pool('first')
    for (let i = 0; i < 30; i++) await fixture.service(`s${i}`)
    for (const verb of ['patch', 'update'] as const)
      fixture.server.faults.refuse(10_000, forbidden(verb, 'services/status'), {
        verb,
        resource: 'services/status',
      })
    const { writer } = await controller(fixture)
    await until(() => writer.status().failing, fixture.clock)
    await until(() => fixture.server.requests.writes('services/status') >= 16 * 2)
    const before = writes(fixture, 'services/status')
    for (let i = 0; i < 10; i++) {
      await fixture.clock.advanceAsync(60_000)
      await until(() => writes(fixture, 'services/status') >= before + 2 * (i + 1))
    }
    // Over ten minutes, there is less than one attempt (a patch and an update) per Service.
    expect(writes(fixture, 'services/status') - before).toBeLessThan(2 * 30)
    const warnings = fixture.log.lines.filter(
      ({ message }) => message === 'writes to the API server are failing; retrying',
    )
    expect(warnings.map(({ fields }) => fields.message)).toEqual([
      expect.stringMatching(
        /^may not patch services\/status default\/s\d+: grant the account the verb "patch" on this resource in RBAC/,
      ),
    ])
    expect(writer.status()).toMatchObject({ pending: 30, failing: { error: { code: 'API_FORBIDDEN' } } })
    fixture.server.faults.clear()
    await until(async () => writer.status().pending === 0, fixture.clock, 1000)
    expect(writer.status().failing).toBeUndefined()
  })

  it('writes each status once across an API server outage', async () => {
    const fixture = await begin()
    await fixture.pool('first')
    const { writer, source } = await controller(fixture)
    await fixture.service('a')
    await until(() => addressOf(fixture, 'a'), fixture.clock)
    await until(() => source.current().services.some(ready), fixture.clock)
    await fixture.server.faults.down()
    for (let i = 0; i < 20; i++) {
      await until(() => source.status().kinds.every(({ phase }) => phase === 'waiting'))
      fixture.clock.advance(60_000)
    }
    await fixture.server.faults.up()
    await fixture.service('b')
    await until(() => addressOf(fixture, 'b'), fixture.clock, 100)
    await writer.idle()
    expect(writes(fixture, 'services/status')).toBe(2)
  })

  it('writes nothing while another process is the leader', async () => {
    const fixture = await begin()
    await fixture.service('a')
    let leading = false
    const { client, clock, random } = fixture
    const source = keep(new KubernetesSource({ client, namespace: 'x', clock, random, kinds: ['services'] }))
    const { services } = await source.start()
    const a = services.find(({ metadata }) => metadata.name === 'a') as Service
    const writer = keep(
      new ServiceStatusWriter({
        client,
        clock,
        random,
        mayWrite: () => leading,
        versionOf: service => source.versionOf('services', service),
      }),
    )
    writer.reconcile(
      [a],
      new Map([
        ['default/a', { state: 'assigned', addresses: ['192.0.2.1'], pool: 'p', publish: 'addresses' }],
      ]),
    )
    await clock.advanceAsync(60_000)
    expect(writes(fixture, 'services/status')).toBe(0)
    leading = true
    writer.resume()
    await writer.idle()
    expect(await addressOf(fixture, 'a')).toBe('192.0.2.1')
  })
})

const ready = ({ status }: Service): boolean => status.loadBalancer.ingress.length > 0

describe('PoolStatusWriter', () => {
  const figures = async (fixture: KubeFixture, name: string): Promise<Json> =>
    (
      await fixture.server.store.get<Json>({
        apiVersion: 'metallb.io/v1beta1',
        kind: 'IPAddressPool',
        namespace: fixture.namespace,
        name,
      })
    ).status

  it('writes the pool counters at a limited rate, and not again while they are unchanged', async () => {
    const fixture = await begin()
    await fixture.pool('first', '192.0.2.0/24')
    await fixture.pool('second', '198.51.100.0/28')
    const { pools, source } = await controller(fixture)
    await until(() => figures(fixture, 'second'), fixture.clock)
    for (let i = 0; i < 40; i++) await fixture.service(`s${i}`)
    await until(async () => (await figures(fixture, 'first'))?.assignedIPv4 === 40, fixture.clock, 20)
    expect(await figures(fixture, 'first')).toEqual({
      assignedIPv4: 40,
      assignedIPv6: 0,
      availableIPv4: 216,
      availableIPv6: 0,
    })
    expect(writes(fixture, 'ipaddresspools/status.metallb.io')).toBeLessThanOrEqual(6)
    await pools.idle()
    const before = writes(fixture, 'ipaddresspools/status.metallb.io')
    // A new leader finds the status up to date.
    pools.resume()
    await pools.idle()
    await until(() => source.current().services.filter(ready).length === 40, fixture.clock)
    await fixture.clock.advanceAsync(60_000)
    expect(writes(fixture, 'ipaddresspools/status.metallb.io')).toBe(before)
  })
})

describe('per-node status objects', () => {
  const node = 'node-a'

  async function options(fixture: KubeFixture, name = node, more: Partial<StatusObjectsOptions> = {}) {
    const { client, namespace, clock, random, log, metrics } = fixture
    const owner = more.owner ?? (await fixture.pod(`speaker-${name}`))
    return { client, namespace, clock, random, log, metrics, node: name, owner, ...more }
  }

  const objects = (fixture: KubeFixture, kind: string): Promise<readonly Json[]> =>
    fixture.server.store.list<Json>({ apiVersion: 'metallb.io/v1beta1', kind, namespace: fixture.namespace })

  it('creates a ServiceL2Status for each announced Service, with labels, owner and interfaces', async () => {
    const fixture = await begin()
    const writer = keep(new ServiceL2StatusWriter(await options(fixture)))
    writer.reconcile(
      new Map([
        ['default/web', { interfaces: 'all' }],
        ['shop/cart', { interfaces: ['eth0', 'eth1'] }],
      ]),
    )
    await writer.idle()
    const found = await objects(fixture, 'ServiceL2Status')
    expect(found.map(({ status }) => status)).toEqual(
      expect.arrayContaining([
        { node, serviceName: 'web', serviceNamespace: 'default' },
        {
          node,
          serviceName: 'cart',
          serviceNamespace: 'shop',
          interfaces: [{ name: 'eth0' }, { name: 'eth1' }],
        },
      ]),
    )
    const web = found.find(({ status }) => status.serviceName === 'web')
    expect(web.metadata).toMatchObject({
      name: expect.stringMatching(/^l2-/),
      labels: {
        'metallb.io/node': node,
        'metallb.io/service-name': 'web',
        'metallb.io/service-namespace': 'default',
      },
      ownerReferences: [{ kind: 'Pod', name: 'speaker-node-a' }],
    })
    // Two writes per object: create, then status.
    expect(fixture.server.requests.writes()).toBe(4)
  })

  it('updates a ServiceL2Status only on change, and deletes it on withdrawal', async () => {
    const fixture = await begin()
    const writer = keep(new ServiceL2StatusWriter(await options(fixture)))
    writer.reconcile(new Map([['default/web', { interfaces: ['eth0'] }]]))
    await writer.idle()
    writer.reconcile(new Map([['default/web', { interfaces: ['eth0'] }]]))
    await writer.idle()
    expect(fixture.server.requests.writes()).toBe(2)
    writer.reconcile(new Map([['default/web', { interfaces: 'all' }]]))
    await writer.idle()
    expect((await objects(fixture, 'ServiceL2Status'))[0].status.interfaces).toBeUndefined()
    writer.reconcile(new Map())
    await writer.idle()
    expect(await objects(fixture, 'ServiceL2Status')).toEqual([])
    expect(fixture.server.requests.writes()).toBe(4)
  })

  it('adopts its ServiceL2Status objects after a restart and updates their owner Pod', async () => {
    const fixture = await begin()
    const before = new ServiceL2StatusWriter(await options(fixture))
    before.reconcile(
      new Map([
        ['default/web', { interfaces: 'all' }],
        ['default/gone', { interfaces: 'all' }],
      ]),
    )
    await before.idle()
    await before[Symbol.asyncDispose]()
    const [uid] = (await objects(fixture, 'ServiceL2Status'))
      .filter(({ status }) => status.serviceName === 'web')
      .map(({ metadata }) => metadata.uid)
    fixture.server.requests.reset()
    const next = await fixture.pod('speaker-2')
    const after = keep(new ServiceL2StatusWriter(await options(fixture, node, { owner: next })))
    after.reconcile(new Map([['default/web', { interfaces: 'all' }]]))
    await after.idle()
    expect(await objects(fixture, 'ServiceL2Status')).toMatchObject([
      { metadata: { uid, ownerReferences: [next] } },
    ])
    expect(fixture.server.requests.writes()).toBe(2)
  })

  it("deletes a failed node's ServiceL2Status only for the Service that it took over", async () => {
    const fixture = await begin()
    const dead = keep(new ServiceL2StatusWriter(await options(fixture, 'node-b')))
    dead.reconcile(
      new Map([
        ['default/web', { interfaces: 'all' }],
        ['default/other', { interfaces: 'all' }],
      ]),
    )
    await dead.idle()
    const writer = keep(new ServiceL2StatusWriter(await options(fixture)))
    writer.reconcile(new Map([['default/web', { interfaces: 'all', after: ['node-b'] }]]))
    await writer.idle()
    const left = (await objects(fixture, 'ServiceL2Status')).map(
      ({ status }) => `${status.node} ${status.serviceName}`,
    )
    expect(left.toSorted()).toEqual(['node-a web', 'node-b other'])
  })

  it('recreates a deleted ServiceL2Status and removes a stale one', async () => {
    const fixture = await begin()
    const writer = keep(new ServiceL2StatusWriter(await options(fixture)))
    writer.reconcile(new Map([['default/web', { interfaces: ['eth0'] }]]))
    await writer.idle()
    const [{ metadata }] = (await objects(fixture, 'ServiceL2Status')) as [Json]
    const key = { apiVersion: 'metallb.io/v1beta1', kind: 'ServiceL2Status', ...metadata }
    await fixture.server.store.delete(key)
    // The next change detects the deletion.
    writer.reconcile(new Map([['default/web', { interfaces: ['eth1'] }]]))
    await until(
      async () => (await objects(fixture, 'ServiceL2Status'))[0]?.status?.interfaces?.[0]?.name === 'eth1',
      fixture.clock,
    )
    // So does the periodic resync.
    await fixture.server.store.delete(key)
    const wrong = { apiVersion: 'metallb.io/v1beta1', kind: 'ServiceL2Status' }
    await fixture.server.store.create({
      ...wrong,
      // The name and labels that every released version gives the object of this node for this Service.
      metadata: {
        name: 'l2-8bfe72fb4ad20301',
        namespace: fixture.namespace,
        labels: {
          'metallb.io/node': node,
          'metallb.io/service-namespace': 'default',
          'metallb.io/service-name': 'stale',
        },
      },
    })
    await fixture.clock.advanceAsync(760_000)
    await until(
      async () =>
        (await objects(fixture, 'ServiceL2Status')).map(one => one.metadata.name).join() === metadata.name,
      fixture.clock,
    )
    await writer.idle()
  })

  it('creates a ServiceBGPStatus for each Service that it advertises to peers', async () => {
    const fixture = await begin()
    const writer = keep(new ServiceBgpStatusWriter(await options(fixture)))
    writer.reconcile(
      new Map([
        ['default/web', ['tor-2', 'tor-1', 'tor-2']],
        ['default/none', []],
      ]),
    )
    await writer.idle()
    writer.reconcile(new Map([['default/web', new Set(['tor-1', 'tor-2'])]]))
    await writer.idle()
    expect(await objects(fixture, 'ServiceBGPStatus')).toMatchObject([
      { status: { node, serviceName: 'web', serviceNamespace: 'default', peers: ['tor-1', 'tor-2'] } },
    ])
    expect(fixture.server.requests.writes()).toBe(2)
  })

  it('writes a BGPSessionState for each session, at most every few seconds', async () => {
    const fixture = await begin()
    const writer = keep(new BgpSessionStateWriter(await options(fixture)))
    const since = fixture.clock.date()
    const peer = { peer: 'tor-1', peerAddress: '192.0.2.1', since }
    const list = (): Promise<readonly Json[]> =>
      fixture.server.store.list<Json>({
        apiVersion: 'carillon.io/v1alpha1',
        kind: 'BGPSessionState',
        namespace: fixture.namespace,
      })
    writer.reconcile([{ ...peer, bgpStatus: 'Idle', reason: 'no program listens there' }])
    await writer.idle()
    for (let i = 0; i < 20; i++) {
      writer.reconcile([{ ...peer, bgpStatus: i % 2 === 0 ? 'Connect' : 'Active' }])
      await fixture.clock.advanceAsync(100)
    }
    writer.reconcile([{ ...peer, bgpStatus: 'Established', bfdStatus: 'Up', since: fixture.clock.date() }])
    await until(async () => (await list())[0]?.status?.bgpStatus === 'Established', fixture.clock, 100)
    expect(await list()).toMatchObject([
      {
        metadata: { name: expect.stringMatching(/^node-a-tor-1-/), labels: { 'carillon.io/node': node } },
        status: { node, peer: 'tor-1', bfdStatus: 'Up', since: '2026-01-01T00:00:02Z' },
      },
    ])
    expect((await list())[0].status.reason).toBeUndefined()
    expect(fixture.server.requests.writes()).toBe(3)
    writer.reconcile([])
    await until(async () => (await list()).length === 0, fixture.clock, 100)
  })

  it('logs a missing CRD only once', async () => {
    const fixture = await begin(['bgpsessionstates'])
    const writer = keep(new BgpSessionStateWriter(await options(fixture)))
    const since = fixture.clock.date()
    writer.reconcile([{ peer: 'tor-1', bgpStatus: 'Idle', since }])
    await until(() => writer.status().failing, fixture.clock)
    for (let i = 0; i < 20; i++) await fixture.clock.advanceAsync(30_000)
    expect(fixture.log.lines.map(({ fields }) => fields.message)).toEqual([
      'cannot list bgpsessionstates.carillon.io in metallb-system: the API server does not know this resource; install its CustomResourceDefinition',
    ])
  })

  it('writes the ConfigurationState only when the validity changes', async () => {
    const fixture = await begin()
    const component = { type: 'speaker', node } as const
    const writer = keep(new ConfigurationStateWriter({ ...(await options(fixture)), component }))
    const states = (): Promise<readonly Json[]> => objects(fixture, 'ConfigurationState')
    writer.reconcile([])
    await writer.idle()
    expect(await states()).toMatchObject([
      {
        metadata: {
          name: 'speaker-node-a',
          labels: { 'metallb.io/component-type': 'speaker', 'metallb.io/node-name': node },
          ownerReferences: [{ kind: 'Pod', name: 'speaker-node-a' }],
        },
        status: { result: 'Valid', conditions: [{ type: 'configReconcilerValid', status: 'True' }] },
      },
    ])
    writer.reconcile([])
    const problem = { kind: 'BGPPeer', name: 'p', field: 'spec.myASN', message: 'must not be 0' }
    writer.reconcile([{ severity: 'warning', ...problem }])
    await writer.idle()
    expect(fixture.server.requests.writes()).toBe(2)
    writer.reconcile([{ severity: 'error', ...problem }])
    await until(async () => (await states())[0].status.result === 'Invalid', fixture.clock, 10)
    expect((await states())[0].status.errorSummary).toBe('BGPPeer p spec.myASN: must not be 0')
    writer.reconcile([])
    await until(async () => (await states())[0].status.result === 'Valid', fixture.clock, 10)
    expect((await states())[0].status.errorSummary).toBeUndefined()
  })
})

describe('EventRecorder', () => {
  const about = { apiVersion: 'v1', kind: 'Service', namespace: 'default', name: 'web', uid: 'u-1' }
  const events = (fixture: KubeFixture): Promise<readonly Json[]> =>
    fixture.server.store.list<Json>({ apiVersion: 'v1', kind: 'Event', namespace: 'default' })

  function recorder(fixture: KubeFixture): EventRecorder {
    const { client, clock, random, log, metrics } = fixture
    let seed = 0
    const varied = (): number => (random() + seed++ / 1000) % 1
    return keep(
      new EventRecorder({
        client,
        clock,
        random: varied,
        log,
        metrics,
        component: 'metallb-controller',
        host: 'n1',
      }),
    )
  }

  it('creates an Event and counts repetitions in it', async () => {
    const fixture = await begin()
    const eventRecorder = recorder(fixture)
    const note = { about, type: 'Warning', reason: 'AllocationFailed', message: 'full' } as const
    eventRecorder.record(note)
    await eventRecorder.idle()
    for (let i = 0; i < 5; i++) {
      eventRecorder.record(note)
      await fixture.clock.advanceAsync(1000)
    }
    await until(async () => (await events(fixture))[0]?.count === 6, fixture.clock, 100)
    expect(await events(fixture)).toMatchObject([
      {
        involvedObject: about,
        type: 'Warning',
        reason: 'AllocationFailed',
        message: 'full',
        source: { component: 'metallb-controller', host: 'n1' },
        firstTimestamp: '2026-01-01T00:00:00Z',
        lastTimestamp: '2026-01-01T00:00:04Z',
      },
    ])
    // One write to create the Event, and one for all repetitions within ten seconds.
    expect(fixture.server.requests.writes('events')).toBe(2)
  })

  it('recreates an Event that was garbage-collected', async () => {
    const fixture = await begin()
    const eventRecorder = recorder(fixture)
    const note = { about, type: 'Normal', reason: 'IPAllocated', message: 'x' } as const
    eventRecorder.record(note)
    await eventRecorder.idle()
    const [{ metadata }] = (await events(fixture)) as [Json]
    await fixture.server.store.delete({ apiVersion: 'v1', kind: 'Event', ...metadata })
    eventRecorder.record(note)
    await until(async () => (await events(fixture)).length === 1, fixture.clock, 100)
    expect((await events(fixture))[0].count).toBe(2)
  })

  it('drops events beyond the rate limit', async () => {
    const fixture = await begin()
    const eventRecorder = recorder(fixture)
    for (let i = 0; i < 5000; i++)
      eventRecorder.record({
        about: { ...about, name: `s${i}` },
        type: 'Normal',
        reason: 'IPAllocated',
        message: 'x',
      })
    await eventRecorder.idle()
    expect(fixture.server.requests.writes('events')).toBe(50)
    expect(fixture.metrics.value('carillon_k8s_events_dropped_total')).toBe(4950)
  })
})
