import { readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { type Cluster, startCluster } from '../../support/api-server/cluster.ts'
import { define, served } from '../../support/api-server/define.ts'
import type { Json } from '../../support/api-server/json.ts'
import { eventually } from '../../support/eventually.ts'

const folder = fileURLToPath(new URL('../../../deploy/crds/', import.meta.url))
const ours = readdirSync(folder)
  .filter(name => name.endsWith('.yaml'))
  .map(name => parse(readFileSync(`${folder}${name}`, 'utf8')) as Json)
const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'

let cluster: Cluster
let namespace: string
let widgets: string

beforeAll(async () => {
  cluster = await startCluster()
  namespace = await cluster.namespace()
  await define(cluster.api, widget())
  widgets = `/apis/example.com/v1/namespaces/${namespace}/widgets`
})
afterAll(() => cluster[Symbol.asyncDispose]())

const widgetSpec = {
  type: 'object',
  required: ['size'],
  properties: {
    size: { type: 'integer', format: 'int32', minimum: 1, maximum: 9 },
    color: { type: 'string', enum: ['red', 'blue'], default: 'red' },
    name: { type: 'string', pattern: '^[a-z]+$', minLength: 2, maxLength: 5 },
    tags: { type: 'array', minItems: 1, maxItems: 2, items: { type: 'string' } },
    limits: { type: 'object', additionalProperties: { type: 'integer' } },
    nested: { type: 'object', properties: { on: { type: 'boolean', default: true } } },
    parts: {
      type: 'array',
      maxItems: 5,
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['id'],
      items: {
        type: 'object',
        required: ['id'],
        properties: { id: { type: 'string' }, n: { type: 'integer' } },
      },
    },
    port: { 'x-kubernetes-int-or-string': true },
    free: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
    either: {
      type: 'object',
      properties: { a: { type: 'string' }, b: { type: 'string' } },
      oneOf: [{ required: ['a'] }, { required: ['b'] }],
    },
  },
}

const widget = (): Json => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'widgets.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: {
      plural: 'widgets',
      singular: 'widget',
      kind: 'Widget',
      listKind: 'WidgetList',
      shortNames: ['wd'],
    },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        subresources: { status: {} },
        schema: {
          openAPIV3Schema: {
            type: 'object',
            properties: {
              spec: widgetSpec,
              status: {
                type: 'object',
                properties: { ready: { type: 'boolean' }, note: { type: 'string' } },
              },
            },
          },
        },
      },
      {
        name: 'v1beta1',
        served: true,
        storage: false,
        deprecated: true,
        deprecationWarning: 'example.com/v1beta1 Widget is deprecated',
        schema: {
          openAPIV3Schema: {
            type: 'object',
            properties: { spec: { type: 'object', properties: { size: { type: 'integer' } } } },
          },
        },
        subresources: { status: {} },
      },
    ],
  },
})

const make = (name: string, spec: object): Json => ({
  apiVersion: 'example.com/v1',
  kind: 'Widget',
  metadata: { name },
  spec,
})

