import { gzipSync } from 'node:zlib'
import { FakeClock, RecordingMetrics } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import { ScriptedPeer } from '../test-support/scripted-peer.ts'
import { Client } from './client.ts'
import type { WatchEvent } from './object.ts'
import { resourceTypes } from './resource-type.ts'
import type { HttpRequest, Transport } from './transport.ts'

const { services, ipAddressPools, nodes, leases } = resourceTypes

function setUp() {
  const peer = new ScriptedPeer()
  const clock = new FakeClock()
  const metrics = new RecordingMetrics()
  return { peer, clock, metrics, client: new Client({ transport: peer, clock, metrics }) }
}

const outcome = (promise: Promise<unknown>): Promise<unknown> => promise.catch((error: unknown) => error)

describe('Client error responses', () => {
  it.each([
    [
      403,
      'Forbidden',
      'User "x" cannot list resource',
      'API_FORBIDDEN',
      'may not list ipaddresspools.metallb.io in metallb-system: grant the account the verb "list" on this resource in RBAC: User "x" cannot list resource',
    ],
    [
      401,
      'Unauthorized',
      'Unauthorized',
      'API_UNAUTHORIZED',
      'cannot list ipaddresspools.metallb.io in metallb-system: the API server does not accept the credentials: Unauthorized',
    ],
    [
      404,
      'NotFound',
      'the server could not find the requested resource',
      'API_NO_SUCH_RESOURCE',
      'cannot list ipaddresspools.metallb.io in metallb-system: the API server does not know this resource; install its CustomResourceDefinition',
    ],
    [
      410,
      'Expired',
      'The provided continue parameter is too old',
      'API_GONE',
      'cannot list ipaddresspools.metallb.io in metallb-system: the resource version is too old: The provided continue parameter is too old',
    ],
    [
      500,
      'InternalError',
      'etcd is away',
      'API_FAILED',
      'cannot list ipaddresspools.metallb.io in metallb-system: the API server returned 500: etcd is away',
    ],
    [
      400,
      'BadRequest',
      'no',
      'API_INVALID',
      'cannot list ipaddresspools.metallb.io in metallb-system: the API server rejected the request as invalid: no',
    ],
  ])(
    'maps %i to an error that names the verb and resource',
    async (code, reason, reported, name, message) => {
      const { peer, client } = setUp()
      const listed = outcome(client.list(ipAddressPools, { namespace: 'metallb-system' }))
      const request = await peer.next()
      expect(request.path).toBe('/apis/metallb.io/v1beta1/namespaces/metallb-system/ipaddresspools')
      await request.refuse(code, reason, reported)
      // Rejected credentials are reloaded once.
      if (code === 401) await (await peer.next()).refuse(code, reason, reported)
      expect(await listed).toMatchObject({ code: name, message })
      expect(peer.pending).toHaveLength(0)
    },
  )

  it('does not report an admission denial as a missing permission', async () => {
    const { peer, client } = setUp()
    const patched = outcome(client.patch(services, { namespace: 'a', name: 'b', subresource: 'status' }, {}))
    const because = 'services "b" is forbidden: admission webhook "x" denied the request: no'
    await (await peer.next()).refuse(403, 'Forbidden', because)
    expect(await patched).toMatchObject({
      code: 'API_FORBIDDEN',
      message: `cannot patch services/status a/b: the API server refuses this object: ${because}`,
    })
  })

  it('reads the retry delay from the header or the body', async () => {
    const { peer, client } = setUp()
    const first = outcome(client.list(services))
    await (await peer.next()).reply(429, 'slow down', { 'retry-after': '7' })
    expect(await first).toMatchObject({
      code: 'API_BUSY',
      message: 'cannot list services in all namespaces now: the API server is busy, retry in 7 s: slow down',
      details: { retryAfterMs: 7000 },
    })
    const second = outcome(client.list(services))
    await (await peer.next()).refuse(503, 'ServiceUnavailable', '', { retryAfterSeconds: 2 })
    expect(await second).toMatchObject({ code: 'API_BUSY', details: { retryAfterMs: 2000 } })
  })

  it('distinguishes a missing object from a missing resource', async () => {
    const { peer, client } = setUp()
    const name = { namespace: 'kube-system', name: 'leader' }
    const object = outcome(client.get(leases, name))
    await (await peer.next()).refuse(404, 'NotFound', 'leases "leader" not found', {
      name: 'leader',
      kind: 'leases',
    })
    expect(await object).toMatchObject({
      code: 'API_NOT_FOUND',
      message: 'cannot get leases.coordination.k8s.io kube-system/leader: there is no such object',
    })
    const resource = outcome(client.get(leases, name))
    await (await peer.next()).reply(404, '404 page not found\n')
    expect(await resource).toMatchObject({ code: 'API_NO_SUCH_RESOURCE' })
  })

  it('distinguishes an existing object from a conflict', async () => {
    const { peer, client } = setUp()
    const object = { metadata: { namespace: 'a', name: 'b' } }
    const created = outcome(client.create(leases, object))
    await (await peer.next()).refuse(409, 'AlreadyExists', 'leases "b" already exists', { name: 'b' })
    expect(await created).toMatchObject({ code: 'API_EXISTS' })
    const patched = outcome(client.patch(leases, object.metadata, {}))
    await (await peer.next()).refuse(409, 'Conflict', 'the object has been modified', { name: 'b' })
    expect(await patched).toMatchObject({ code: 'API_CONFLICT' })
  })
})

