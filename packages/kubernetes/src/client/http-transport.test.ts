import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FakeClock } from '@carillon/runtime/testing'
import { afterEach, describe, expect, it } from 'vitest'
import { certificates } from '../test-support/certificates.ts'
import { type GuardedServer, guardedServer, respondWithList } from '../test-support/guarded-server.ts'
import { LoopbackServer, type ServerTls } from '../test-support/loopback-server.ts'
import { Client } from './client.ts'
import type { Access, Credentials } from './credentials.ts'
import { fromKubeConfig } from './from-kube-config.ts'
import { HttpTransport } from './http-transport.ts'
import { inCluster } from './in-cluster.ts'
import { resourceTypes } from './resource-type.ts'

const { nodes, services } = resourceTypes
const { caOne, caTwo, serverTwo, serverTwoKey } = certificates
const two = { cert: serverTwo, key: serverTwoKey }

const open: AsyncDisposable[] = []
let folder = ''
afterEach(async () => {
  for (const each of open.splice(0).reverse()) await each[Symbol.asyncDispose]()
  if (folder !== '') rmSync(folder, { recursive: true })
  folder = ''
})

function keep<T extends AsyncDisposable>(each: T): T {
  open.push(each)
  return each
}

function file(name: string, text: string): string {
  if (folder === '') folder = mkdtempSync(join(tmpdir(), 'carillon-'))
  const path = join(folder, name)
  writeFileSync(path, text)
  return path
}

const guarded = async (tokens: readonly string[], tls?: ServerTls, port?: number): Promise<GuardedServer> => {
  const guard = await guardedServer(tokens, tls, port)
  keep(guard.server)
  return guard
}

function clientOf(credentials: Credentials): Client {
  return keep(new Client({ transport: new HttpTransport(credentials), clock: new FakeClock() }))
}

const outcome = (promise: Promise<unknown>): Promise<unknown> => promise.catch((error: unknown) => error)

it('sends the credentials of the server URL unless there is a token, and never shows them', async () => {
  const { server, authorizations } = await guarded(['token'])
  const clientWith = (headers: Access['headers']): Client =>
    clientOf({
      server: `${server.url.replace('//', '//admin:s%40cret@')}?secret`,
      access: async () => ({ headers, tls: { ca: caOne } }),
      renew: () => {},
    })
  await clientWith({ authorization: 'Bearer token' }).list(nodes)
  await outcome(clientWith({}).list(nodes))
  expect(authorizations.slice(0, 2)).toEqual(['Bearer token', `Basic ${btoa('admin:s@cret')}`])
  expect(clientWith({}).server).toBe(server.url.replace('//', '//***@'))
})