describe('custom resources', () => {
  it('an established CRD appears in discovery', async () => {
    const { conditions, acceptedNames } = (await cluster.api.get(`${definitions}/widgets.example.com`)).status
    expect(acceptedNames.kind).toBe('Widget')
    expect(conditions).toContainEqual(expect.objectContaining({ type: 'Established', status: 'True' }))
    const { groups } = await cluster.api.get('/apis')
    expect(groups.find((one: Json) => one.name === 'example.com')).toMatchObject({
      preferredVersion: { groupVersion: 'example.com/v1', version: 'v1' },
    })
    const { resources } = await cluster.api.get('/apis/example.com/v1')
    expect(resources).toContainEqual(
      expect.objectContaining({ name: 'widgets', kind: 'Widget', namespaced: true, shortNames: ['wd'] }),
    )
    expect(resources.map((one: Json) => one.name)).toContain('widgets/status')
  })

  it('prunes unknown fields, and applies defaults where the parent object exists', async () => {
    const made = await cluster.api.post(
      widgets,
      make('pruned', { size: 3, unheardOf: 1, nested: { off: 1 }, free: { any: { thing: [1] } } }),
    )
    expect(made.spec).toEqual({ size: 3, color: 'red', nested: { on: true }, free: { any: { thing: [1] } } })
    expect(made.metadata.generation).toBe(1)
    const bare = await cluster.api.post(widgets, make('bare', { size: 3 }))
    expect(bare.spec).toEqual({ size: 3, color: 'red' })
  })

  it.each([
    ['spec', { ...make('bad', {}), spec: undefined }, 201],
    ['spec.size', make('bad', {}), 422],
    ['spec.size', make('bad', { size: 0 }), 422],
    ['spec.size', make('bad', { size: 10 }), 422],
    ['spec.size', make('bad', { size: 'big' }), 422],
    ['spec.color', make('bad', { size: 3, color: 'green' }), 422],
    ['spec.name', make('bad', { size: 3, name: 'A' }), 422],
    ['spec.name', make('bad', { size: 3, name: 'toolong' }), 422],
    ['spec.tags', make('bad', { size: 3, tags: [] }), 422],
    ['spec.tags', make('bad', { size: 3, tags: ['a', 'b', 'c'] }), 422],
    ['spec.limits.a', make('bad', { size: 3, limits: { a: 'x' } }), 422],
    ['spec.parts[1]', make('bad', { size: 3, parts: [{ id: 'a' }, { id: 'a' }] }), 422],
    ['spec.port', make('bad', { size: 3, port: true }), 422],
    ['<nil>', make('bad', { size: 3, either: { a: '1', b: '2' } }), 422],
  ])('validates %s: %j gives %i', async (field, body, expected) => {
    const { code, body: answer } = await cluster.api.request('POST', `${widgets}?dryRun=All`, { body })
    expect(code).toBe(expected)
    if (expected !== 422) return
    expect(answer.reason).toBe('Invalid')
    expect(answer.details).toMatchObject({ name: 'bad', group: 'example.com', kind: 'Widget' })
    expect(answer.message).toContain('Widget.example.com "bad" is invalid: ')
    expect(answer.details.causes.map((cause: Json) => cause.field)).toContain(field)
  })

  it.for([
    ['spec.tags[0]', { size: 3, tags: [1] }],
    ['spec.parts[0].id', { size: 3, parts: [{ n: 1 }] }],
  ] as const)('reports the list index in an error at %s', async (row, context) => {
    const [field, spec] = row
    // Older versions omit the index.
    cluster.since(25, context)
    const { code, body } = await cluster.api.request('POST', `${widgets}?dryRun=All`, {
      body: make('bad', spec),
    })
    expect(code).toBe(422)
    expect(body.details.causes.map((cause: Json) => cause.field)).toContain(field)
  })

  it('increments the generation for spec changes, but not for status or metadata changes', async () => {
    const made = await cluster.api.post(widgets, make('counted', { size: 3 }))
    const labelled = await cluster.api.put(`${widgets}/counted`, {
      ...made,
      metadata: { ...made.metadata, labels: { a: 'b' } },
    })
    expect(labelled.metadata.generation).toBe(1)
    const resized = await cluster.api.put(`${widgets}/counted`, { ...labelled, spec: { size: 4 } })
    expect(resized.metadata.generation).toBe(2)
    const ready = await cluster.api.put(`${widgets}/counted/status`, { ...resized, status: { ready: true } })
    expect(ready.metadata.generation).toBe(2)
  })

  it('only the status subresource writes the status, and it writes nothing else', async () => {
    const body = { ...make('status', { size: 3 }), status: { ready: true } }
    const made = await cluster.api.post(widgets, body)
    expect(made).not.toHaveProperty('status')
    const changed = await cluster.api.put(`${widgets}/status/status`, {
      ...made,
      metadata: { ...made.metadata, labels: { no: 'no' }, annotations: { no: 'no' } },
      spec: { size: 5 },
      status: { ready: true },
    })
    expect([changed.spec.size, changed.status]).toEqual([3, { ready: true }])
    expect(changed.metadata).not.toHaveProperty('labels')
    expect(changed.metadata).not.toHaveProperty('annotations')
    const kept = await cluster.api.put(`${widgets}/status`, { ...changed, status: { ready: false } })
    expect(kept.status).toEqual({ ready: true })
    // A mismatched UID is ignored like all other metadata, but a stale resourceVersion is a conflict.
    const patch = (metadata: Json) =>
      cluster.api.request('PATCH', `${widgets}/status/status`, {
        body: { metadata, status: { ready: false } },
        type: 'application/merge-patch+json',
      })
    const { code, body: patched } = await patch({ uid: '00000000-0000-0000-0000-000000000000' })
    expect([code, patched.metadata.uid, patched.status]).toEqual([200, made.metadata.uid, { ready: false }])
    expect((await patch({ resourceVersion: made.metadata.resourceVersion })).code).toBe(409)
  })

  it('rejects an update without a resourceVersion', async () => {
    await cluster.api.post(widgets, make('unread', { size: 3 }))
    const { code, body } = await cluster.api.request('PUT', `${widgets}/unread`, {
      body: make('unread', { size: 4 }),
    })
    expect(code).toBe(422)
    expect(body.message).toContain('metadata.resourceVersion: Invalid value')
  })

  it('includes the kind in every list item', async () => {
    await cluster.api.post(widgets, make('listed', { size: 3 }))
    const list = await cluster.api.get(widgets)
    expect(list).toMatchObject({ kind: 'WidgetList', apiVersion: 'example.com/v1' })
    expect(list.items[0]).toMatchObject({ kind: 'Widget', apiVersion: 'example.com/v1' })
  })

  it('serves every version, with a warning for a deprecated version', async () => {
    await cluster.api.post(widgets, make('versions', { size: 3, tags: ['a'] }))
    const old = await cluster.api.request('GET', `${widgets.replace('/v1/', '/v1beta1/')}/versions`)
    expect(old.body).toMatchObject({ apiVersion: 'example.com/v1beta1', spec: { size: 3 } })
    expect(old.headers.warning).toContain('example.com/v1beta1 Widget is deprecated')
    const watch = await cluster.api.watch(
      `${widgets.replace('/v1/', '/v1beta1/')}?fieldSelector=metadata.name%3Dversions`,
    )
    expect((await watch.next())?.object.apiVersion).toBe('example.com/v1beta1')
    watch.close()
  })
})

