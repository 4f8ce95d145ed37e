import { connect, resourceTypes } from '@carillon/kubernetes'
import {
  CoreV1Api,
  CustomObjectsApi,
  KubeConfig,
  makeInformer,
  type V1ConfigMap,
  type V1Service,
} from '@kubernetes/client-node'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type Cluster, startCluster } from '../../support/api-server/cluster.ts'
import { eventually } from '../../support/eventually.ts'

/** The Service operations on which the two clients are compared. */
interface ServiceClient {
  create(body: V1Service): Promise<unknown>
  get(name: string): Promise<unknown>
  list(labelSelector: string): Promise<unknown>
  replace(name: string, body: V1Service): Promise<unknown>
  delete(name: string): Promise<unknown>
}

/** Returns the response with server-generated values replaced by their types, or the HTTP status of an error. */
async function answerOf(request: Promise<unknown>): Promise<unknown> {
  try {
    const fresh = [
      ...['uid', 'resourceVersion', 'creationTimestamp', 'managedFields'],
      ...['clusterIP', 'clusterIPs', 'nodePort'],
    ]
    return JSON.parse(JSON.stringify((await request) ?? null), (key, value) =>
      fresh.includes(key) ? typeof value : value,
    )
  } catch (error) {
    const { code, details } = error as { code: unknown; details?: { status?: unknown } }
    return details?.status ?? code
  }
}

let cluster: Cluster
let config: KubeConfig
let namespace: string

beforeAll(async () => {
  cluster = await startCluster({ tls: true, authorize: true })
  namespace = await cluster.namespace()
  config = new KubeConfig()
  config.loadFromString(cluster.kubeconfig())
})
afterAll(() => cluster[Symbol.asyncDispose]())

describe('@kubernetes/client-node', () => {
  it('creates, reads, updates and deletes an object', async () => {
    const core = config.makeApiClient(CoreV1Api)
    const name = 'object'
    await core.createNamespacedConfigMap({ namespace, body: { metadata: { name }, data: { a: '1' } } })
    const read = await core.readNamespacedConfigMap({ namespace, name })
    expect(read.data).toEqual({ a: '1' })
    const replaced = await core.replaceNamespacedConfigMap({
      namespace,
      name,
      body: { ...read, data: { a: '2' } },
    })
    expect(replaced.data).toEqual({ a: '2' })
    await expect(
      core.replaceNamespacedConfigMap({ namespace, name, body: { ...read, data: { a: '3' } } }),
    ).rejects.toMatchObject({ code: 409 })
    await core.deleteNamespacedConfigMap({ namespace, name })
    await expect(core.readNamespacedConfigMap({ namespace, name })).rejects.toMatchObject({ code: 404 })
  })

  it('an informer receives add, update and delete events', async () => {
    const core = config.makeApiClient(CoreV1Api)
    const seen: string[] = []
    const informer = makeInformer<V1ConfigMap>(
      config,
      `/api/v1/namespaces/${namespace}/configmaps`,
      () => core.listNamespacedConfigMap({ namespace, labelSelector: 'cached' }),
      'cached',
    )
    for (const event of ['add', 'update', 'delete'] as const)
      informer.on(event, object => seen.push(`${event} ${object.metadata?.name} ${object.data?.a ?? ''}`))
    const labels = { cached: 'yes' }
    await core.createNamespacedConfigMap({
      namespace,
      body: { metadata: { name: 'one', labels }, data: { a: '1' } },
    })
    await informer.start()
    await core.createNamespacedConfigMap({ namespace, body: { metadata: { name: 'two', labels } } })
    await core.replaceNamespacedConfigMap({
      namespace,
      name: 'one',
      body: { metadata: { name: 'one', labels }, data: { a: '2' } },
    })
    await core.deleteNamespacedConfigMap({ namespace, name: 'two' })
    await eventually(
      'four informer events',
      async () => seen,
      events => events.length >= 4,
    )
    await informer.stop()
    expect(seen).toEqual(['add one 1', 'add two ', 'update one 2', 'delete two '])
  })

  it('reads custom resources', async () => {
    const custom = config.makeApiClient(CustomObjectsApi)
    const group = 'apiextensions.k8s.io'
    const list = await custom.listClusterCustomObject({
      group,
      version: 'v1',
      plural: 'customresourcedefinitions',
    })
    expect(list).toMatchObject({ kind: 'CustomResourceDefinitionList', items: [] })
  })

  it("gets the same responses as Carillon's client for the same requests", async () => {
    const core = config.makeApiClient(CoreV1Api)
    const { client } = await connect({ kubeconfig: config })
    const { services } = resourceTypes
    const theirs: ServiceClient = {
      create: body => core.createNamespacedService({ namespace, body }),
      get: name => core.readNamespacedService({ namespace, name }),
      list: async labelSelector => (await core.listNamespacedService({ namespace, labelSelector })).items,
      replace: (name, body) => core.replaceNamespacedService({ namespace, name, body }),
      delete: async name => void (await core.deleteNamespacedService({ namespace, name })),
    }
    const ours: ServiceClient = {
      create: body => client.create(services, body as never),
      get: name => client.get(services, { namespace, name }),
      list: async labelSelector => (await client.listAll(services, { namespace, labelSelector })).items,
      replace: (name, body) => client.update(services, { namespace, name }, body as never),
      delete: name => client.delete(services, { namespace, name }),
    }
    const name = 'same'
    const body = (port: number, more: object = {}): V1Service => ({
      metadata: { namespace, name, labels: { same: 'yes' }, ...more },
      spec: { type: 'LoadBalancer', ports: [{ port }] },
    })
    const answers = async (one: ServiceClient): Promise<readonly unknown[]> => {
      const steps = [
        () => one.get(name),
        () => one.create(body(80)),
        () => one.create(body(80)),
        () => one.replace(name, body(81, { resourceVersion: '1' })),
        () => one.get(name),
        () => one.list('same=yes'),
        () => one.list('same=no'),
        () => one.delete(name),
        () => one.delete(name),
      ]
      const all: unknown[] = []
      for (const step of steps) all.push(await answerOf(step()))
      return all
    }
    const expected = await answers(theirs)
    expect(expected.filter(one => typeof one === 'number')).toEqual([404, 409, 409, 404])
    expect(await answers(ours)).toEqual(expected)
    await client[Symbol.asyncDispose]()
  })

  it('connect() accepts its KubeConfig', async () => {
    const { client } = await connect({ kubeconfig: config })
    const found = await client.get(resourceTypes.namespaces, { name: namespace })
    await client[Symbol.asyncDispose]()
    expect(found.metadata.name).toBe(namespace)
  })
})
