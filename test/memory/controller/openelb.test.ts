import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FakeClock } from '@carillon/core/testing'
import {
  type Client,
  Controller,
  connect,
  KubernetesSource,
  LeaderElection,
  resourceTypes,
} from '@carillon/kubernetes'
import { SnapshotTranslator } from '@carillon/openelb'
import { KubeApiServer } from '@carillon/test-apiserver'
import { afterEach, expect, it } from 'vitest'
import type { Json } from '../../support/api-server/json.ts'
import { KubeFixture } from '../../support/api-server/kube-fixture.ts'
import { kustomized } from '../../support/api-server/kustomize.ts'
import { startSpeaker } from '../../support/api-server/speaker.ts'
import { until } from '../../support/api-server/until.ts'
import { noClusterPrograms } from '../../support/cluster-programs.ts'
import { openElbKinds, openElbObject } from '../../support/openelb-kinds.ts'

const open: AsyncDisposable[] = []
afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one[Symbol.asyncDispose]()
})

const eipType = new SnapshotTranslator({ namespace: '', process: 'controller' }).type

async function begin(): Promise<KubeFixture> {
  const fixture = await KubeFixture.begin({ serviceCidrs: ['10.96.0.0/16', 'fd00:96::/112'] })
  open.push(fixture)
  for (const kind of openElbKinds) await fixture.server.store.create(kind)
  return fixture
}

type Common = Pick<KubeFixture, 'client' | 'clock' | 'random'> & { readonly namespace: string }

async function controller(fixture: Common, identity = 'one'): Promise<Controller> {
  const { client, namespace, clock, random } = fixture
  const common = { client, namespace, clock, random }
  const openElb = new SnapshotTranslator({ namespace, process: 'controller' })
  const source = new KubernetesSource({
    ...common,
    kinds: ['services', 'namespaces', 'pools', 'nodes'],
    translation: openElb,
  })
  const election = new LeaderElection({ ...common, name: 'carillon-controller', identity })
  const one = new Controller({ ...common, source, election, alsoPublishedIn: openElb })
  open.push(source, election, one)
  await one.start()
  return one
}

const eip = (address: string): Parameters<KubeFixture['server']['store']['create']>[0] =>
  openElbObject('Eip', 'lan', { address, protocol: 'layer2', interface: 'eth0' })

const service = (name: string, annotations: object, port = 80): Json => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: {
    name,
    namespace: 'default',
    annotations: { 'lb.kubesphere.io/v1alpha1': 'openelb', ...annotations },
  },
  spec: { type: 'LoadBalancer', ports: [{ port }] },
})

const addressOf = async ({ server }: KubeFixture, name: string): Promise<string | undefined> =>
  (await server.store.get<Json>({ apiVersion: 'v1', kind: 'Service', namespace: 'default', name }))?.status
    ?.loadBalancer?.ingress?.[0]?.ip

const statusOf = async ({ server }: KubeFixture): Promise<Json> =>
  (await server.store.get<Json>({ apiVersion: 'network.kubesphere.io/v1alpha2', kind: 'Eip', name: 'lan' }))
    ?.status

const writes = ({ server }: KubeFixture): number =>
  server.requests.writes('eips/status.network.kubesphere.io')