describe('in-cluster credentials', () => {
  function mount(token: string, ca = caOne): string {
    file('token', `${token}\n`)
    file('ca.crt', ca)
    file('namespace', 'metallb-system')
    return folder
  }

  const envOf = ({ port }: LoopbackServer) => ({
    KUBERNETES_SERVICE_HOST: '127.0.0.1',
    KUBERNETES_SERVICE_PORT: String(port),
  })

  it('authenticate as the service account, and provide its namespace', async () => {
    const { server, authorizations: shown } = await guarded(['first'])
    const credentials = await inCluster({ clock: new FakeClock(), env: envOf(server), path: mount('first') })
    expect([credentials.server, credentials.namespace]).toEqual([server.url, 'metallb-system'])
    expect(await clientOf(credentials).list(nodes)).toEqual({ items: [], resourceVersion: '1' })
    expect(shown).toEqual(['Bearer first'])
  })

  it('reload the token every minute', async () => {
    const { server, authorizations: shown } = await guarded(['first', 'second'])
    const clock = new FakeClock()
    const client = clientOf(await inCluster({ clock, env: envOf(server), path: mount('first') }))
    await client.list(nodes)
    file('token', 'second')
    clock.advance(59_999)
    await client.list(nodes)
    clock.advance(1)
    await client.list(nodes)
    expect(shown).toEqual(['Bearer first', 'Bearer first', 'Bearer second'])
    expect(server.connections).toBe(1)
  })

  it('keep the last token and CA while their files are missing or empty', async () => {
    const { server, authorizations: shown } = await guarded(['first', 'second'])
    const clock = new FakeClock()
    const client = clientOf(await inCluster({ clock, env: envOf(server), path: mount('first') }))
    const nextMinute = async (): Promise<void> => {
      clock.advance(60_000)
      await client.list(nodes)
    }
    rmSync(join(folder, 'token'))
    await nextMinute()
    rmSync(join(folder, 'ca.crt'))
    file('token', 'second')
    await nextMinute()
    file('token', '')
    file('ca.crt', '')
    await nextMinute()
    expect(shown).toEqual(['Bearer first', 'Bearer second', 'Bearer second'])
    expect(await outcome(inCluster({ clock, env: envOf(server), path: folder }))).toMatchObject({
      code: 'CREDENTIALS_UNAVAILABLE',
    })
  })

  it('reload the token immediately when it is rejected', async () => {
    const { server, authorizations: shown } = await guarded(['second'])
    const client = clientOf(
      await inCluster({ clock: new FakeClock(), env: envOf(server), path: mount('first') }),
    )
    file('token', 'second')
    await client.list(nodes)
    expect(shown).toEqual(['Bearer first', 'Bearer second'])
    file('token', 'third')
    const refused = await guarded([])
    const other = clientOf(
      await inCluster({ clock: new FakeClock(), env: envOf(refused.server), path: folder }),
    )
    expect(await outcome(other.list(nodes))).toMatchObject({ code: 'API_UNAUTHORIZED' })
    expect(refused.authorizations).toHaveLength(2)
  })

  it('reject a server certificate from another CA until the CA file is replaced', async () => {
    const clock = new FakeClock()
    const first = await guarded(['first'])
    const { port } = first.server
    const client = clientOf(await inCluster({ clock, env: envOf(first.server), path: mount('first') }))
    await client.list(nodes)
    await first.server[Symbol.asyncDispose]()
    const next = await guarded(['first'], two, port)
    expect(await outcome(client.list(nodes))).toMatchObject({ code: 'API_UNTRUSTED' })
    expect(next.authorizations).toEqual([])
    file('ca.crt', caTwo)
    await client.list(nodes)
    expect(next.authorizations).toEqual(['Bearer first'])
  })

  it('fail with an explanation outside a Pod', async () => {
    expect(await outcome(inCluster({ clock: new FakeClock(), env: {} }))).toMatchObject({
      code: 'CREDENTIALS_UNAVAILABLE',
    })
    const path = mount('first')
    rmSync(join(path, 'token'))
    const env = { KUBERNETES_SERVICE_HOST: 'fd00::1', KUBERNETES_SERVICE_PORT: '443' }
    expect(await outcome(inCluster({ clock: new FakeClock(), env, path }))).toMatchObject({
      code: 'CREDENTIALS_UNAVAILABLE',
      message: `cannot read ${path}/token: there is no such file`,
    })
    file('token', 'x')
    expect((await inCluster({ clock: new FakeClock(), env, path })).server).toBe('https://[fd00::1]:443')
  })
})

it('rejects a KubeConfig that has not been loaded', () => {
  const config = { getCurrentCluster: () => null, applyToHTTPSOptions: async () => {} }
  expect(() => fromKubeConfig(config, new FakeClock())).toThrow('has no current cluster')
})

