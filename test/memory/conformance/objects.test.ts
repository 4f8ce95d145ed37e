import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type Cluster, startCluster } from '../../support/api-server/cluster.ts'
import type { Json } from '../../support/api-server/json.ts'

let cluster: Cluster
let namespace: string
let maps: string

beforeAll(async () => {
  cluster = await startCluster()
  namespace = await cluster.namespace()
  maps = `/api/v1/namespaces/${namespace}/configmaps`
})
afterAll(() => cluster[Symbol.asyncDispose]())

const configMap = (name: string, data: object = {}): Json => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name },
  data,
})

describe('create and get', () => {
  it('a new object gets a UID, creation time and resourceVersion, and can be read back', async () => {
    const made = await cluster.api.post(maps, configMap('first', { a: '1' }))
    expect(made).toMatchObject({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'first', namespace, uid: expect.stringMatching(/^[0-9a-f-]{36}$/) },
      data: { a: '1' },
    })
    expect(made.metadata.creationTimestamp).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/)
    expect(Number(made.metadata.resourceVersion)).toBeGreaterThan(0)
    expect(await cluster.api.get(`${maps}/first`)).toEqual(made)
  })

  it('creating an object twice returns AlreadyExists with its name', async () => {
    await cluster.api.post(maps, configMap('twice'))
    const { code, body } = await cluster.api.request('POST', maps, { body: configMap('twice') })
    expect(code).toBe(409)
    expect(body).toEqual({
      kind: 'Status',
      apiVersion: 'v1',
      metadata: {},
      status: 'Failure',
      message: 'configmaps "twice" already exists',
      reason: 'AlreadyExists',
      details: { name: 'twice', kind: 'configmaps' },
      code: 409,
    })
  })

  it('getting a missing object returns NotFound with its name', async () => {
    const { code, body } = await cluster.api.request('GET', `${maps}/nobody`)
    expect(code).toBe(404)
    expect(body).toMatchObject({
      status: 'Failure',
      message: 'configmaps "nobody" not found',
      reason: 'NotFound',
      details: { name: 'nobody', kind: 'configmaps' },
    })
  })

  it('generateName produces unique names', async () => {
    const body = { metadata: { generateName: 'some-' } }
    const [one, two] = [await cluster.api.post(maps, body), await cluster.api.post(maps, body)]
    expect(one.metadata.name).toMatch(/^some-[a-z0-9]{5}$/)
    expect(two.metadata.name).not.toBe(one.metadata.name)
  })

  it('rejects a missing or invalid name', async () => {
    for (const metadata of [{}, { name: 'No Name' }]) {
      const { code, body } = await cluster.api.request('POST', maps, { body: { metadata } })
      expect(code).toBe(422)
      expect(body.reason).toBe('Invalid')
      expect(body.details.causes[0].field).toBe('metadata.name')
    }
  })

  it('rejects an object in a namespace that does not exist', async () => {
    const { code, body } = await cluster.api.request('POST', '/api/v1/namespaces/nowhere/configmaps', {
      body: configMap('lost'),
    })
    expect([code, body.message]).toEqual([404, 'namespaces "nowhere" not found'])
  })

  it('rejects an object whose kind, version or namespace contradicts the path', async () => {
    for (const body of [
      { ...configMap('a'), kind: 'Secret' },
      { ...configMap('a'), apiVersion: 'v2' },
      { ...configMap('a'), metadata: { name: 'a', namespace: 'default' } },
    ])
      expect((await cluster.api.request('POST', maps, { body })).code).toBe(400)
  })

  it('drops unknown fields with a warning, or rejects them under strict validation', async context => {
    cluster.since(25, context)
    const body = { ...configMap('odd'), unheardOf: 1 }
    const warned = await cluster.api.request('POST', maps, { body })
    expect(warned.code).toBe(201)
    expect(warned.body).not.toHaveProperty('unheardOf')
    expect(warned.headers.warning).toContain('unknown field \\"unheardOf\\"')
    const strict = await cluster.api.request('POST', `${maps}?fieldValidation=Strict`, {
      body: { ...body, metadata: { name: 'odder' } },
    })
    expect(strict.code).toBe(400)
    expect(strict.body.message).toContain('strict decoding error: unknown field "unheardOf"')
  })

  it.each([
    ['dryRun=Some', 'dryRun: Unsupported value: ["Some"]: supported values: "All"'],
    [
      'fieldValidation=Loose',
      'fieldValidation: Unsupported value: "Loose": supported values: "", "Ignore", "Strict", "Warn"',
    ],
  ])('rejects the invalid option %s', async (query, why) => {
    const { code, body } = await cluster.api.request('POST', `${maps}?${query}`, {
      body: configMap('optional'),
    })
    expect([code, body.message]).toEqual([422, `CreateOptions.meta.k8s.io "" is invalid: ${why}`])
  })

  it('returns 404 for an unknown resource and 405 for an unsupported method', async () => {
    const nothing = await cluster.api.request('GET', `/api/v1/namespaces/${namespace}/nothings`)
    expect([nothing.code, nothing.body.reason, nothing.body.message]).toEqual([
      404,
      'NotFound',
      'the server could not find the requested resource',
    ])
    const named = await cluster.api.request('POST', `${maps}/here`, { body: configMap('here') })
    expect([named.code, named.body.reason, named.body.message]).toEqual([
      405,
      'MethodNotAllowed',
      'the server does not allow this method on the requested resource',
    ])
  })

  it('rejects a field of the wrong type', async () => {
    const { code, body } = await cluster.api.request('POST', maps, {
      body: { ...configMap('bad'), data: [1] },
    })
    expect([code, body.reason]).toEqual([400, 'BadRequest'])
  })

  it('a dry run stores nothing', async () => {
    const { code, body } = await cluster.api.request('POST', `${maps}?dryRun=All`, { body: configMap('dry') })
    expect([code, body.metadata.name]).toEqual([201, 'dry'])
    expect((await cluster.api.request('GET', `${maps}/dry`)).code).toBe(404)
  })
})