it('assigns IPs from an Eip and records them in its status, also after its range changes', async () => {
  const fixture = await begin()
  const { server, client, clock } = fixture
  await server.store.create(eip('192.0.2.0/30'))
  await server.store.create(service('web', { 'eip.openelb.kubesphere.io/v1alpha2': 'lan' }))
  await controller(fixture)
  await until(async () => (await addressOf(fixture, 'web')) === '192.0.2.0', clock)
  await until(async () => (await statusOf(fixture))?.usage === 1, clock)
  const range = { firstIP: '192.0.2.0', lastIP: '192.0.2.3', poolSize: 4, v4: true, ready: true }
  expect(await statusOf(fixture)).toEqual({ ...range, usage: 1, used: { '192.0.2.0': 'default/web' } })
  await server.store.create(service('mail', { 'eip.openelb.kubesphere.io/v1alpha1': '192.0.2.0' }, 25))
  await until(
    async () => (await statusOf(fixture))?.used?.['192.0.2.0'] === 'default/mail;default/web',
    clock,
  )
  await client.patch(eipType, { name: 'lan' }, { spec: { address: '198.51.100.7' } })
  await until(async () => (await addressOf(fixture, 'web')) === '198.51.100.7', clock, 20)
  await until(async () => (await statusOf(fixture))?.occupied === true, clock, 20)
  expect(await statusOf(fixture)).toMatchObject({ firstIP: '198.51.100.7', poolSize: 1, usage: 1 })
  expect((await statusOf(fixture)).used).not.toHaveProperty('192.0.2.0')
  for (const name of ['web', 'mail'])
    await client.delete(resourceTypes.services, { namespace: 'default', name })
  await until(async () => (await statusOf(fixture))?.used === undefined, clock, 20)
  expect(await statusOf(fixture)).toMatchObject({ poolSize: 1, ready: true })
})

it('reports an Eip that becomes invalid and keeps using its last valid version', async () => {
  const fixture = await begin()
  const { server, client, clock } = fixture
  await server.store.create(eip('192.0.2.0/30'))
  await server.store.create(service('web', { 'eip.openelb.kubesphere.io/v1alpha2': 'lan' }))
  const one = await controller(fixture)
  await until(async () => (await addressOf(fixture, 'web')) === '192.0.2.0', clock)
  await client.patch(eipType, { name: 'lan' }, { spec: { address: '192.0.2.0/99' } })
  await until(() => one.status().configuration === 'stale', clock)
  expect(one.status().problems).toMatchObject([
    {
      kind: 'Eip',
      name: 'lan',
      field: 'spec.address',
      message: expect.stringMatching(/keeping the last valid version$/),
    },
  ])
  await server.store.create(service('mail', { 'eip.openelb.kubesphere.io/v1alpha2': 'lan' }))
  await until(async () => (await addressOf(fixture, 'mail')) === '192.0.2.1', clock)
  expect(await addressOf(fixture, 'web')).toBe('192.0.2.0')
})

it("keeps OpenELB's assignments, writes the Eip status only when it differs, and writes no pool status", async () => {
  const fixture = await begin()
  const { server, client, clock } = fixture
  await server.store.create(eip('2001:db8::/64'))
  const status = {
    firstIP: '2001:db8::',
    lastIP: '2001:db8::ffff:ffff:ffff:ffff',
    poolSize: 2 ** 62,
    usage: 1,
    used: { '2001:db8::5': 'default/a;default/b' },
    ready: true,
  }
  await client.patch(eipType, { name: 'lan', subresource: 'status' }, { metadata: {}, status })
  for (const [name, port] of [
    ['a', 80],
    ['b', 81],
  ] as const) {
    const annotations = name === 'b' ? { 'eip.openelb.kubesphere.io/v1alpha1': '2001:db8::5' } : {}
    const object = service(name, annotations, port)
    await server.store.create({ ...object, spec: { ...object.spec, ipFamilies: ['IPv6'] } })
    await client.patch(
      resourceTypes.services,
      { namespace: 'default', name, subresource: 'status' },
      { metadata: {}, status: { loadBalancer: { ingress: [{ ip: '2001:db8::5' }] } } },
    )
  }
  const one = await controller(fixture)
  await until(async () => (await statusOf(fixture))?.poolSize > 2 ** 62, clock, 20)
  expect([await addressOf(fixture, 'a'), await addressOf(fixture, 'b')]).toEqual([
    '2001:db8::5',
    '2001:db8::5',
  ])
  expect(await statusOf(fixture)).toEqual({ ...status, poolSize: 2 ** 63 })
  expect(server.requests.writes('ipaddresspools/status.metallb.io')).toBe(0)
  const before = writes(fixture)
  await one[Symbol.asyncDispose]()
  const two = await controller(fixture, 'two')
  await until(() => two.status().allocating, clock, 20)
  await clock.advanceAsync(80_000)
  await two.idle()
  expect(writes(fixture)).toBe(before)
})

