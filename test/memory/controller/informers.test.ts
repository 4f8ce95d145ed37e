import { arp } from '@carillon/arp'
import { announcerContext, followInformer, informerSource, MemorySource, Speaker } from '@carillon/core'
import { parseResource } from '@carillon/model'
import { systemClock } from '@carillon/runtime'
import { MemoryNetwork, RecordingLogger, seededRandom } from '@carillon/runtime/testing'
import { KubeApiServer } from '@carillon/test-apiserver'
import {
  CoreV1Api,
  CustomObjectsApi,
  DiscoveryV1Api,
  KubeConfig,
  makeInformer,
} from '@kubernetes/client-node'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'

let server: KubeApiServer
let config: KubeConfig
let core: CoreV1Api
let log: RecordingLogger
/** The node names of each `onList` call. */
let lists: string[]

beforeEach(async () => {
  server = await KubeApiServer.start({ tls: true })
  config = new KubeConfig()
  config.loadFromString(server.kubeconfig())
  core = config.makeApiClient(CoreV1Api)
  log = new RecordingLogger()
  lists = []
})
afterEach(() => server.close())

const node = (name: string) => ({ apiVersion: 'v1', kind: 'Node', name })
const addNodes = (...names: string[]) =>
  server.store.apply(names.map(name => ({ apiVersion: 'v1', kind: 'Node', metadata: { name } })))
const nodes = () => makeInformer(config, '/api/v1/nodes', () => core.listNode())
const follow = (informer = nodes()) =>
  followInformer(
    informer,
    list =>
      lists.push(
        list
          .map(({ metadata }) => metadata?.name)
          .sort()
          .join(),
      ),
    { log },
  )
const listed = (names: string) =>
  eventually(
    `the list ${names}`,
    () => lists.at(-1),
    last => last === names,
  )
const warned = () => eventually('a warning', () => log.lines.find(({ level }) => level === 'warn'))
const watches = (count: number) =>
  eventually(
    `${count} watches`,
    () => server.watches,
    open => open === count,
  )

it('reports an empty list, and closes its watch', async () => {
  const subscription = follow()
  await subscription.synced
  expect(lists).toEqual([''])
  await subscription.close()
  await watches(0)
  expect(log.lines).toEqual([])
})

it('reports nothing until the API server is up, and then the complete list', async () => {
  await addNodes('a', 'b', 'c')
  await server.faults.down()
  await using subscription = follow()
  await warned()
  expect(lists).toEqual([])
  await server.faults.up()
  await subscription.synced
  expect(lists).toEqual(['a,b,c'])
})

it('keeps the list during an outage, and resumes with one watch', async () => {
  await addNodes('a')
  await using subscription = follow()
  await subscription.synced
  await server.faults.down()
  await warned()
  await addNodes('b')
  expect(lists).toEqual(['a'])
  await server.faults.up()
  await listed('a,b')
  expect(server.watches).toBe(1)
})

it('lists again after its watch has expired, without a partial list', async () => {
  await addNodes('a', 'b')
  await using subscription = follow()
  await subscription.synced
  await server.faults.down()
  await server.store.delete(node('a'))
  await addNodes('c', 'd')
  server.faults.compact()
  await server.faults.up()
  await listed('b,c,d')
  expect(lists).toEqual(['a,b', 'b,c,d'])
  expect(server.requests.count('list', 'nodes')).toBe(2)
  await watches(1)
})

it('reports the list although the watch fails', async () => {
  await addNodes('a')
  server.faults.internalErrors(1000, { verb: 'watch' })
  await using subscription = follow()
  await subscription.synced
  expect(lists).toEqual(['a'])
})

it('leaves no watch open if it is closed during the first list request', async () => {
  const subscription = follow()
  await subscription.close()
  await expect(subscription.synced).rejects.toMatchObject({ name: 'AbortError' })
  await eventually(
    'the watch request',
    () => server.requests.count('watch', 'nodes'),
    count => count === 1,
  )
  await watches(0)
  expect(lists).toEqual([])
})

it('logs an error of onList, and continues', async () => {
  await using subscription = followInformer(
    nodes(),
    list => {
      lists.push(String(list.length))
      throw new Error('a bug')
    },
    { log },
  )
  await subscription.synced
  await addNodes('a')
  await listed('1')
  expect(log.lines[0]).toMatchObject({ level: 'error', fields: { err: { message: 'a bug' } } })
})