describe('Client with an unresponsive server', () => {
  it('times out', async () => {
    const { peer, clock, client } = setUp()
    const listed = outcome(client.list(services, { timeoutMs: 5000 }))
    const request = await peer.next()
    await clock.advanceAsync(4999)
    expect(request.cancelled).toBe(false)
    await clock.advanceAsync(1)
    expect(request.cancelled).toBe(true)
    expect(await listed).toMatchObject({
      code: 'API_TIMEOUT',
      message: 'cannot list services in all namespaces: https://api.test:6443 did not respond within 5 s',
    })
    expect(clock.pending).toBe(0)
  })

  it('names the unreachable server', async () => {
    const { peer, client } = setUp()
    const listed = outcome(client.list(nodes))
    await (await peer.next()).break('ECONNREFUSED')
    expect(await listed).toMatchObject({
      code: 'API_UNREACHABLE',
      message: 'cannot list nodes: https://api.test:6443 is unreachable: connection refused',
    })
  })

  it('reports an untrusted certificate with its own code', async () => {
    const { peer, client } = setUp()
    const listed = outcome(client.list(nodes))
    await (await peer.next()).break('DEPTH_ZERO_SELF_SIGNED_CERT')
    // The certificates are reloaded once.
    expect(peer.renewals).toBe(1)
    await (await peer.next()).break('DEPTH_ZERO_SELF_SIGNED_CERT')
    expect(await listed).toMatchObject({ code: 'API_UNTRUSTED' })
  })

  it('cancels a request', async () => {
    const { peer, client } = setUp()
    const stop = new AbortController()
    const listed = outcome(client.list(nodes, { signal: stop.signal }))
    await peer.next()
    stop.abort()
    expect(await listed).toMatchObject({ code: 'API_CANCELLED' })
    expect(await outcome(client.list(nodes, { signal: stop.signal }))).toMatchObject({
      code: 'API_CANCELLED',
    })
    expect(peer.log).toHaveLength(1)
  })
})

it('reloads rejected credentials and retries the request', async () => {
  const { peer, client, metrics } = setUp()
  const listed = client.list(nodes)
  await (await peer.next()).refuse(401, 'Unauthorized')
  expect(peer.renewals).toBe(1)
  await (await peer.next()).list('5', [])
  expect(await listed).toEqual({ items: [], resourceVersion: '5' })
  expect(
    metrics.value('carillon_k8s_requests_total', { verb: 'list', resource: 'nodes', result: 'ok' }),
  ).toBe(1)
})

it('decompresses a list, and requests metadata-only lists', async () => {
  const list = { metadata: { resourceVersion: '7' }, items: [{ metadata: { name: 'a' } }] }
  const requests: HttpRequest[] = []
  const transport: Transport = {
    server: 'http://peer',
    async send(request) {
      requests.push(request)
      const zipped = gzipSync(JSON.stringify(list))
      const body = (async function* () {
        yield zipped.subarray(0, 15)
        yield zipped.subarray(15)
      })()
      return { status: 200, headers: { 'content-encoding': 'gzip' }, body }
    },
    renew() {},
    async [Symbol.asyncDispose]() {},
  }
  const client = new Client({ transport, clock: new FakeClock() })
  expect(await client.list(nodes, { metadataOnly: true })).toEqual({
    items: list.items,
    resourceVersion: '7',
  })
  expect(requests[0]?.headers).toMatchObject({
    accept: 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1',
    'accept-encoding': 'gzip',
  })
})

it('paginates a long list', async () => {
  const { peer, client } = setUp()
  const all = client.listAll(services, { namespace: 'a b', limit: 2, labelSelector: 'x=y' })
  const first = await peer.next()
  expect(first.path).toBe('/api/v1/namespaces/a%20b/services')
  expect([...first.query]).toEqual([
    ['labelSelector', 'x=y'],
    ['limit', '2'],
  ])
  await first.list('7', [1, 2], 'more')
  const second = await peer.next()
  expect(second.query.get('continue')).toBe('more')
  await second.list('7', [3])
  expect(await all).toEqual({ items: [1, 2, 3], resourceVersion: '7' })
})

