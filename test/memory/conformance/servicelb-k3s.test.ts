import { resourceTypes } from '@carillon/kubernetes'
import { findK3sDaemonSets } from '@carillon/kubernetes/servicelb'
import { afterEach, expect, it } from 'vitest'
import { ServiceLBFixture } from '../../support/api-server/node-addresses.ts'
import { until } from '../../support/api-server/until.ts'

const open: AsyncDisposable[] = []
afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one[Symbol.asyncDispose]()
})

const prefix = 'svccontroller.k3s.cattle.io'

/** Creates the DaemonSet that K3s ServiceLB runs for a Service. */
async function serve({ fixture }: ServiceLBFixture, service: string): Promise<void> {
  const labels = { app: `svclb-${service}-0a1b2c3d` }
  await fixture.server.store.create({
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: {
      name: labels.app,
      namespace: 'kube-system',
      labels: {
        [`${prefix}/svcname`]: service,
        [`${prefix}/svcnamespace`]: 'default',
        [`${prefix}/nodeselector`]: 'false',
      },
    },
    spec: {
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: { containers: [{ name: 'lb-tcp-80', image: 'rancher/klipper-lb:v0.4.17' }] },
      },
    },
  })
}

/** Writes a status as ServiceLB does. */
async function publish({ fixture }: ServiceLBFixture, name: string, ...addresses: string[]): Promise<void> {
  const ingress = addresses.map(ip => ({ ip }))
  const service = { namespace: 'default', name, subresource: 'status' }
  await fixture.client.patch(resourceTypes.services, service, { status: { loadBalancer: { ingress } } })
}

it('leaves Services without a class to K3s ServiceLB while it runs, with a warning', async () => {
  const cluster = await ServiceLBFixture.begin()
  open.push(cluster)
  const { fixture } = cluster
  const { clock, log, server } = fixture
  await server.store.apply([{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'kube-system' } }])
  await cluster.addNode('n1', '10.0.0.1')
  await cluster.addNode('n2', '10.0.0.2')
  await fixture.service('web')
  await serve(cluster, 'web')
  await publish(cluster, 'web', '10.0.0.2')
  const one = await cluster.run()
  await until(() => one.status().services.length > 0, clock)
  await one.idle()
  expect(one.status()).toMatchObject({
    k3sDaemonSets: ['kube-system/svclb-web-0a1b2c3d'],
    services: [
      { service: 'default/web', addresses: [], reason: expect.stringContaining('disable: [servicelb]') },
    ],
  })
  expect(await findK3sDaemonSets(fixture.client)).toEqual(['kube-system/svclb-web-0a1b2c3d'])
  expect(log.lines.filter(({ level }) => level === 'warn')).toHaveLength(1)
  const events = await fixture.client.list(resourceTypes.events, { namespace: 'default' })
  expect(events.items).toMatchObject([{ type: 'Warning', involvedObject: { name: 'web' } }])
  await publish(cluster, 'web')
  await publish(cluster, 'web', '10.0.0.1')
  await one.idle()
  expect(await cluster.of('web')).toBe('10.0.0.1')
  // K3s deletes its DaemonSets when ServiceLB is disabled.
  await fixture.client.delete(resourceTypes.daemonSets, {
    namespace: 'kube-system',
    name: 'svclb-web-0a1b2c3d',
  })
  await until(async () => (await cluster.of('web')) === '10.0.0.1 10.0.0.2', clock)
  expect(one.status()).not.toHaveProperty('k3sDaemonSets')
})

it('removes only the finalizer that K3s ServiceLB left on Services without a class', async () => {
  const cluster = await ServiceLBFixture.begin()
  open.push(cluster)
  const { fixture } = cluster
  const { clock, client } = fixture
  const finalizer = 'service.kubernetes.io/load-balancer-cleanup'
  const others = 'example.com/other'
  await cluster.addNode('n1', '10.0.0.1', { labels: { 'node.kubernetes.io/instance-type': 'k3s' } })
  const left: Readonly<Record<string, object>> = {
    web: { ports: [{ port: 80 }] },
    deleted: { ports: [{ port: 81 }] },
    classed: { ports: [{ port: 82 }], loadBalancerClass: 'example.com/cloud' },
  }
  for (const [name, spec] of Object.entries(left)) {
    await fixture.service(name, spec)
    const finalizers = name === 'web' ? [finalizer, others] : [finalizer]
    await client.patch(resourceTypes.services, { namespace: 'default', name }, { metadata: { finalizers } })
  }
  await client.delete(resourceTypes.services, { namespace: 'default', name: 'deleted' })
  expect(await cluster.stored('deleted')).toBeDefined()
  await cluster.run()
  await until(async () => (await cluster.stored('deleted')) === undefined, clock)
  const finalizersOf = async (name: string): Promise<unknown> =>
    (await cluster.stored(name))?.metadata.finalizers
  await until(async () => !((await finalizersOf('web')) as string[]).includes(finalizer), clock)
  expect(await finalizersOf('web')).toEqual([others])
  expect(await finalizersOf('classed')).toEqual([finalizer])
})

it('keeps the finalizer where a cloud controller may own it', async () => {
  const cluster = await ServiceLBFixture.begin()
  open.push(cluster)
  const { fixture } = cluster
  await cluster.addNode('n1', '10.0.0.1', { labels: { 'node.kubernetes.io/instance-type': 'm5.large' } })
  await fixture.service('web')
  const finalizers = ['service.kubernetes.io/load-balancer-cleanup']
  await fixture.client.patch(
    resourceTypes.services,
    { namespace: 'default', name: 'web' },
    { metadata: { finalizers } },
  )
  const one = await cluster.run()
  await until(async () => (await cluster.of('web')) === '10.0.0.1', fixture.clock)
  await fixture.clock.advanceAsync(60_000)
  await one.idle()
  expect((await cluster.stored('web'))?.metadata.finalizers).toEqual(finalizers)
})
