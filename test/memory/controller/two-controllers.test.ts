import { Allocator, ConfigParser } from '@carillon/core'
import { connect, KubernetesSource, LeaderElection, ServiceStatusWriter } from '@carillon/kubernetes'
import { afterEach, expect, it } from 'vitest'
import type { Json } from '../../support/api-server/json.ts'
import { KubeFixture } from '../../support/api-server/kube-fixture.ts'
import { TcpProxy } from '../../support/api-server/tcp-proxy.ts'
import { until } from '../../support/api-server/until.ts'

const open: AsyncDisposable[] = []
afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one[Symbol.asyncDispose]()
})

function keep<T extends AsyncDisposable>(one: T): T {
  open.push(one)
  return one
}

/** The example controller from the README, which allocates while it is the leader. */
async function controller(fixture: KubeFixture, identity: string) {
  const { namespace, clock, random } = fixture
  const proxy = keep(await TcpProxy.to(fixture.server.url))
  const { client } = await connect({
    kubeconfig: { getCurrentCluster: () => ({ server: proxy.url }), applyToHTTPSOptions: async () => {} },
  })
  keep(client)
  const world = { client, namespace, clock, random }
  const source = keep(new KubernetesSource({ ...world, kinds: ['services', 'namespaces', 'pools', 'nodes'] }))
  const election = keep(new LeaderElection({ ...world, name: 'controller', identity }))
  const writer = keep(
    new ServiceStatusWriter({
      ...world,
      mayWrite: () => election.leading,
      versionOf: service => source.versionOf('services', service),
    }),
  )
  const parser = new ConfigParser()
  let allocator: Allocator | undefined
  const reconcile = (): void => {
    const { config } = parser.parse(source.current())
    if (!config || !allocator) return
    const { services, namespaces } = source.current()
    const allocation = allocator.update({ services, namespaces, config })
    writer.reconcile(services, allocation.services, allocation.changed)
  }
  source.events.on('snapshot:changed', reconcile)
  election.events.on('leader:lost', () => {
    allocator = undefined
    writer.hold()
  })
  election.events.on('leader:elected', term => {
    void source.refresh().then(() => {
      if (term.aborted) return
      allocator = new Allocator()
      reconcile()
      writer.resume()
    })
  })
  await source.start()
  election.start()
  return {
    proxy,
    election,
    source,
    client,
    async kill() {
      for (const one of [writer, election, source, client]) await one[Symbol.asyncDispose]()
    },
  }
}

/** Returns the IP of each Service, and asserts that no IP is assigned twice. */
async function addresses(fixture: KubeFixture): Promise<ReadonlyMap<string, string>> {
  const services = await fixture.server.store.list<Json>({
    apiVersion: 'v1',
    kind: 'Service',
    namespace: 'default',
  })
  const found = new Map<string, string>()
  for (const { metadata, status } of services) {
    const address: string | undefined = status?.loadBalancer?.ingress?.[0]?.ip
    if (address === undefined) continue
    expect([...found.values()]).not.toContain(address)
    found.set(metadata.name, address)
  }
  return found
}

it('no IP is assigned twice when the leader is isolated, stopped or killed', async () => {
  const fixture = keep(await KubeFixture.begin())
  await fixture.pool('first', '192.0.2.0/24')
  let made = 0
  const more = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i++) await fixture.service(`s${made++}`)
  }
  const served = async (): Promise<void> => {
    await until(async () => (await addresses(fixture)).size === made, fixture.clock, 50)
  }
  await more(10)
  const a = await controller(fixture, 'a')
  await until(() => a.election.leading, fixture.clock, 50)
  const b = await controller(fixture, 'b')
  await served()
  const first = await addresses(fixture)

  // The leader is isolated with work pending, and the standby takes over.
  await more(5)
  a.proxy.cut()
  await more(5)
  await until(() => b.election.leading, fixture.clock, 50)
  expect(a.election.leading).toBe(false)
  await served()

  // The former leader reconnects with stale state, and leads again when the current leader releases the
  // Lease.
  await more(5)
  a.proxy.restore()
  await served()
  await b.election.leave()
  await until(() => a.election.leading, fixture.clock, 50)
  await more(5)
  await served()

  // The leader is killed, and a new controller takes over.
  const c = await controller(fixture, 'c')
  await until(() => c.election.status().holder === 'a', fixture.clock, 50)
  await more(5)
  await a.kill()
  await served()
  expect(c.election.leading).toBe(true)

  // All Services kept their addresses, and each cost one write.
  const last = await addresses(fixture)
  for (const [name, address] of first) expect(last.get(name)).toBe(address)
  expect(fixture.server.requests.writes('services/status')).toBe(made)
})
