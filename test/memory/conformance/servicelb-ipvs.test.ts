import { resourceTypes } from '@carillon/kubernetes'
import type { NewObject } from '@carillon/test-apiserver'
import { afterEach, expect, it } from 'vitest'
import { ServiceLBFixture } from '../../support/api-server/node-addresses.ts'
import { until } from '../../support/api-server/until.ts'

const open: AsyncDisposable[] = []
afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one[Symbol.asyncDispose]()
})

const kubeProxy = { name: 'kube-proxy', namespace: 'kube-system' }

const configMap = (mode: string): NewObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: kubeProxy,
  data: { 'config.conf': `kind: KubeProxyConfiguration\nmode: "${mode}"\nipvs:\n  strictARP: true\n` },
})

const nodeWith = (key: string, args: readonly string[]): NewObject => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: 'n9', annotations: { [key]: JSON.stringify(args) } },
})

const podWith = (args: readonly string[]): NewObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { ...kubeProxy, labels: { 'k8s-app': 'kube-proxy' } },
  spec: { containers: [{ name: 'kube-proxy', image: 'kube-proxy', command: ['kube-proxy', ...args] }] },
})

/** A cluster of one node and one Service. */
async function begin(...objects: readonly NewObject[]): Promise<ServiceLBFixture> {
  const cluster = await ServiceLBFixture.begin()
  open.push(cluster)
  for (const object of objects) await cluster.fixture.server.store.create(object)
  await cluster.addNode('n1', '10.0.0.1')
  await cluster.fixture.service('web')
  return cluster
}

it.each([
  ['ConfigMap kube-system/kube-proxy', configMap('ipvs')],
  ['Node n9', nodeWith('k3s.io/node-args', ['server', '--kube-proxy-arg', 'proxy-mode=ipvs'])],
  ['Node n9', nodeWith('rke2.io/node-args', ['agent', '--kube-proxy-arg=proxy-mode=ipvs'])],
  ['Pod kube-system/kube-proxy', podWith(['--proxy-mode=ipvs'])],
])('publishes no IPs if %s shows that kube-proxy uses IPVS', async (sign, object) => {
  const cluster = await begin(object)
  await cluster.addNode('n2', '10.0.0.2')
  const { client, clock, log } = cluster.fixture
  const one = await cluster.run()
  await until(async () => {
    const { items } = await client.list(resourceTypes.events, { namespace: 'default' })
    return items.some(one => JSON.stringify(one).includes('kube-proxy uses IPVS'))
  }, clock)
  expect(await cluster.of('web')).toBe('')
  const reason = expect.stringContaining(`kube-proxy uses IPVS (${sign})`)
  expect(one.status()).toMatchObject({ ipvs: [sign], services: [{ addresses: [], reason }] })
  expect(log.lines.filter(({ level }) => level === 'error')).toMatchObject([{ message: reason }])
})

it.each([
  configMap('iptables'),
  configMap('ipvs"\n: ['),
  nodeWith('k3s.io/node-args', ['server', '--kube-proxy-arg', 'proxy-mode=nftables']),
  nodeWith('k3s.io/node-args', ['server', '--kube-proxy-arg', 'ipvs-strict-arp=true']),
])('publishes IPs if nothing indicates IPVS', async object => {
  const cluster = await begin(object)
  const one = await cluster.run()
  await until(async () => (await cluster.of('web')) === '10.0.0.1', cluster.fixture.clock)
  expect(one.status()).not.toHaveProperty('ipvs')
})

it('publishes the IP of a single node under IPVS, until a second node joins', async () => {
  const cluster = await begin(configMap('ipvs'))
  await cluster.run()
  await until(async () => (await cluster.of('web')) === '10.0.0.1', cluster.fixture.clock)
  await cluster.addNode('n2', '10.0.0.2')
  await until(async () => (await cluster.of('web')) === '', cluster.fixture.clock)
})

it('withdraws IPs when the mode changes to IPVS, and republishes them only after its own restart', async () => {
  const cluster = await begin(configMap('iptables'))
  const { client, clock } = cluster.fixture
  await cluster.addNode('n2', '10.0.0.2')
  const one = await cluster.run()
  await until(async () => (await cluster.of('web')) === '10.0.0.1 10.0.0.2', clock)
  await client.patch(resourceTypes.configMaps, kubeProxy, configMap('ipvs'))
  await until(async () => (await cluster.of('web')) === '', clock)
  // kube-proxy may still be running with the previous configuration.
  await client.patch(resourceTypes.configMaps, kubeProxy, configMap('nftables'))
  for (let i = 0; i < 100; i++) await clock.advanceAsync(100)
  expect(await cluster.of('web')).toBe('')
  await one[Symbol.asyncDispose]()
  await cluster.run('two')
  await until(async () => (await cluster.of('web')) === '10.0.0.1 10.0.0.2', clock)
})
