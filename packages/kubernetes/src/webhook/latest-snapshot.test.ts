import { emptySnapshot, type IPAddressPool, parseResource } from '@carillon/model'
import { CarillonError, silentLogger } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import type { Client, ListOptions } from '../client/client.ts'
import type { ResourceType } from '../client/resource-type.ts'
import { LatestSnapshot } from './latest-snapshot.ts'

it('retries a forbidden list of Secrets once a minute, and treats no Secret as missing', async () => {
  const clock = new FakeClock()
  const requested: string[] = []
  const listAll = async ({ plural }: ResourceType) => {
    requested.push(plural)
    if (plural === 'secrets') throw new CarillonError('API_FORBIDDEN', 'may not list secrets')
    return { items: [], resourceVersion: '1' }
  }
  const latest = new LatestSnapshot({
    client: { listAll } as unknown as Client,
    namespace: 'metallb-system',
    current: () => emptySnapshot,
    clock,
    log: silentLogger,
    timeoutMs: 1000,
  })
  const secretRequests = (): number => requested.filter(plural => plural === 'secrets').length
  for (let i = 0; i < 3; i++) {
    const { problems } = await latest.read()
    expect(problems).toMatchObject([
      { kind: 'Secret', message: expect.stringContaining('may not be listed') },
    ])
  }
  expect(secretRequests()).toBe(1)
  expect(requested.filter(plural => plural === 'ipaddresspools')).toHaveLength(3)
  clock.advance(60_000)
  await latest.read()
  expect(secretRequests()).toBe(2)
})

it('lists only the metadata of Nodes, from the cache of the API server', async () => {
  const clock = new FakeClock()
  const metadata = { name: 'n', labels: { rack: 'a' }, resourceVersion: '3' }
  const requests: ListOptions[] = []
  const listAll = async ({ plural }: ResourceType, options: ListOptions) => {
    if (plural !== 'nodes') return { items: [], resourceVersion: '3' }
    requests.push(options)
    const partial = { apiVersion: 'meta.k8s.io/v1', kind: 'PartialObjectMetadata', metadata }
    return { items: [partial], resourceVersion: '3' }
  }
  const latest = new LatestSnapshot({
    client: { listAll } as unknown as Client,
    namespace: 'metallb-system',
    current: () => emptySnapshot,
    clock,
    log: silentLogger,
    timeoutMs: 1000,
  })
  const { nodes, problems } = await latest.read()
  expect(requests).toMatchObject([{ metadataOnly: true, resourceVersion: '0' }])
  expect(nodes).toMatchObject([{ kind: 'Node', metadata: { name: 'n', labels: { rack: 'a' } } }])
  expect(problems).toEqual([])
})

it('keeps translated objects unless a stored object has the same name', async () => {
  const pool = (name: string, address: string): object => ({
    apiVersion: 'metallb.io/v1beta1',
    kind: 'IPAddressPool',
    metadata: { name, namespace: 'metallb-system', resourceVersion: '1' },
    spec: { addresses: [address] },
  })
  const parsed = (object: object): IPAddressPool => parseResource(object)?.resource as IPAddressPool
  const foreign = [parsed(pool('a', '192.0.2.1/32')), parsed(pool('b', '192.0.2.2/32'))]
  const gone = parsed(pool('c', '192.0.2.3/32'))
  const listAll = async ({ plural }: ResourceType) => ({
    items: plural === 'ipaddresspools' ? [pool('b', '192.0.2.9/32')] : [],
    resourceVersion: '1',
  })
  const latest = new LatestSnapshot({
    client: { listAll } as unknown as Client,
    namespace: 'metallb-system',
    current: () => ({ ...emptySnapshot, pools: [...foreign, gone] }),
    isStored: (_, object) => object === gone,
    clock: new FakeClock(),
    log: silentLogger,
    timeoutMs: 1000,
  })
  const { pools } = await latest.read()
  expect(pools.map(({ spec }) => spec.addresses.join()).toSorted()).toEqual(['192.0.2.1/32', '192.0.2.9/32'])
})
