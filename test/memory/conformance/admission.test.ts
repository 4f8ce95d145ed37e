import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { type Cluster, startCluster } from '../../support/api-server/cluster.ts'
import { define } from '../../support/api-server/define.ts'
import type { Json } from '../../support/api-server/json.ts'
import { type ReviewHandler, Webhook } from '../../support/api-server/webhook.ts'
import { eventually } from '../../support/eventually.ts'

const group = '/apis/admissionregistration.k8s.io/v1'
let cluster: Cluster
let webhook: Webhook
let namespace: string
let maps: string
let made: string[] = []
let counter = 0

beforeAll(async () => {
  cluster = await startCluster()
  webhook = await Webhook.start()
})
afterAll(async () => {
  // The deletion of a CRD may call its conversion webhook.
  await cluster[Symbol.asyncDispose]()
  await webhook[Symbol.asyncDispose]()
})
afterEach(async () => {
  for (const path of made) await cluster.api.request('DELETE', path)
  made = []
})

const rule = (resources: readonly string[], operations: readonly string[] = ['*']): Json => ({
  apiGroups: ['*'],
  apiVersions: ['*'],
  resources,
  operations,
})

/** Registers a webhook for a new namespace, which becomes the test's namespace. Resolves when the webhook is active. */
async function registerWebhook(
  kind: 'validating' | 'mutating',
  handler: ReviewHandler,
  more: Json = {},
): Promise<void> {
  namespace = await cluster.namespace()
  maps = `/api/v1/namespaces/${namespace}/configmaps`
  counter++
  const name = `w${process.pid}-${counter}.example.com`
  const path = `${group}/${kind}webhookconfigurations`
  let reached = false
  const clientConfig = webhook.at(`/${counter}`, request => {
    if (request.name === 'probe') {
      reached = true
      return { allowed: true }
    }
    return handler(request)
  })
  await cluster.api.post(path, {
    metadata: { name },
    webhooks: [
      {
        name: `a.${name}`,
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
        namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
        rules: [rule(['configmaps'])],
        clientConfig,
        timeoutSeconds: 30,
        ...more,
      },
    ],
  })
  made.push(`${path}/${name}`)
  if (more.clientConfig !== undefined || more.rules !== undefined || more.failurePolicy !== undefined) {
    // This webhook cannot be probed, so register and probe another webhook after it.
    await settled()
    return
  }
  await eventually(
    'the webhook to be called',
    async () => {
      await cluster.api.request('POST', `${maps}?dryRun=All`, { body: { metadata: { name: 'probe' } } })
      return reached
    },
    Boolean,
  )
  webhook.seen.length = 0
}

/** Waits until the API server has loaded all webhook configurations so far. It loads them in order. */
async function settled(): Promise<void> {
  const [before, beforeMaps] = [namespace, maps]
  await registerWebhook('validating', () => ({ allowed: true }))
  namespace = before
  maps = beforeMaps
  webhook.seen.length = 0
}

const tryCreate = (name: string, data: Json = {}, labels: Json = {}) =>
  cluster.api.request('POST', maps, { body: { metadata: { name, labels }, data } })