describe('HttpTransport', () => {
  const access: Access = { headers: {}, tls: {} }
  const plain = (url: string): Credentials => ({ server: url, access: async () => access, renew: () => {} })

  it('reuses a connection for the next request', async () => {
    const server = keep(await LoopbackServer.start((_, response) => respondWithList(response)))
    const client = clientOf(plain(server.url))
    for (let i = 0; i < 5; i++) await client.list(nodes)
    expect(server.connections).toBe(1)
  })

  it('retries a GET on a new connection if the server closed the idle connection', async () => {
    let requests = 0
    const server = keep(
      await LoopbackServer.start((request, response) => {
        requests++
        if (requests === 2) request.socket.destroy()
        else respondWithList(response)
      }),
    )
    const client = clientOf(plain(server.url))
    await client.list(nodes)
    await client.list(nodes)
    expect([requests, server.connections]).toEqual([3, 2])
  })

  it('closes idle connections when a connection breaks, as they may lead to the same failed host', async () => {
    const waiting: (() => void)[] = []
    const server = keep(
      await LoopbackServer.start((request, response) => {
        if (request.url?.includes('watch')) request.socket.destroy()
        else waiting.push(() => respondWithList(response))
        // Concurrent, so that each request has its own connection.
        if (waiting.length === 3) for (const answer of waiting.splice(0)) answer()
      }),
    )
    const client = clientOf(plain(server.url))
    const three = (): Promise<unknown> => Promise.all([1, 2, 3].map(() => client.list(nodes)))
    await three()
    const nothing = (): void => {}
    const watch = { resourceVersion: '1', timeoutSeconds: 9, opened: nothing, events: nothing }
    expect(await outcome(client.watch(nodes, watch))).toMatchObject({ code: 'API_UNREACHABLE' })
    const before = server.connections
    await three()
    expect(server.connections - before).toBe(3)
  })

  it('does not retry a write whose connection breaks, as it may have been applied', async () => {
    let requests = 0
    const server = keep(
      await LoopbackServer.start((request, response) => {
        requests++
        if (requests === 2) request.socket.destroy()
        else respondWithList(response)
      }),
    )
    const client = clientOf(plain(server.url))
    await client.list(nodes)
    const patched = outcome(client.patch(services, { namespace: 'a', name: 'b' }, {}))
    expect(await patched).toMatchObject({ code: 'API_UNREACHABLE' })
    expect(requests).toBe(2)
  })

  it('times out while it waits for credentials, and then sends nothing', async () => {
    const server = keep(await LoopbackServer.start((_, response) => respondWithList(response)))
    let logIn = (): void => {}
    const login = new Promise<Access>(resolve => {
      logIn = () => resolve(access)
    })
    const clock = new FakeClock()
    const transport = new HttpTransport({ ...plain(server.url), access: () => login })
    const client = keep(new Client({ transport, clock }))

    const listed = outcome(client.list(nodes, { timeoutMs: 3000 }))
    clock.advance(3000)
    expect(await listed).toMatchObject({ code: 'API_TIMEOUT' })
    logIn()
    await client.list(nodes)
    expect(server.connections).toBe(1)
  })

  describe.each([undefined, 'http', 'socks5'])('with a stalled handshake and the proxy %s', scheme => {
    /** Starts a list, and resolves when the server has accepted its connection. */
    async function stalledList() {
      const server = keep(createServer().listen(0, '127.0.0.1'))
      await once(server, 'listening')
      const target = `127.0.0.1:${(server.address() as AddressInfo).port}`
      const proxy = scheme && { proxy: new URL(`${scheme}://${target}`) }
      const clock = new FakeClock()
      const transport = new HttpTransport({ ...plain(`https://${target}`), ...proxy })
      const client = keep(new Client({ transport, clock }))

      // Disposing of the server waits until the client has closed all of its connections.
      server.on('connection', socket => socket.on('error', () => {}).resume())
      const listed = outcome(client.list(nodes, { timeoutMs: 3000 }))
      const [socket] = await once(server, 'connection')
      const closed = new Promise(resolve => socket.on('close', resolve))
      return { clock, client, listed, closed }
    }

    it('closes the connection at the timeout', { timeout: 15_000 }, async () => {
      const { clock, listed, closed } = await stalledList()
      clock.advance(3000)
      expect(await listed).toMatchObject({ code: 'API_TIMEOUT' })
      await closed
    })

    it('closes the connection when the client closes', { timeout: 15_000 }, async () => {
      const { client, listed, closed } = await stalledList()
      await client.close()
      expect(await listed).toMatchObject({ code: 'API_UNREACHABLE' })
      await closed
    })
  })

  it('names the server if the connection is refused', async () => {
    const server = await LoopbackServer.start(() => {})
    const { url } = server
    await server[Symbol.asyncDispose]()
    expect(await outcome(clientOf(plain(url)).list(nodes))).toMatchObject({
      code: 'API_UNREACHABLE',
      message: `cannot list nodes: ${url} is unreachable: connection refused`,
    })
  })

  it('streams watch events, and closes the connection when the watch is cancelled', async () => {
    const closed = new Promise<void>(resolve => {
      void LoopbackServer.start((request, response) => {
        response.writeHead(200)
        response.write('{"type":"ADDED","object":{"metadata":{"name":"n","resourceVersion":"3"}}}\n')
        request.on('close', () => resolve())
      }).then(async server => {
        const stop = new AbortController()
        await outcome(
          clientOf(plain(keep(server).url)).watch(nodes, {
            resourceVersion: '1',
            timeoutSeconds: 100,
            opened: () => {},
            events: events => {
              if (events[0]?.resourceVersion === '3') stop.abort()
            },
            signal: stop.signal,
          }),
        )
      })
    })
    await closed
  })

  it('supports a server URL with a path prefix, and sends complete bodies', async () => {
    const bodies: string[] = []
    const server = keep(
      await LoopbackServer.start((request, response) => {
        let body = `${request.method} ${request.url} ${request.headers['content-type']} `
        request.on('data', chunk => {
          body += chunk
        })
        request.on('end', () => {
          bodies.push(body)
          respondWithList(response)
        })
      }),
    )
    const client = clientOf(plain(`${server.url}/clusters/one/`))
    await client.patch(
      services,
      { namespace: 'a', name: 'b', subresource: 'status' },
      { ä: 1 },
      { type: 'apply', fieldManager: 'me' },
    )
    expect(bodies).toEqual([
      'PATCH /clusters/one/api/v1/namespaces/a/services/b/status?fieldManager=me application/apply-patch+yaml {"ä":1}',
    ])
  })
})
