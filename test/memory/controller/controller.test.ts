import { seededRandom } from '@carillon/core/testing'
import { Controller, KubernetesSource, LeaderElection } from '@carillon/kubernetes'
import { ensureMemberlistSecret } from '@carillon/kubernetes/unstable'
import { afterEach, describe, expect, it } from 'vitest'
import type { Json } from '../../support/api-server/json.ts'
import { KubeFixture } from '../../support/api-server/kube-fixture.ts'
import { startSpeaker } from '../../support/api-server/speaker.ts'
import { until } from '../../support/api-server/until.ts'

const open: AsyncDisposable[] = []
afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one[Symbol.asyncDispose]()
})

function keep<T extends AsyncDisposable>(one: T): T {
  open.push(one)
  return one
}

async function begin(): Promise<KubeFixture> {
  const fixture = await KubeFixture.begin()
  open.push(fixture)
  return fixture
}

async function controller(
  fixture: KubeFixture,
  identity: string,
  random = fixture.random,
): Promise<Controller> {
  const { client, namespace, clock, log, metrics } = fixture
  const common = { client, namespace, clock, random, log, metrics }
  const source = new KubernetesSource({ ...common, kinds: ['services', 'namespaces', 'pools', 'nodes'] })
  const election = new LeaderElection({ ...common, name: 'carillon-controller', identity })
  const one = new Controller({ ...common, source, election })
  open.push(source, election, one)
  await one.start()
  return one
}

const pool = (fixture: KubeFixture, name: string, ...addresses: readonly string[]): Promise<unknown> =>
  fixture.server.store.create({
    apiVersion: 'metallb.io/v1beta1',
    kind: 'IPAddressPool',
    metadata: { name, namespace: fixture.namespace },
    spec: { addresses: [...addresses] },
  })

const read = async (fixture: KubeFixture, name: string): Promise<Json> =>
  await fixture.server.store.get<Json>({ apiVersion: 'v1', kind: 'Service', namespace: 'default', name })

const addressOf = async (fixture: KubeFixture, name: string): Promise<string | undefined> =>
  (await read(fixture, name))?.status?.loadBalancer?.ingress?.[0]?.ip

const writes = (fixture: KubeFixture): number =>
  fixture.server.requests.writes('services') + fixture.server.requests.writes('services/status')