it('sends the resource version for the first page only, and lists without pagination if the token expires', async () => {
  const { peer, client } = setUp()
  const all = client.listAll(services, { limit: 1, resourceVersion: '7' })
  const requests: (readonly (readonly string[])[])[] = []
  const next = async () => {
    const request = await peer.next()
    requests.push([...request.query])
    return request
  }
  await (await next()).list('7', [1], 'second')
  await (await next()).list('7', [2], 'third')
  await (await next()).refuse(410, 'Expired')
  await (await next()).list('9', [1, 2, 3])
  expect(await all).toEqual({ items: [1, 2, 3], resourceVersion: '9' })
  const [limit, version] = [
    ['limit', '1'],
    ['resourceVersion', '7'],
  ] as const
  expect(requests).toEqual([
    [limit, version],
    [limit, ['continue', 'second']],
    [limit, ['continue', 'third']],
    [version],
  ])
})

it('rejects a response that violates the API', async () => {
  const { peer, client } = setUp()
  for (const body of ['<html>', { items: [] }, [], 'null', '12']) {
    const listed = outcome(client.list(services))
    await (await peer.next()).reply(200, body)
    expect(await listed).toMatchObject({ code: 'API_BAD_ANSWER' })
  }
})

it('sends the uid and version as preconditions of a delete', async () => {
  const { peer, client } = setUp()
  const deleted = client.delete(nodes, { name: 'n' }, { uid: 'u-1' })
  const request = await peer.next()
  expect([request.method, request.path]).toEqual(['DELETE', '/api/v1/nodes/n'])
  expect(request.body).toMatchObject({ preconditions: { uid: 'u-1' } })
  await request.reply(200, { kind: 'Status', status: 'Success' })
  await deleted
})

describe('Client.watch', () => {
  const event = (type: string, name: string, version: string): object => ({
    type,
    object: { metadata: { name, resourceVersion: version } },
  })

  async function watching() {
    const parts = setUp()
    const seen: (readonly WatchEvent[])[] = []
    let opened = 0
    const done = outcome(
      parts.client
        .watch(services, {
          resourceVersion: '10',
          timeoutSeconds: 300,
          opened: () => opened++,
          events: events => seen.push(events),
        })
        .then(() => 'ended'),
    )
    const request = await parts.peer.next()
    return { ...parts, seen, done, request, opened: () => opened }
  }

  it('waits for a proxy that buffers until the first bookmark, but eventually times out', async () => {
    const { request, clock, peer, seen } = await watching()
    await clock.advanceAsync(75_000)
    expect(request.cancelled).toBe(false)
    await request.open()
    await request.sendEvents(event('BOOKMARK', 'a', '11'))
    expect(seen).toHaveLength(1)
    const silent = await watching()
    await silent.clock.advanceAsync(120_000)
    expect(await silent.done).toMatchObject({ code: 'API_TIMEOUT' })
    expect(peer.pending).toEqual([])
  })

  it('requests bookmarks, and delivers the events of a chunk together', async () => {
    const { request, seen, done, opened, clock } = await watching()
    expect([...request.query]).toEqual([
      ['watch', 'true'],
      ['allowWatchBookmarks', 'true'],
      ['resourceVersion', '10'],
      ['timeoutSeconds', '300'],
    ])
    expect(opened()).toBe(0)
    await request.open()
    expect(opened()).toBe(1)
    // Once the watch is open, no timeout applies.
    await clock.advanceAsync(3_600_000)
    await request.sendEvents(event('ADDED', 'a', '11'), event('MODIFIED', 'b', '12'))
    await request.bytes('{"type":"BOOKMARK","object":{"metadata":{"resource')
    await request.bytes('Version":"15"}}}\n')
    expect(
      seen.map(events => events.map(({ type, resourceVersion }) => `${type} ${resourceVersion}`)),
    ).toEqual([['ADDED 11', 'MODIFIED 12'], ['BOOKMARK 15']])
    await request.end()
    expect(await done).toBe('ended')
  })

  it('fails if the resource version is too old, at the start or later', async () => {
    const first = await watching()
    await first.request.refuse(410, 'Expired', 'too old resource version')
    expect(await first.done).toMatchObject({ code: 'API_GONE' })
    const second = await watching()
    await second.request.open()
    await second.request.sendEvents({
      type: 'ERROR',
      object: { kind: 'Status', code: 410, reason: 'Expired', message: 'too old resource version: 1 (2)' },
    })
    expect(await second.done).toMatchObject({
      code: 'API_GONE',
      message:
        'cannot watch services in all namespaces: the resource version is too old: too old resource version: 1 (2)',
    })
  })

  it('rejects a stream with invalid events', async () => {
    for (const text of [
      'oops\n',
      '[]\n',
      '{"type":"ADDED"}\n',
      '{"type":"NEW","object":{"metadata":{"resourceVersion":"1"}}}\n',
    ]) {
      const { request, done } = await watching()
      await request.open()
      await request.bytes(text)
      expect(await done).toMatchObject({ code: 'API_BAD_ANSWER' })
      expect(request.cancelled).toBe(true)
    }
  })

  it('fails if the connection breaks', async () => {
    const { request, done } = await watching()
    await request.open()
    await request.break()
    expect(await done).toMatchObject({ code: 'API_UNREACHABLE' })
  })
})
