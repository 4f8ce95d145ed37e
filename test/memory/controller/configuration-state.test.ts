import type { Speaker } from '@carillon/core'
import { Controller, KubernetesSource, LeaderElection } from '@carillon/kubernetes'
import { afterEach, describe, expect, it } from 'vitest'
import type { Json } from '../../support/api-server/json.ts'
import { KubeFixture } from '../../support/api-server/kube-fixture.ts'
import { startSpeaker } from '../../support/api-server/speaker.ts'
import { until } from '../../support/api-server/until.ts'

const open: AsyncDisposable[] = []
const closeAll = async (): Promise<void> => {
  for (const one of open.splice(0).reverse()) await one[Symbol.asyncDispose]()
}
let fixture: KubeFixture
afterEach(async () => {
  await closeAll()
  await fixture[Symbol.asyncDispose]()
})

const keep = <T extends AsyncDisposable>(one: T): T => {
  open.push(one)
  return one
}

const address = '198.51.100.1'
const metallb = 'metallb.io/v1beta1'

const create = (kind: string, name: string, spec: object): Promise<unknown> =>
  fixture.server.store.create({
    apiVersion: kind === 'BGPPeer' ? 'metallb.io/v1beta2' : metallb,
    kind,
    metadata: { name, namespace: fixture.namespace },
    spec,
  })

const on = (rack: string): object => ({ nodeSelectors: [{ matchLabels: { rack } }] })
const session = { myASN: 64512, peerASN: 64513 }

/** Sets up two racks with one node each, and a Service with an endpoint on both nodes. */
async function begin(): Promise<void> {
  fixture = await KubeFixture.begin()
  const { store } = fixture.server
  for (const rack of ['a', 'b'])
    await store.create({
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name: `node-${rack}`, labels: { rack } },
    })
  await create('IPAddressPool', 'first', { addresses: ['198.51.100.0/24'] })
  await create('L2Advertisement', 'all', {})
  await create('BGPAdvertisement', 'all', {})
  await fixture.service('web')
  const service = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web', namespace: 'default' } }
  await store.updateStatus({ ...service, status: { loadBalancer: { ingress: [{ ip: address }] } } })
  await store.create({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { name: 'web', namespace: 'default', labels: { 'kubernetes.io/service-name': 'web' } },
    addressType: 'IPv4',
    endpoints: ['a', 'b'].map(rack => ({
      addresses: ['10.0.0.1'],
      conditions: { ready: true },
      nodeName: `node-${rack}`,
    })),
  } as Parameters<typeof store.create>[0])
}

const speaker = (node: string): Promise<Speaker> => startSpeaker(fixture, node, keep)

const stateOf = async (name: string): Promise<Json> =>
  (
    await fixture.server.store.get<Json>({
      apiVersion: metallb,
      kind: 'ConfigurationState',
      namespace: fixture.namespace,
      name,
    })
  )?.status

/** Waits until a ConfigurationState lists `count` errors, and returns the object and field of each. */
async function invalidFields(name: string, count: number): Promise<readonly string[]> {
  const lines = async (): Promise<readonly string[]> =>
    ((await stateOf(name))?.errorSummary ?? '').split('\n').filter((line: string) => line !== '')
  await until(async () => (await lines()).length === count, fixture.clock, 20)
  return (await lines()).map(line => line.slice(0, line.indexOf(': ')))
}

const announced = (one: Speaker): readonly string[] =>
  (['one', 'each'] as const).flatMap(speakers =>
    (one.plan?.advertisementsFor(one.node, speakers) ?? []).map(
      ({ address, options }) =>
        `${address}${((options.peers ?? []) as readonly { readonly peer: string }[]).map(({ peer }) => ` ${peer}`).join('')}`,
    ),
  )

describe('invalid configuration', () => {
  it('each speaker reports only the errors that affect its node, and keeps announcing, also after a restart', async () => {
    await begin()
    await create('BGPPeer', 'tor-a', { ...session, peerAddress: '192.0.2.1', ...on('a') })
    const a = await speaker('node-a')
    const b = await speaker('node-b')
    await create('IPAddressPool', 'second', { addresses: ['198.51.100.7-198.51.100.1'] })
    await create('BGPPeer', 'spine-a', {
      ...session,
      peerAddress: '192.0.2.2',
      bfdProfile: 'gone',
      ...on('a'),
    })
    await create('BGPPeer', 'tor-b', { ...session, peerAddress: '192.0.2.3', ...on('b') })
    await create('BGPPeer', 'tor-b-again', { ...session, peerAddress: '192.0.2.3', ...on('b') })
    const pool = 'IPAddressPool second spec.addresses[0]'
    const [onA, onB] = [
      ['BGPPeer spine-a spec.bfdProfile', pool],
      ['BGPPeer tor-b-again spec.peerAddress', pool],
    ]
    expect(await invalidFields('speaker-node-a', 2)).toEqual(onA)
    expect(await invalidFields('speaker-node-b', 2)).toEqual(onB)
    const announcements = [[address, `${address}/32 tor-a`], [`${address}/32 tor-b`]]
    expect([a, b].map(announced)).toEqual(announcements)

    await closeAll()
    for (const name of ['speaker-node-a', 'speaker-node-b'])
      await fixture.server.store.delete({
        apiVersion: metallb,
        kind: 'ConfigurationState',
        namespace: fixture.namespace,
        name,
      })
    const [againA, againB] = [await speaker('node-a'), await speaker('node-b')]
    expect(await invalidFields('speaker-node-a', 2)).toEqual(onA)
    expect(await invalidFields('speaker-node-b', 2)).toEqual(onB)
    expect([againA, againB].map(announced)).toEqual(announcements)
  })

  it("a newly started controller reports an invalid pool, and the pool's Services keep their IPs", async () => {
    await begin()
    const { client, namespace, clock, random, log, metrics, server } = fixture
    const controller = async (identity: string): Promise<void> => {
      const common = { client, namespace, clock, random, log, metrics }
      const source = keep(
        new KubernetesSource({ ...common, kinds: ['services', 'namespaces', 'pools', 'nodes'] }),
      )
      const election = keep(new LeaderElection({ ...common, name: 'carillon-controller', identity }))
      await keep(new Controller({ ...common, source, election })).start()
    }
    const web = (): Promise<Json> =>
      server.store.get<Json>({ apiVersion: 'v1', kind: 'Service', namespace: 'default', name: 'web' })
    await controller('one')
    await until(async () => (await web()).metadata.annotations !== undefined, clock, 20)
    await closeAll()

    const pool = await server.store.get<Json>({
      apiVersion: metallb,
      kind: 'IPAddressPool',
      namespace,
      name: 'first',
    })
    await server.store.update({ ...pool, spec: { ...pool.spec, addresses: ['198.51.100.0/240'] } })
    await create('IPAddressPool', 'second', { addresses: ['203.0.113.0/24'] })
    await fixture.service('next')
    await controller('two')
    expect(await invalidFields('controller', 1)).toEqual(['IPAddressPool first spec.addresses[0]'])
    const next = { apiVersion: 'v1', kind: 'Service', namespace: 'default', name: 'next' }
    await until(
      async () =>
        (await server.store.get<Json>(next))?.status?.loadBalancer?.ingress?.[0]?.ip === '203.0.113.0',
      clock,
      20,
    )
    expect((await web()).status.loadBalancer.ingress).toMatchObject([{ ip: address }])
  })
})