it('parses typed objects, lists and list items like their JSON', async () => {
  await addNodes('a')
  const expected = parseResource(await server.store.get(node('a')))
  expect(expected?.resource?.metadata.creationTimestamp).toBeDefined()
  const list = await core.listNode()
  expect(parseResource(await core.readNode({ name: 'a' }))).toEqual(expected)
  expect(parseResource(list.items[0])).toEqual(expected)
  expect(new MemorySource(list).current().nodes).toEqual([expected?.resource])
  const all = [list, await core.listServiceForAllNamespaces(), await core.listNamespace()]
  expect(new MemorySource(all).current()).toMatchObject({ services: [{ kind: 'Service' }], problems: [] })
})

/** Installs a CRD without validation, and returns an informer for it. */
async function metallb(kind: string, plural: string) {
  const [group, version] = ['metallb.io', 'v1beta1']
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  await server.store.create({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind, plural },
      versions: [{ name: version, served: true, storage: true, schema }],
    },
  })
  const list = () =>
    config.makeApiClient(CustomObjectsApi).listClusterCustomObject({ group, version, plural })
  return {
    apiVersion: `${group}/${version}`,
    kind,
    informer: makeInformer(config, `/apis/${group}/${version}/${plural}`, list),
  }
}

it('feeds a speaker through outages, and reports an invalid object', async () => {
  const discovery = config.makeApiClient(DiscoveryV1Api)
  await using source = informerSource(
    [
      await metallb('IPAddressPool', 'ipaddresspools'),
      await metallb('L2Advertisement', 'l2advertisements'),
      { apiVersion: 'v1', kind: 'Node', informer: nodes() },
      {
        apiVersion: 'v1',
        kind: 'Service',
        informer: makeInformer(config, '/api/v1/services', () => core.listServiceForAllNamespaces()),
      },
      {
        apiVersion: 'discovery.k8s.io/v1',
        kind: 'EndpointSlice',
        informer: makeInformer(config, '/apis/discovery.k8s.io/v1/endpointslices', () =>
          discovery.listEndpointSliceForAllNamespaces(),
        ),
      },
    ],
    { log },
  )
  const own = (kind: string, name: string, spec: object) => ({
    apiVersion: 'metallb.io/v1beta1',
    kind,
    metadata: { name, namespace: 'default' },
    spec,
  })
  const service = (name: string) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name, namespace: 'default' },
    spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
  })
  const slice = (name: string) => ({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { name, namespace: 'default', labels: { 'kubernetes.io/service-name': name } },
    addressType: 'IPv4',
    endpoints: [{ addresses: ['10.244.0.2'], nodeName: 'a' }],
  })
  await addNodes('a')
  await server.store.apply([
    own('IPAddressPool', 'first', { addresses: ['10.0.0.240/28'] }),
    own('L2Advertisement', 'all', {}),
    service('web'),
    slice('web'),
  ])
  const failures: string[] = []
  const sizes: number[] = []
  source.events.on('source:failed', ({ code }) => failures.push(code))
  source.events.on('snapshot:changed', ({ pools, nodes, services }) =>
    sizes.push(pools.length + nodes.length + services.length),
  )
  const network = new MemoryNetwork({ clock: systemClock, random: seededRandom(1) }).host('a', '10.0.0.1')
  network.setLink({ name: 'eth0' })
  const context = announcerContext({ node: 'a', network })
  const announcer = arp()(context)
  const announced = (count: number) =>
    eventually(
      `${count} addresses`,
      () => announcer.status().length,
      length => length === count,
    )
  await using speaker = new Speaker({
    ...context,
    source,
    version: '1',
    standalone: true,
    announcers: [() => announcer],
  })

  await server.faults.down()
  const started = speaker.start()
  await warned()
  await server.faults.up()
  await started
  expect(sizes).toEqual([4])
  expect(source.current().problems).toEqual([])
  await announced(1)

  const { pools } = source.current()
  await watches(5)
  failures.length = 0
  await server.faults.down()
  await eventually(
    'the failures',
    () => failures.length,
    length => length === 5,
  )
  await server.store.apply([service('mail'), slice('mail')])
  expect(announcer.status()).toHaveLength(1)
  await server.faults.up()
  await announced(2)
  expect(source.current().pools).toBe(pools)

  await server.store.apply([own('IPAddressPool', 'second', { addresses: 'all' })])
  const problem = await eventually('a problem', () => source.current().problems[0])
  expect(problem).toMatchObject({ severity: 'error', name: 'second', field: 'spec.addresses' })
})
