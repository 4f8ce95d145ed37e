import type { Speaker } from '@carillon/core'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { Json } from '../../support/api-server/json.ts'
import { KubeFixture } from '../../support/api-server/kube-fixture.ts'
import { startSpeaker } from '../../support/api-server/speaker.ts'
import { until } from '../../support/api-server/until.ts'

const open: AsyncDisposable[] = []
const keep = <T extends AsyncDisposable>(one: T): T => {
  open.push(one)
  return one
}
let fixture: KubeFixture
let speaker: Speaker

beforeEach(async () => {
  fixture = await KubeFixture.begin()
  await fixture.server.store.create({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-a' } })
  await fixture.pool('first', '198.51.100.0/24')
  speaker = await startSpeaker(fixture, 'node-a', keep)
})

afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one[Symbol.asyncDispose]()
  await fixture[Symbol.asyncDispose]()
})

const metallb = 'metallb.io/v1beta1'

const advertise = (spec: object): Promise<unknown> =>
  fixture.server.store.create({
    apiVersion: metallb,
    kind: 'L2Advertisement',
    metadata: { name: 'all', namespace: fixture.namespace },
    spec,
  })

/** Creates a Service with an address and a Pod. */
async function serve(name: string, ip: string, ready = true, extra: object = {}): Promise<void> {
  const { store } = fixture.server
  await store.create({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { name, namespace: 'default', labels: { 'kubernetes.io/service-name': name } },
    addressType: 'IPv4',
    endpoints: [{ addresses: ['10.0.0.1'], conditions: { ready }, nodeName: 'node-a' }],
  } as Parameters<typeof store.create>[0])
  await fixture.service(name, extra)
  const metadata = { name, namespace: 'default' }
  await store.updateStatus({
    apiVersion: 'v1',
    kind: 'Service',
    metadata,
    status: { loadBalancer: { ingress: [{ ip }] } },
  })
}

const listed = (kind: string, apiVersion = 'v1', namespace = 'default'): Promise<readonly Json[]> =>
  fixture.server.store.list<Json>({ apiVersion, kind, namespace })

const eventsOf = async (name: string): Promise<readonly Json[]> =>
  (await listed('Event')).filter(({ involvedObject }) => involvedObject.name === name)

/** Waits for the first event of a Service and returns it. */
async function eventOf(name: string): Promise<Json> {
  await until(async () => (await eventsOf(name)).length > 0, fixture.clock, 20)
  return (await eventsOf(name))[0]
}

/** Waits for `count` events of a Service and returns their types and reasons, oldest first. */
async function reasonsOf(name: string, count: number): Promise<readonly string[]> {
  await until(async () => (await eventsOf(name)).length >= count, fixture.clock, 20)
  const dated = (await eventsOf(name)).map(
    ({ type, reason, firstTimestamp }) => `${firstTimestamp} ${type} ${reason}`,
  )
  return dated.toSorted().map(text => text.slice(text.indexOf(' ') + 1))
}

describe('Service events from the speaker', () => {
  it('nodeAssigned quotes the node name, as in MetalLB', async () => {
    await advertise({})
    await serve('web', '198.51.100.1')
    expect(await eventOf('web')).toMatchObject({
      type: 'Normal',
      reason: 'nodeAssigned',
      message: 'announcing from node "node-a" with protocol "layer2"',
    })
  })

  it("warns, and writes no ServiceL2Status, if no node has the advertisement's interface", async () => {
    await advertise({ interfaces: ['nosuch0'] })
    await serve('odd', '198.51.100.2')
    expect(await eventOf('odd')).toMatchObject({
      type: 'Warning',
      reason: 'announceFailed',
      message: 'no node can announce 198.51.100.2 by layer2: node "node-a" cannot use nosuch0',
    })
    expect(await listed('ServiceL2Status', metallb, fixture.namespace)).toEqual([])
  })

  it('warns about a missing advertisement, then reports nodeAssigned once it exists', async () => {
    await serve('web', '198.51.100.1')
    expect(await eventOf('web')).toMatchObject({
      type: 'Warning',
      reason: 'announceFailed',
      message:
        'no node announces 198.51.100.1: no L2Advertisement and no BGPAdvertisement selects pool "first"',
    })
    await advertise({})
    expect(await reasonsOf('web', 2)).toEqual(['Warning announceFailed', 'Normal nodeAssigned'])
  })

  it('warns and removes the ServiceL2Status when the advertisement is deleted', async () => {
    await advertise({})
    await serve('web', '198.51.100.1')
    await eventOf('web')
    await until(
      async () => (await listed('ServiceL2Status', metallb, fixture.namespace)).length,
      fixture.clock,
    )
    const advertisement = { kind: 'L2Advertisement', namespace: fixture.namespace, name: 'all' }
    await fixture.server.store.delete({ apiVersion: metallb, ...advertisement })
    expect(await reasonsOf('web', 2)).toEqual(['Normal nodeAssigned', 'Warning announceFailed'])
    expect(await listed('ServiceL2Status', metallb, fixture.namespace)).toEqual([])
  })

  it('warns if a Local Service has no ready endpoint', async () => {
    await advertise({})
    await serve('web', '198.51.100.1', false, { externalTrafficPolicy: 'Local' })
    const { type, message } = await eventOf('web')
    expect(type).toBe('Warning')
    expect(message).toContain('no node announces 198.51.100.1: no endpoint')
  })

  it('warns about an address conflict, and repeats nodeAssigned when the conflict ends', async () => {
    await advertise({})
    await serve('web', '198.51.100.1')
    await eventOf('web')
    const [arp] = speaker.announcers
    const mac = '02:00:00:00:00:99'
    arp?.events.emit('address:conflict', { address: '198.51.100.1', interface: 'eth0', mac })
    expect(await reasonsOf('web', 2)).toEqual(['Normal nodeAssigned', 'Warning addressConflict'])
    expect((await eventsOf('web')).find(({ reason }) => reason === 'addressConflict')?.message).toContain(mac)
    const assigned = async (): Promise<number> =>
      (await eventsOf('web')).reduce((sum, one) => sum + (one.reason === 'nodeAssigned' ? one.count : 0), 0)
    await until(async () => (await assigned()) === 2, fixture.clock, 20)
  })

  it('a healthy Service gets one event and no warning in ten minutes', async () => {
    await advertise({})
    await serve('web', '198.51.100.1')
    await eventOf('web')
    for (let i = 0; i < 600; i++) {
      fixture.clock.advance(1000)
      await new Promise(resolve => setImmediate(resolve))
    }
    expect(await eventsOf('web')).toMatchObject([{ type: 'Normal', reason: 'nodeAssigned', count: 1 }])
  })
})