describe('Controller', () => {
  it('assigns each Service an IP in a single write and annotates the pool', async () => {
    const fixture = await begin()
    await pool(fixture, 'first', '192.0.2.0-192.0.2.9')
    await fixture.service('a')
    const one = await controller(fixture, 'a')
    await until(async () => (await addressOf(fixture, 'a')) === '192.0.2.0', fixture.clock)
    await fixture.service('b')
    await until(async () => (await addressOf(fixture, 'b')) === '192.0.2.1', fixture.clock)
    expect((await read(fixture, 'b')).metadata.annotations).toEqual({
      'metallb.io/ip-allocated-from-pool': 'first',
    })
    expect((await read(fixture, 'b')).status.loadBalancer.ingress).toEqual([
      { ip: '192.0.2.1', ipMode: 'VIP' },
    ])
    await until(() => one.status().writers.every(writer => writer.pending === 0), fixture.clock, 50)
    expect(writes(fixture)).toBe(2)
    const status = await fixture.server.store.get<Json>({
      apiVersion: 'metallb.io/v1beta1',
      kind: 'IPAddressPool',
      namespace: fixture.namespace,
      name: 'first',
    })
    expect(status.status).toMatchObject({ assignedIPv4: 2, availableIPv4: 8 })
  })

  it('writes all IPs of a Service with carillon.io/addresses to its status, where ExternalDNS reads them', async () => {
    const fixture = await begin()
    await pool(fixture, 'first', '192.0.2.0-192.0.2.9')
    await fixture.server.store.create({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'a', namespace: 'default', annotations: { 'carillon.io/addresses': '3' } },
      spec: {
        type: 'LoadBalancer',
        ports: [{ port: 80 }],
      },
    })
    await controller(fixture, 'a')
    await until(async () => (await addressOf(fixture, 'a')) !== undefined, fixture.clock)
    const { ingress } = (await read(fixture, 'a')).status.loadBalancer
    expect(ingress.map(({ ip }: Json) => ip)).toEqual(['192.0.2.0', '192.0.2.1', '192.0.2.2'])
  })

  it('warns once about a pool IP in externalIPs, in an event and in the status of speakers', async () => {
    const fixture = await begin()
    await pool(fixture, 'first', '192.0.2.0-192.0.2.9')
    await fixture.service('gateway', { type: 'ClusterIP', externalIPs: ['198.51.100.1', '192.0.2.5'] })
    await fixture.service('both', { loadBalancerIP: '192.0.2.6', externalIPs: ['192.0.2.6'] })
    const one = await controller(fixture, 'a')
    await until(async () => (await addressOf(fixture, 'both')) !== undefined, fixture.clock)
    await fixture.service('next')
    await until(async () => (await addressOf(fixture, 'next')) !== undefined, fixture.clock)
    await until(() => one.status().writers.every(writer => writer.pending === 0), fixture.clock, 50)
    const events = await fixture.server.store.list<Json>({
      apiVersion: 'v1',
      kind: 'Event',
      namespace: 'default',
    })
    expect(events.filter(({ reason }: Json) => reason === 'ExternalIPInPool')).toMatchObject([
      {
        involvedObject: { name: 'gateway' },
        count: 1,
        message: expect.stringContaining('192.0.2.5 is in pool "first"'),
      },
    ])
    const speaker = await startSpeaker(fixture, 'n1', keep)
    expect(speaker.status().problems.filter(({ kind }) => kind === 'Service')).toMatchObject([
      { name: 'gateway', field: 'spec.externalIPs[1]' },
    ])
  })

  it("does not assign a node IP, and only warns if a new node has a Service's IP", async () => {
    const fixture = await begin()
    const join = (name: string, address: string): Promise<unknown> =>
      fixture.server.store.create({
        apiVersion: 'v1',
        kind: 'Node',
        metadata: { name },
        status: { addresses: [{ type: 'InternalIP', address }] },
      })
    await join('work1', '192.0.2.0')
    await pool(fixture, 'first', '192.0.2.0-192.0.2.9')
    await fixture.service('a')
    await controller(fixture, 'a', seededRandom(1))
    await until(async () => (await addressOf(fixture, 'a')) === '192.0.2.1', fixture.clock)
    await join('work2', '192.0.2.1')
    const warned = async (): Promise<boolean> => {
      const events = await fixture.server.store.list<Json>({
        apiVersion: 'v1',
        kind: 'Event',
        namespace: 'default',
      })
      return events.some((one: Json) => one.reason === 'AddressOfNode' && one.message.includes('node work2'))
    }
    await until(warned, fixture.clock)
    expect(await addressOf(fixture, 'a')).toBe('192.0.2.1')
  })

  it('a new leader keeps existing assignments and assigns no IP twice', async () => {
    const fixture = await begin()
    await pool(fixture, 'first', '192.0.2.0-192.0.2.9')
    for (const name of ['a', 'b']) await fixture.service(name)
    const first = await controller(fixture, 'one')
    await until(async () => (await addressOf(fixture, 'b')) !== undefined, fixture.clock)
    const second = await controller(fixture, 'two')
    expect(second.status().allocating).toBe(false)
    const before = [await addressOf(fixture, 'a'), await addressOf(fixture, 'b')]
    const figure = (): number | undefined =>
      fixture.metrics.value('metallb_allocator_addresses_total', { pool: 'first' })
    expect(figure()).toBe(10)
    const handedOver = first[Symbol.asyncDispose]()
    // The pool alerts fail if two controllers export the gauges.
    expect(figure()).toBeUndefined()
    await handedOver
    await fixture.service('c')
    await until(async () => (await addressOf(fixture, 'c')) !== undefined, fixture.clock, 20)
    expect([await addressOf(fixture, 'a'), await addressOf(fixture, 'b')]).toEqual(before)
    expect(new Set([...before, await addressOf(fixture, 'c')]).size).toBe(3)
  })

  it('keeps assignments while a pool is invalid, and reports the error in the ConfigurationState', async () => {
    const fixture = await begin()
    await pool(fixture, 'first', '192.0.2.0-192.0.2.9')
    await fixture.service('a')
    const one = await controller(fixture, 'a')
    await until(async () => (await addressOf(fixture, 'a')) !== undefined, fixture.clock)
    await pool(fixture, 'second', '192.0.2.5-192.0.2.20')
    await until(() => one.status().configuration === 'stale', fixture.clock)
    await fixture.service('b')
    await until(async () => (await addressOf(fixture, 'b')) === '192.0.2.1', fixture.clock)
    expect(await addressOf(fixture, 'a')).toBe('192.0.2.0')
    const configurationState = async (): Promise<Json> =>
      await fixture.server.store.get<Json>({
        apiVersion: 'metallb.io/v1beta1',
        kind: 'ConfigurationState',
        namespace: fixture.namespace,
        name: 'controller',
      })
    await until(async () => (await configurationState())?.status?.result === 'Invalid', fixture.clock, 50)
    expect((await configurationState()).status.errorSummary).toMatch(
      /IPAddressPool second spec.addresses\[0\]: .*first/,
    )
  })

  it("creates the gossip Secret once, in MetalLB's format", async () => {
    const fixture = await begin()
    const options = { client: fixture.client, namespace: fixture.namespace, name: 'memberlist' }
    expect(await ensureMemberlistSecret(options)).toBe(true)
    expect(await ensureMemberlistSecret(options)).toBe(false)
    const secret = await fixture.server.store.get<Json>({
      apiVersion: 'v1',
      kind: 'Secret',
      namespace: fixture.namespace,
      name: 'memberlist',
    })
    expect(Buffer.from(secret.data.secretkey, 'base64').toString()).toMatch(/^[A-Za-z0-9+/]{43}$/)
  })

  it('leaves an existing gossip Secret unchanged, even without the key that it would write', async () => {
    const { server, client, namespace } = await begin()
    const key = { apiVersion: 'v1', kind: 'Secret' }
    const metadata = { namespace, name: 'memberlist' }
    const stored = await server.store.create({ ...key, metadata, data: { token: 'b3RoZXI=' } } as Json)
    expect(await ensureMemberlistSecret({ client, ...metadata })).toBe(false)
    expect(await server.store.get({ ...key, ...metadata })).toEqual(stored)
  })
})

it('a speaker warns while the exclusion label is on every node', async () => {
  const fixture = await begin()
  const labels = { 'node.kubernetes.io/exclude-from-external-load-balancers': '' }
  await fixture.server.store.create({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'n1', labels } })
  const speaker = await startSpeaker(fixture, 'n1', keep)
  const warns = (): boolean =>
    speaker.status().problems.some(({ message }) => message.includes('--ignore-exclude-lb'))
  expect(warns()).toBe(true)
  await fixture.server.store.create({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'n2' } })
  await until(() => !warns(), fixture.clock)
})
