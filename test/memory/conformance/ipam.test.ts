import { CarillonError } from '@carillon/core'
import { Controller, type Ipam, KubernetesSource, LeaderElection } from '@carillon/kubernetes'
import { afterEach, expect, it } from 'vitest'
import type { Json } from '../../support/api-server/json.ts'
import { KubeFixture } from '../../support/api-server/kube-fixture.ts'
import { until } from '../../support/api-server/until.ts'

const open: AsyncDisposable[] = []
afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one[Symbol.asyncDispose]()
})

/** An IPAM with two addresses that can be made unavailable. */
class TwoAddresses implements Ipam {
  readonly names = new Map<string, string>()
  isUnavailable = true

  async list(): Promise<ReadonlyMap<string, string>> {
    if (this.isUnavailable) throw new CarillonError('IPAM_UNAVAILABLE', 'it is away')
    return this.names
  }

  async take(name: string): Promise<string> {
    const address = ['192.0.2.7', '192.0.2.8'].find(one => !this.names.has(one))
    if (address === undefined) throw new CarillonError('IPAM_REFUSED', 'it has no address left')
    this.names.set(address, name)
    return address
  }

  async keep(name: string, address: string): Promise<void> {
    this.names.set(address, name)
  }

  async giveBack(_name: string, address: string): Promise<void> {
    this.names.delete(address)
  }

  async [Symbol.asyncDispose](): Promise<void> {}
}

it('assigns IPs from an IPAM, emits events while it is unavailable or full, and reuses released IPs', async () => {
  const fixture = await KubeFixture.begin()
  open.push(fixture)
  const { client, namespace, clock, random, log, metrics, server } = fixture
  const ipam = new TwoAddresses()
  await server.store.create({
    apiVersion: 'metallb.io/v1beta1',
    kind: 'IPAddressPool',
    metadata: { name: 'public', namespace, annotations: { 'carillon.io/addresses-from': 'ipam' } },
    spec: { addresses: ['192.0.2.0/24'] },
  })
  for (const name of ['a', 'b', 'c']) await fixture.service(name)
  const common = { client, namespace, clock, random, log, metrics }
  const source = new KubernetesSource({ ...common, kinds: ['services', 'namespaces', 'pools', 'nodes'] })
  const election = new LeaderElection({ ...common, name: 'carillon-controller', identity: 'a' })
  const controller = new Controller({ ...common, source, election, ipam: { ipam, cluster: 'prod' } })
  open.push(source, election, controller)
  await controller.start()

  const addressOf = async (name: string): Promise<string | undefined> => {
    const service = await server.store.get<Json>({
      apiVersion: 'v1',
      kind: 'Service',
      namespace: 'default',
      name,
    })
    return service.status?.loadBalancer?.ingress?.[0]?.ip
  }
  const hasEvent = (name: string, why: string) => async (): Promise<boolean> =>
    (await server.store.list<Json>({ apiVersion: 'v1', kind: 'Event', namespace: 'default' })).some(
      ({ involvedObject, message }) => involvedObject.name === name && message.includes(why),
    )
  await until(hasEvent('a', 'from the IPAM: it is away'), clock, 20)
  ipam.isUnavailable = false
  await until(async () => (await addressOf('a')) === '192.0.2.7', clock, 20)
  await until(async () => (await addressOf('b')) === '192.0.2.8', clock, 20)
  await until(hasEvent('c', 'from the IPAM: it has no address left'), clock, 20)
  expect([...ipam.names.values()]).toEqual(['a.default.prod', 'b.default.prod'])

  await server.store.delete({ apiVersion: 'v1', kind: 'Service', namespace: 'default', name: 'a' })
  await until(async () => (await addressOf('c')) === '192.0.2.7', clock, 1000)
})