describe('update', () => {
  it('replaces the object and increments its resourceVersion', async () => {
    const made = await cluster.api.post(maps, configMap('changing', { a: '1', b: '2' }))
    const changed = await cluster.api.put(`${maps}/changing`, { ...made, data: { a: '3' } })
    expect(changed.data).toEqual({ a: '3' })
    expect(changed.metadata.uid).toBe(made.metadata.uid)
    expect(Number(changed.metadata.resourceVersion)).toBeGreaterThan(Number(made.metadata.resourceVersion))
  })

  it('a stale resourceVersion is a conflict and changes nothing', async () => {
    const made = await cluster.api.post(maps, configMap('contested', { a: '1' }))
    await cluster.api.put(`${maps}/contested`, { ...made, data: { a: '2' } })
    const { code, body } = await cluster.api.request('PUT', `${maps}/contested`, {
      body: { ...made, data: { a: '3' } },
    })
    expect(code).toBe(409)
    expect(body).toMatchObject({
      reason: 'Conflict',
      message:
        'Operation cannot be fulfilled on configmaps "contested": the object has been modified; please apply your changes to the latest version and try again',
      details: { name: 'contested', kind: 'configmaps' },
    })
    expect((await cluster.api.get(`${maps}/contested`)).data).toEqual({ a: '2' })
  })

  it('an update without a resourceVersion succeeds only for kinds that allow it', async () => {
    await cluster.api.post(maps, configMap('careless', { a: '1' }))
    expect((await cluster.api.put(`${maps}/careless`, configMap('careless', { a: '2' }))).data).toEqual({
      a: '2',
    })
    const leases = `/apis/coordination.k8s.io/v1/namespaces/${namespace}/leases`
    await cluster.api.post(leases, { metadata: { name: 'careful' } })
    const { code } = await cluster.api.request('PUT', `${leases}/careful`, {
      body: { metadata: { name: 'careful' } },
    })
    expect(code).toBe(422)
  })

  it('an unchanged update writes nothing', async () => {
    const made = await cluster.api.post(maps, configMap('calm', { a: '1' }))
    const again = await cluster.api.put(`${maps}/calm`, made)
    expect(again.metadata.resourceVersion).toBe(made.metadata.resourceVersion)
  })

  it('requires the name, and rejects a namespace that differs from the path', async () => {
    const made = await cluster.api.post(maps, configMap('told', { a: '1' }))
    const undetermined =
      'the name of the object (told based on URL) was undeterminable: name must be provided'
    const put = await cluster.api.request('PUT', `${maps}/told`, { body: { data: { a: '2' } } })
    expect([put.code, put.body.message]).toEqual([400, undetermined])
    const patched = await cluster.api.request('PATCH', `${maps}/told`, {
      body: { metadata: { name: null } },
      type: 'application/merge-patch+json',
    })
    expect([patched.code, patched.body.message]).toEqual([400, undetermined])
    const elsewhere = await cluster.api.request('PUT', `${maps}/told`, {
      body: { metadata: { name: 'told', namespace: 'default' } },
    })
    expect([elsewhere.code, elsewhere.body.message]).toEqual([
      400,
      'the namespace of the provided object does not match the namespace sent on the request',
    ])
    expect(await cluster.api.get(`${maps}/told`)).toEqual(made)
  })

  it('a mismatched UID is a conflict', async () => {
    const made = await cluster.api.post(maps, configMap('other'))
    const uid = '00000000-0000-0000-0000-000000000000'
    const { code, body } = await cluster.api.request('PUT', `${maps}/other`, {
      body: { ...made, metadata: { ...made.metadata, uid } },
    })
    expect([code, body.reason]).toEqual([409, 'Conflict'])
  })

  it('cannot change the creation time or the name', async () => {
    const made = await cluster.api.post(maps, configMap('fixed'))
    const changed = await cluster.api.put(`${maps}/fixed`, {
      ...made,
      metadata: { ...made.metadata, creationTimestamp: '2001-01-01T00:00:00Z' },
    })
    expect(changed.metadata.creationTimestamp).toBe(made.metadata.creationTimestamp)
    const { code } = await cluster.api.request('PUT', `${maps}/fixed`, { body: configMap('renamed') })
    expect(code).toBe(400)
  })
})