it('a speaker creates a session for a BgpPeer without exposing its password', async () => {
  const fixture = await begin()
  const { server, namespace, clock, log } = fixture
  const authPassword = 'correct-horse'
  const conf = { peerAs: 65002, neighborAddress: '192.0.2.99', authPassword }
  await server.store.create({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'n1' } })
  await server.store.create(openElbObject('BgpConf', 'default', { as: 65001 }))
  await server.store.create(openElbObject('BgpPeer', 'tor', { conf }))
  const keep = <T extends AsyncDisposable>(one: T): T => {
    open.push(one)
    return one
  }
  const openElb = new SnapshotTranslator({ namespace, process: 'speaker' })
  const speaker = await startSpeaker(fixture, 'n1', keep, openElb)
  const states = (): Promise<readonly Json[]> =>
    server.store.list<Json>({ apiVersion: 'carillon.io/v1alpha1', kind: 'BGPSessionState', namespace })
  await until(async () => (await states()).length === 1, clock, 20)
  expect(speaker.sessions()).toMatchObject([{ peer: 'tor', address: '192.0.2.99' }])
  const exposed = [log.lines, speaker.sessions(), speaker.problems, await states()]
  expect(JSON.stringify(exposed)).not.toContain(authPassword)
  expect(await server.store.list({ apiVersion: 'v1', kind: 'Secret', namespace })).toEqual([])
})

it('the openelb overlay grants exactly the OpenELB permissions that are used', async context => {
  context.skip(noClusterPrograms !== undefined, noClusterPrograms)
  const server = await KubeApiServer.start({ authorize: true })
  open.push(server)
  const objects = kustomized('overlays/openelb')
  await server.store.apply([...objects, ...openElbKinds])
  await server.store.create(eip('192.0.2.0/30'))
  await server.store.create(service('web', { 'eip.openelb.kubesphere.io/v1alpha2': 'lan' }))
  const clientOf = async (account: string): Promise<Client> => {
    const folder = mkdtempSync(join(tmpdir(), 'carillon-'))
    const kubeconfig = join(folder, 'kubeconfig')
    const token = server.serviceAccountToken('metallb-system', account)
    writeFileSync(kubeconfig, server.kubeconfig({ token }))
    const { client } = await connect({ kubeconfig })
    rmSync(folder, { recursive: true })
    open.push(client)
    return client
  }
  const common = { namespace: 'metallb-system', clock: new FakeClock(), random: () => 0.5 }
  const speaker = new KubernetesSource({
    ...common,
    client: await clientOf('carillon-speaker'),
    translation: new SnapshotTranslator({ ...common, process: 'speaker' }),
  })
  open.push(speaker)
  expect((await speaker.start()).pools).toMatchObject([{ metadata: { name: 'lan' } }])
  await controller({ ...common, client: await clientOf('carillon-controller') })
  const group = '.network.kubesphere.io'
  const requested = (): readonly string[] =>
    server.requests
      .all()
      .filter(({ resource }) => resource.endsWith(group))
      .map(({ verb, resource }) => `${verb} ${resource}`)
  await until(() => requested().includes(`patch eips/status${group}`), common.clock, 20)
  const granted = (objects as readonly Json[])
    .filter(({ metadata, rules }) => metadata.name.endsWith('-openelb') && rules)
    .flatMap(({ rules }) => rules)
    .flatMap(({ resources, verbs }: Json) =>
      resources.flatMap((one: string) => verbs.map((verb: string) => `${verb} ${one}${group}`)),
    )
  expect([...new Set(requested())].toSorted()).toEqual([...new Set(granted)].toSorted())
})
