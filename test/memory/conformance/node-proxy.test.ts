import { Controller, KubernetesSource, LeaderElection, resourceTypes } from '@carillon/kubernetes'
import { SnapshotTranslator } from '@carillon/openelb'
import { afterEach, expect, it } from 'vitest'
import { ServiceLBFixture } from '../../support/api-server/node-addresses.ts'
import { until } from '../../support/api-server/until.ts'
import { openElbKinds, openElbObject } from '../../support/openelb-kinds.ts'

const open: AsyncDisposable[] = []
afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one[Symbol.asyncDispose]()
})

const domain = 'node-proxy.openelb.kubesphere.io'

it("a Service with OpenELB's node-proxy annotation gets node IPs in its status and annotations", async () => {
  const cluster = await ServiceLBFixture.begin()
  open.push(cluster)
  const { clock, client, server } = cluster.fixture
  await cluster.addNode('n1', '10.0.0.1')
  await cluster.addNode('n2', '10.0.0.2', { labels: { [`${domain}/exclude-node`]: '' } })
  await cluster.addNode('n3', '10.0.0.3')
  const metadata = { name: 'web', namespace: 'default' }
  const annotations = { 'lb.kubesphere.io/v1alpha1': 'openelb', [`${domain}/type`]: 'daemonset' }
  await server.store.create({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { ...metadata, annotations },
    spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
  })
  const one = await cluster.run()
  const annotated = async (): Promise<string | undefined> =>
    (await cluster.stored('web'))?.metadata.annotations[`${domain}/internal-ip`]
  await until(async () => (await annotated()) === '10.0.0.1,10.0.0.3', clock, 10)
  expect(await cluster.of('web')).toBe('10.0.0.1 10.0.0.3')
  await client.patch(resourceTypes.services, metadata, {
    metadata: { annotations: { [`${domain}/type`]: 'deployment' } },
  })
  await until(async () => (await cluster.of('web')) === '10.0.0.1', clock, 10)
  await until(async () => (await annotated()) === '10.0.0.1', clock, 10)
  await one.idle()
  const writes = server.requests.count('patch', 'services/status')
  await clock.advanceAsync(60_000)
  expect(server.requests.count('patch', 'services/status')).toBe(writes)
})

it('node-proxy Services get node IPs alongside Services that get IPs from an Eip', async () => {
  const cluster = await ServiceLBFixture.begin()
  open.push(cluster)
  const { client, clock, namespace, random, server } = cluster.fixture
  for (const kind of openElbKinds) await server.store.create(kind)
  const eip = { address: '192.0.2.0/30', protocol: 'layer2', interface: 'eth0' }
  await server.store.create(openElbObject('Eip', 'lan', eip))
  await cluster.addNode('n1', '10.0.0.1')
  const openElbAnnotation = { 'lb.kubesphere.io/v1alpha1': 'openelb' }
  const services = {
    pooled: { ...openElbAnnotation, 'eip.openelb.kubesphere.io/v1alpha2': 'lan' },
    proxied: { ...openElbAnnotation, [`${domain}/type`]: 'deployment' },
  }
  for (const [name, annotations] of Object.entries(services))
    await server.store.create({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name, namespace: 'default', annotations },
      spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
    })
  const common = { client, clock, namespace, random }
  const translation = new SnapshotTranslator({ namespace, process: 'controller' })
  const source = new KubernetesSource({
    ...common,
    kinds: ['services', 'namespaces', 'pools', 'nodes'],
    translation,
  })
  const election = new LeaderElection({ ...common, name: 'carillon-controller', identity: 'pools' })
  const controller = new Controller({ ...common, source, election, alsoPublishedIn: translation })
  open.push(source, election, controller)
  await controller.start()
  const nodes = await cluster.run('nodes', { loadBalancerClass: domain })
  await until(async () => (await cluster.of('pooled')) === '192.0.2.0', clock)
  await until(async () => (await cluster.of('proxied')) === '10.0.0.1', clock)
  await clock.advanceAsync(30_000)
  await Promise.all([nodes.idle(), controller.idle()])
  expect([await cluster.of('pooled'), await cluster.of('proxied')]).toEqual(['192.0.2.0', '10.0.0.1'])
})
