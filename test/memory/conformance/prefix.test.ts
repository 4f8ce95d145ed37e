import { Controller, KubernetesSource, LeaderElection } from '@carillon/kubernetes'
import type { LinkAddress } from '@carillon/runtime'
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

const addressesWith = (...prefixes: readonly string[]): readonly LinkAddress[] =>
  prefixes.map(prefix => ({ address: `${prefix}7`, prefixLength: 64, scope: 'global', usable: true }))
const [before, after] = ['2001:db8:1::', '2001:db8:2::'] as const

it('a Service gains a new IPv6 prefix within 3 s, and keeps an old prefix until no Ready node has it', async () => {
  const fixture = keep(await KubeFixture.begin({ serviceCidrs: ['fd00:96::/112'] }))
  const { server, client, namespace, clock, random, log, metrics } = fixture
  const ready = (name: string, status: string): Json => ({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name },
    status: { conditions: [{ type: 'Ready', status }] },
  })
  for (const name of ['a', 'b']) await server.store.create(ready(name, 'True'))
  await server.store.create({
    apiVersion: 'metallb.io/v1beta1',
    kind: 'IPAddressPool',
    metadata: { name: 'home', namespace, annotations: { 'carillon.io/prefix-of': 'eth0' } },
    spec: { addresses: ['::1:0/112'] },
  })
  await fixture.service('web')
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
  const hosts = ['a', 'b'].map(name => hostOf(fixture, name))
  const give = (...prefixes: readonly string[]) => {
    for (const host of hosts) host.setLink({ name: 'eth0', addresses: addressesWith(...prefixes) })
  }
  give(before)
  for (const host of hosts) await startSpeaker(fixture, host.name, keep, undefined, host)
  await Promise.all([controller.start(), until(() => controller.status().allocating, clock, 100)])

  const has = async (...addresses: readonly string[]): Promise<void> => {
    const name = { apiVersion: 'v1', kind: 'Service', namespace: 'default', name: 'web' }
    const ingress = async (): Promise<readonly { readonly ip: string }[]> =>
      (await server.store.get<Json>(name))?.status?.loadBalancer?.ingress ?? []
    await until(async () => (await ingress()).map(({ ip }) => ip).join() === addresses.join(), clock, 20)
  }
  await has('2001:db8:1::1:0')
  const changedAt = clock.now()
  give(before, after)
  await has('2001:db8:2::1:0', '2001:db8:1::1:0')
  expect(clock.now() - changedAt).toBeLessThan(3000)
  hosts[0]?.setLink({ name: 'eth0', addresses: addressesWith(after) })
  await server.store.updateStatus(ready('b', 'Unknown'))
  await has('2001:db8:2::1:0')
})