describe('CustomResourceDefinitions', () => {
  const broken = (change: (definition: Json) => void): Json => {
    const definition = structuredClone(widget())
    definition.metadata.name = 'gadgets.example.com'
    Object.assign(definition.spec.names, {
      plural: 'gadgets',
      singular: 'gadget',
      kind: 'Gadget',
      listKind: 'GadgetList',
    })
    definition.spec.names.shortNames = []
    change(definition)
    return definition
  }
  it.each<[string, (definition: Json) => void]>([
    ['is not named after its resource', one => (one.metadata.name = 'other.example.com')],
    ['stores no version', one => (one.spec.versions[0].storage = false)],
    ['stores two versions', one => (one.spec.versions[1].storage = true)],
    ['has no schema', one => delete one.spec.versions[0].schema],
  ])('rejects a CRD that %s', async (_what, change) => {
    const body = broken(change)
    const { code, body: answer } = await cluster.api.request('POST', `${definitions}?dryRun=All`, { body })
    expect([code, answer.reason]).toEqual([422, 'Invalid'])
  })

  it.each(ours.map(one => [one.metadata.name, one] as const))(
    "accepts Carillon's CRD %s under strict validation",
    async (_name, body) => {
      const made = await cluster.api.request('POST', `${definitions}?fieldValidation=Strict`, { body })
      expect([made.code, made.body.message]).toEqual([201, undefined])
      expect(made.headers.warning).toBeUndefined()
      await served(cluster.api, body)
    },
  )

  it('deleting a CRD deletes its objects and ends their watches', async () => {
    const body = broken(() => {})
    await define(cluster.api, body)
    const gadgets = widgets.replace('widgets', 'gadgets')
    await cluster.api.post(gadgets, { ...make('a', { size: 3 }), kind: 'Gadget' })
    const watch = await cluster.api.watch(gadgets)
    await cluster.api.delete(`${definitions}/gadgets.example.com`)
    expect(await watch.take(3)).toEqual(['ADDED a', 'DELETED a'])
    for (const path of [`${definitions}/gadgets.example.com`, gadgets])
      await eventually(
        'the CRD and its endpoint to be removed',
        async () => (await cluster.api.request('GET', path)).code,
        code => code === 404,
      )
    await define(cluster.api, body)
    expect((await cluster.api.get(gadgets)).items).toEqual([])
  })
})