describe('delete', () => {
  it('removes the object and returns a Status with its UID', async () => {
    const { metadata } = await cluster.api.post(maps, configMap('doomed'))
    expect(await cluster.api.delete(`${maps}/doomed`)).toEqual({
      kind: 'Status',
      apiVersion: 'v1',
      metadata: {},
      status: 'Success',
      details: { name: 'doomed', kind: 'configmaps', uid: metadata.uid },
    })
    expect((await cluster.api.request('GET', `${maps}/doomed`)).code).toBe(404)
    expect((await cluster.api.request('DELETE', `${maps}/doomed`)).code).toBe(404)
  })

  it('waits for finalizers and completes when the last finalizer is removed', async () => {
    const body = configMap('held')
    await cluster.api.post(maps, {
      ...body,
      metadata: { ...body.metadata, finalizers: ['example.com/hold'] },
    })
    const marked = await cluster.api.delete(`${maps}/held`)
    expect(marked.metadata.deletionTimestamp).toBeDefined()
    const again = await cluster.api.delete(`${maps}/held`)
    expect(again.metadata.deletionTimestamp).toBe(marked.metadata.deletionTimestamp)
    const refused = await cluster.api.request('PUT', `${maps}/held`, {
      body: {
        ...marked,
        metadata: { ...marked.metadata, finalizers: ['example.com/hold', 'example.com/more'] },
      },
    })
    expect(refused.code).toBe(422)
    await cluster.api.put(`${maps}/held`, { ...marked, metadata: { ...marked.metadata, finalizers: [] } })
    expect((await cluster.api.request('GET', `${maps}/held`)).code).toBe(404)
  })

  it('honours UID and resourceVersion preconditions', async () => {
    const { metadata } = await cluster.api.post(maps, configMap('meant'))
    for (const preconditions of [{ uid: 'another' }, { resourceVersion: '1' }]) {
      const { code, body } = await cluster.api.request('DELETE', `${maps}/meant`, { body: { preconditions } })
      expect([code, body.reason]).toEqual([409, 'Conflict'])
      expect(body.message).toMatch(/on ConfigMap "meant": the \w+ in the precondition \(.+\) does not match/)
    }
    await cluster.api.delete(`${maps}/meant`, { preconditions: { uid: metadata.uid } })
  })

  it('rejects an unknown propagationPolicy', async () => {
    await cluster.api.post(maps, configMap('spared'))
    const { code, body } = await cluster.api.request('DELETE', `${maps}/spared`, {
      body: { propagationPolicy: 'Magic' },
    })
    expect([code, body.reason, body.details.causes[0].field]).toEqual([422, 'Invalid', 'propagationPolicy'])
    await cluster.api.get(`${maps}/spared`)
  })

  it('a collection delete removes only the selected objects', async () => {
    for (const name of ['a', 'b', 'c'])
      await cluster.api.post(maps, {
        ...configMap(`many-${name}`),
        metadata: { name: `many-${name}`, labels: { many: name === 'c' ? 'no' : 'yes' } },
      })
    await cluster.api.delete(`${maps}?labelSelector=many%3Dyes`)
    const { items } = await cluster.api.get(`${maps}?labelSelector=many`)
    expect(items.map((item: Json) => item.metadata.name)).toEqual(['many-c'])
  })
})