describe('validating webhooks', () => {
  it('the review contains the operation, the user, and the old and new objects', async () => {
    await registerWebhook('validating', () => ({ allowed: true }))
    const created = (await tryCreate('a', { x: '1' })).body
    await cluster.api.put(`${maps}/a`, { ...created, data: { x: '2' } })
    await cluster.api.delete(`${maps}/a`)
    expect(webhook.seen.map(({ operation, name }) => `${operation} ${name}`)).toEqual([
      'CREATE a',
      'UPDATE a',
      'DELETE a',
    ])
    expect(webhook.seen[0]).toMatchObject({
      kind: { group: '', version: 'v1', kind: 'ConfigMap' },
      resource: { group: '', version: 'v1', resource: 'configmaps' },
      requestKind: { group: '', version: 'v1', kind: 'ConfigMap' },
      namespace,
      userInfo: { username: expect.any(String), groups: expect.arrayContaining(['system:masters']) },
      object: { kind: 'ConfigMap', apiVersion: 'v1', metadata: { name: 'a', namespace }, data: { x: '1' } },
      oldObject: null,
      dryRun: false,
    })
    expect(webhook.seen[1]).toMatchObject({ object: { data: { x: '2' } }, oldObject: { data: { x: '1' } } })
    expect(webhook.seen[2]).toMatchObject({ object: null, oldObject: { data: { x: '2' } } })
  })

  it('the review for a collection delete has the old object but no name', async () => {
    await registerWebhook('validating', () => ({ allowed: true }))
    await tryCreate('a')
    webhook.seen.length = 0
    await cluster.api.delete(`${maps}?fieldSelector=metadata.name=a`)
    expect(webhook.seen).toMatchObject([
      { operation: 'DELETE', object: null, oldObject: { metadata: { name: 'a' } } },
    ])
    expect(webhook.seen[0]).not.toHaveProperty('name')
  })

  it('a webhook can deny a request with its own message and code, or add warnings', async () => {
    await registerWebhook('validating', ({ object }) =>
      object.data.x === 'bad'
        ? { allowed: false, status: { message: 'x is bad', reason: 'Forbidden', code: 403 } }
        : { allowed: object.data.x !== 'worse', warnings: ['take care'] },
    )
    const bad = await tryCreate('bad', { x: 'bad' })
    expect([bad.code, bad.body.reason]).toEqual([403, 'Forbidden'])
    expect(bad.body.message).toMatch(/^admission webhook "a\.w.*" denied the request: x is bad$/)
    const worse = await tryCreate('worse', { x: 'worse' })
    expect(worse.code).toBe(400)
    expect(worse.body.message).toContain('denied the request without explanation')
    const good = await tryCreate('good', { x: 'good' })
    expect([good.code, good.headers.warning]).toEqual([201, expect.stringContaining('take care')])
    const { items } = await cluster.api.get(`${maps}?fieldSelector=metadata.name!=kube-root-ca.crt`)
    expect(items.map((item: Json) => item.metadata.name)).toEqual(['good'])
  })

  it('a webhook is called only for objects that match its objectSelector', async () => {
    await registerWebhook('validating', () => ({ allowed: false }), {
      objectSelector: { matchLabels: { checked: 'yes' } },
      rules: [rule(['configmaps'], ['CREATE'])],
    })
    expect((await tryCreate('unlabelled')).code).toBe(201)
    expect((await tryCreate('labelled', {}, { checked: 'yes' })).code).toBe(400)
    expect(webhook.seen).toHaveLength(1)
  })

  it('a webhook is called for the status subresource only if its rules list it', async () => {
    await registerWebhook('validating', () => ({ allowed: true }), { rules: [rule(['services/status'])] })
    const services = `/api/v1/namespaces/${namespace}/services`
    await cluster.api.post(services, {
      metadata: { name: 'a' },
      spec: { type: 'LoadBalancer', ports: [{ port: 1 }] },
    })
    await cluster.api.patch(`${services}/a/status`, 'merge', {
      status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } },
    })
    expect(webhook.seen.map(({ operation, subResource }) => `${operation} ${subResource}`)).toEqual([
      'UPDATE status',
    ])
  })

  it('an unreachable webhook fails or admits the request according to its failurePolicy', async () => {
    const nowhere = { url: 'https://127.0.0.1:1/', caBundle: webhook.caBundle }
    await registerWebhook('validating', () => undefined, { clientConfig: nowhere })
    const failed = await tryCreate('a')
    expect([failed.code, failed.body.reason]).toEqual([500, 'InternalError'])
    expect(failed.body.message).toMatch(/failed calling webhook "a\.w.*": .*Post/)
    await registerWebhook('validating', () => undefined, { clientConfig: nowhere, failurePolicy: 'Ignore' })
    expect((await tryCreate('a')).code).toBe(201)
  })

  it('a webhook is not called if its certificate does not match the caBundle', async () => {
    await using untrusted = await Webhook.start()
    const { url } = untrusted.at('/', () => ({ allowed: true }))
    await registerWebhook('validating', () => undefined, {
      clientConfig: { url, caBundle: webhook.caBundle },
    })
    const { code, body } = await tryCreate('a')
    expect([code, body.reason]).toEqual([500, 'InternalError'])
    expect(untrusted.seen).toEqual([])
  })

  it('a webhook timeout fails the request', async () => {
    await registerWebhook('validating', () => undefined, { timeoutSeconds: 1 })
    const { code, body } = await tryCreate('a')
    expect([code, body.reason]).toEqual([500, 'InternalError'])
    expect(body.message).toContain('context deadline exceeded')
  })

  it('rejects invalid webhook configurations', async () => {
    const path = `${group}/validatingwebhookconfigurations`
    const one = {
      name: 'a.example.com',
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      clientConfig: { url: 'https://a.b/' },
    }
    for (const wrong of [
      { sideEffects: 'Some' },
      { admissionReviewVersions: [] },
      { name: 'short' },
      { clientConfig: { url: 'http://a.b/' } },
      { clientConfig: {} },
      { timeoutSeconds: 31 },
    ]) {
      const { code } = await cluster.api.request('POST', `${path}?dryRun=All`, {
        body: { metadata: { name: 'wrong' }, webhooks: [{ ...one, ...wrong }] },
      })
      expect([JSON.stringify(wrong), code]).toEqual([JSON.stringify(wrong), 422])
    }
  })
})

describe('mutating webhooks', () => {
  const patch = (operations: Json): Json => ({
    allowed: true,
    patchType: 'JSONPatch',
    patch: Buffer.from(JSON.stringify(operations)).toString('base64'),
  })

  it('the patch of a webhook changes the stored object', async () => {
    await registerWebhook('mutating', ({ object }) =>
      patch([{ op: 'add', path: '/data', value: { ...object.data, added: 'yes' } }]),
    )
    expect((await tryCreate('a', { x: '1' })).body.data).toEqual({ x: '1', added: 'yes' })
    expect((await cluster.api.get(`${maps}/a`)).data).toEqual({ x: '1', added: 'yes' })
  })

  it('mutating webhooks run before validating webhooks', async () => {
    await registerWebhook('mutating', () => patch([{ op: 'add', path: '/data', value: { x: 'bad' } }]))
    const [here, mine] = [namespace, maps]
    await registerWebhook('validating', ({ object }) => ({ allowed: object.data.x !== 'bad' }), {
      namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': here } },
      rules: [rule(['configmaps'])],
    })
    namespace = here
    maps = mine
    expect((await tryCreate('a', { x: 'good' })).code).toBe(400)
  })
})

