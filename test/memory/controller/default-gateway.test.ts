import { Controller, KubernetesSource, LeaderElection } from '@carillon/kubernetes'
import { afterEach, expect, it } from 'vitest'
import type { Json } from '../../support/api-server/json.ts'
import { KubeFixture } from '../../support/api-server/kube-fixture.ts'
import { hostOf, startSpeaker } from '../../support/api-server/speaker.ts'
import { until } from '../../support/api-server/until.ts'

const open: AsyncDisposable[] = []
afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one[Symbol.asyncDispose]()
})
const keep = <T extends AsyncDisposable>(one: T): T => {
  open.push(one)
  return one
}

it('the controller skips the default gateway that a speaker reports, and follows a change of it', async () => {
  const fixture = keep(await KubeFixture.begin())
  const { server, client, namespace, clock, random, log, metrics } = fixture
  await server.store.create({
    apiVersion: 'metallb.io/v1beta1',
    kind: 'IPAddressPool',
    metadata: { name: 'lan', namespace },
    spec: { addresses: ['192.0.2.1-192.0.2.9'] },
  })
  const common = { client, namespace, clock, random, log, metrics }
  const source = keep(
    new KubernetesSource({
      ...common,
      kinds: ['services', 'namespaces', 'pools', 'nodes'],
      usedAddresses: true,
    }),
  )
  const election = keep(new LeaderElection({ ...common, name: 'carillon-controller', identity: 'one' }))
  const controller = keep(new Controller({ ...common, source, election }))
  const host = hostOf(fixture, 'a')
  host.setLink({
    name: 'eth0',
    addresses: [{ address: '192.0.2.11', prefixLength: 24, scope: 'global', usable: true }],
  })
  host.setGateways([{ link: 'eth0', address: '192.0.2.1' }])
  await startSpeaker(fixture, 'a', keep, undefined, host)
  await Promise.all([controller.start(), until(() => controller.status().allocating, clock, 100)])

  async function ipOfNew(name: string): Promise<string | undefined> {
    await fixture.service(name)
    const ip = async (): Promise<string | undefined> =>
      (await server.store.get<Json>({ apiVersion: 'v1', kind: 'Service', namespace: 'default', name }))
        ?.status?.loadBalancer?.ingress?.[0]?.ip
    await until(async () => (await ip()) !== undefined, clock, 20)
    return ip()
  }

  await until(() => source.current().usedAddresses?.has('192.0.2.11') === true, clock, 20)
  expect([...(source.current().defaultGateways ?? [])]).toEqual([
    ['192.0.2.1', 'the default gateway of node a'],
  ])
  // Speakers read the used IPs to decide what they announce.
  expect(source.current().usedAddresses?.has('192.0.2.1')).toBe(false)
  expect(await ipOfNew('first')).toBe('192.0.2.2')

  host.setGateways([{ link: 'eth0', address: '192.0.2.3' }])
  await until(() => source.current().defaultGateways?.has('192.0.2.3') === true, clock, 100)
  expect([await ipOfNew('second'), await ipOfNew('third')]).toEqual(['192.0.2.1', '192.0.2.4'])
})
