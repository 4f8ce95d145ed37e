import { Controller, KubernetesSource, LeaderElection } from '@carillon/kubernetes'
import { afterEach, expect, it } from 'vitest'
import type { Json } from '../../support/api-server/json.ts'
import { KubeFixture } from '../../support/api-server/kube-fixture.ts'
import { startSpeaker } from '../../support/api-server/speaker.ts'
import { until } from '../../support/api-server/until.ts'

const open: AsyncDisposable[] = []
afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one[Symbol.asyncDispose]()
})
const keep = <T extends AsyncDisposable>(one: T): T => {
  open.push(one)
  return one
}

const apiVersion = 'metallb.io/v1beta1'

/** Returns the simulated milliseconds until `wanted` is truthy. */
async function after(fixture: KubeFixture, wanted: () => unknown): Promise<number> {
  const before = fixture.clock.now()
  await until(wanted, fixture.clock, 20)
  return fixture.clock.now() - before
}

it('an edited or cleared pool status is repaired within a minute, each time', async () => {
  const fixture = keep(await KubeFixture.begin())
  const { client, namespace, clock, random, log, metrics, server } = fixture
  const common = { client, namespace, clock, random, log, metrics }
  await fixture.pool('first', '192.0.2.0/30')
  const source = keep(
    new KubernetesSource({ ...common, kinds: ['services', 'namespaces', 'pools', 'nodes'] }),
  )
  const election = keep(new LeaderElection({ ...common, name: 'carillon-controller', identity: 'a' }))
  await keep(new Controller({ ...common, source, election })).start()
  const pool = (): Promise<Json> =>
    server.store.get<Json>({ apiVersion, kind: 'IPAddressPool', namespace, name: 'first' })
  const isRight = async (): Promise<boolean> => (await pool()).status?.availableIPv4 === 4
  await until(isRight, clock, 20)
  const edited = { assignedIPv4: 7, availableIPv4: 7, assignedIPv6: 7, availableIPv6: 7 }
  for (const status of [edited, undefined]) {
    await server.store.updateStatus({ ...(await pool()), status })
    expect(await isRight()).toBe(false)
    expect(await after(fixture, isRight)).toBeLessThanOrEqual(60_000)
  }
})

it('a deleted ConfigurationState is recreated within a minute', async () => {
  const fixture = keep(await KubeFixture.begin())
  const { store } = fixture.server
  await startSpeaker(fixture, 'node-a', keep)
  const state = {
    apiVersion,
    kind: 'ConfigurationState',
    namespace: fixture.namespace,
    name: 'speaker-node-a',
  }
  const isThere = async (): Promise<boolean> => (await store.get<Json>(state))?.status?.result === 'Valid'
  await until(isThere, fixture.clock, 20)
  await store.delete(state)
  expect(await isThere()).toBe(false)
  expect(await after(fixture, isThere)).toBeLessThanOrEqual(60_000)
})