describe('conversion webhooks', () => {
  const definition = (clientConfig: Json, plural: string, kind: string): Json => ({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.example.com` },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural, singular: kind.toLowerCase(), kind, listKind: `${kind}List` },
      conversion: { strategy: 'Webhook', webhook: { clientConfig, conversionReviewVersions: ['v1'] } },
      versions: ['v1', 'v2'].map(name => ({
        name,
        served: true,
        storage: name === 'v2',
        schema: {
          openAPIV3Schema: {
            type: 'object',
            properties: {
              spec: {
                type: 'object',
                properties: name === 'v1' ? { seconds: { type: 'integer' } } : { time: { type: 'string' } },
              },
            },
          },
        },
      })),
    },
  })

  const convert: ReviewHandler = ({ desiredAPIVersion, objects }) => ({
    result: { status: 'Success' },
    convertedObjects: objects.map(({ spec, ...object }: Json) => ({
      ...object,
      apiVersion: desiredAPIVersion,
      spec: desiredAPIVersion.endsWith('v2')
        ? { time: `${spec.seconds}s` }
        : { seconds: Number.parseInt(spec.time, 10) },
    })),
  })

  it('a custom resource can be read, listed, watched and written in either version', async () => {
    await define(cluster.api, definition(webhook.at('/convert', convert), 'timers', 'Timer'))
    const inNamespace = await cluster.namespace()
    const timers = (version: string): string =>
      `/apis/example.com/${version}/namespaces/${inNamespace}/timers`
    const watch = await cluster.api.watch(timers('v1'))
    const old = { apiVersion: 'example.com/v1', kind: 'Timer', metadata: { name: 'a' }, spec: { seconds: 5 } }
    expect((await cluster.api.post(timers('v1'), old)).spec).toEqual({ seconds: 5 })
    expect((await cluster.api.get(`${timers('v2')}/a`)).spec).toEqual({ time: '5s' })
    await cluster.api.patch(`${timers('v2')}/a`, 'merge', { spec: { time: '7s' } })
    expect((await cluster.api.get(timers('v1'))).items.map((item: Json) => item.spec)).toEqual([
      { seconds: 7 },
    ])
    const events = [await watch.next(), await watch.next()]
    expect(events.map(event => [event?.type, event?.object.apiVersion, event?.object.spec])).toEqual([
      ['ADDED', 'example.com/v1', { seconds: 5 }],
      ['MODIFIED', 'example.com/v1', { seconds: 7 }],
    ])
    watch.close()
  })

  it('an admission webhook receives the object in the version that it registered for', async () => {
    const clientConfig = webhook.at('/equivalent', convert)
    await define(cluster.api, definition(clientConfig, 'watches', 'Watch'))
    const seen: Json[] = []
    await registerWebhook(
      'validating',
      request => {
        seen.push(request)
        return { allowed: true }
      },
      {
        rules: [
          { apiGroups: ['example.com'], apiVersions: ['v1'], resources: ['watches'], operations: ['CREATE'] },
        ],
      },
    )
    const watch = {
      apiVersion: 'example.com/v2',
      kind: 'Watch',
      metadata: { name: 'a' },
      spec: { time: '5s' },
    }
    await cluster.api.post(`/apis/example.com/v2/namespaces/${namespace}/watches`, watch)
    expect(seen).toMatchObject([
      {
        kind: { version: 'v1', kind: 'Watch' },
        requestKind: { version: 'v2', kind: 'Watch' },
        object: { apiVersion: 'example.com/v1', spec: { seconds: 5 } },
      },
    ])
  })

  it('only the storage version is readable while the conversion webhook fails', async () => {
    const failing: ReviewHandler = () => ({
      result: { status: 'Failure', message: 'no idea' },
      convertedObjects: [],
    })
    const broken = definition(webhook.at('/fail', failing), 'clocks', 'Clock')
    await define(cluster.api, broken)
    const inNamespace = await cluster.namespace()
    const clocks = (version: string): string =>
      `/apis/example.com/${version}/namespaces/${inNamespace}/clocks`
    const clock = {
      apiVersion: 'example.com/v2',
      kind: 'Clock',
      metadata: { name: 'a' },
      spec: { time: '5s' },
    }
    await cluster.api.post(clocks('v2'), clock)
    expect((await cluster.api.get(`${clocks('v2')}/a`)).spec).toEqual({ time: '5s' })
    const { code, body } = await cluster.api.request('GET', `${clocks('v1')}/a`)
    expect(code).toBe(500)
    expect(body.message).toContain('no idea')
  })
})
