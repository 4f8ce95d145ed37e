import { once } from 'node:events'
import { createServer as createHttpServer } from 'node:http'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { pipeline } from 'node:stream/promises'
import { FakeClock } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import { certificates } from '../test-support/certificates.ts'
import { guardedServer } from '../test-support/guarded-server.ts'
import { base64, KubeconfigFolder } from '../test-support/kubeconfig-folder.ts'
import { Client } from './client.ts'
import { HttpTransport } from './http-transport.ts'
import { kubeconfig } from './kubeconfig/kubeconfig.ts'
import { environmentProxy } from './proxy.ts'
import { resourceTypes } from './resource-type.ts'

describe('HTTPS_PROXY', () => {
  const server = new URL('https://api.lab.test:6443')
  const used = (url: URL, NO_PROXY: string): boolean =>
    environmentProxy(url, { HTTPS_PROXY: 'gateway.test:3128', NO_PROXY }) !== undefined

  it('applies to HTTPS, may be lower case, and needs no scheme', () => {
    expect(environmentProxy(server, { https_proxy: 'gateway.test:3128' })?.href).toBe(
      'http://gateway.test:3128/',
    )
    expect(environmentProxy(server, { HTTP_PROXY: 'gateway.test:3128' })).toBeUndefined()
    expect(environmentProxy(new URL('http://a.test'), { HTTP_PROXY: 'http://p' })?.href).toBe('http://p/')
  })

  it.each(['lab.test', '.lab.test', '*.lab.test', 'API.lab.test', 'x, api.lab.test:6443', '*'])(
    'does not apply to a name that NO_PROXY covers: %s',
    list => expect(used(server, list)).toBe(false),
  )

  it.each(['', 'other.test', 'ab.test', '.api.lab.test', 'api.lab.test:443', '10.0.0.0/8'])(
    'applies to other names: %s',
    list => expect(used(server, list)).toBe(true),
  )

  it.each([
    ['https://10.1.2.3', '10.0.0.0/8', false],
    ['https://10.1.2.3', '10.1.2.3:443', false],
    ['https://10.1.2.3', '10.1.2.4', true],
    ['https://[fd00::1]:6443', 'fd00::/64', false],
    ['https://[fd00::1]:6443', '[fd00::1]:6443', false],
    ['https://[fd00::1]:6443', 'fd00::2', true],
    ['https://localhost:6443', '', false],
    ['https://127.0.0.1:6443', '', false],
  ])('%s, with NO_PROXY=%s: %s', (url, list, expected) => expect(used(new URL(url), list)).toBe(expected))
})

/** Opens a port on loopback. */
async function listen(server: Server): Promise<number> {
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return (server.address() as AddressInfo).port
}

/** Forwards a connection to a local port. */
function forward(from: Socket, port: number): void {
  const to = connect(port, '127.0.0.1')
  pipeline(from, to, from).catch(() => {})
}

/** Lists nodes with a kubeconfig that names the proxy. */
async function listThrough(proxy: string, server: string): Promise<unknown> {
  using folder = new KubeconfigFolder()
  const cluster = { 'proxy-url': proxy, 'certificate-authority-data': base64(certificates.caOne) }
  const path = folder.config({ server, cluster, user: { token: 't' } })
  const transport = new HttpTransport(await kubeconfig({ clock: new FakeClock(), path, env: {} }))
  await using client = new Client({ transport, clock: new FakeClock() })
  return await client.list(resourceTypes.nodes).catch((error: Error) => error.message)
}

describe('proxy-url', () => {
  const nothing = { items: [], resourceVersion: '1' }

  it('may be an HTTP proxy, with a password', async () => {
    const { server } = await guardedServer(['t'])
    const received: unknown[] = []
    const proxy = createHttpServer().on('connect', ({ url, headers }, socket: Socket) => {
      received.push([url, headers['proxy-authorization']])
      const welcome = headers['proxy-authorization'] !== undefined
      socket.write(`HTTP/1.1 ${welcome ? '200 OK' : '407 Who?'}\r\n\r\n`)
      if (welcome) forward(socket, server.port)
    })
    const port = await listen(proxy)
    expect(await listThrough(`http://me:p%40ss@127.0.0.1:${port}`, server.url)).toEqual(nothing)
    expect(received).toEqual([[`127.0.0.1:${server.port}`, `Basic ${base64('me:p@ss')}`]])
    const refused = `cannot list nodes: ${server.url} is unreachable: the proxy 127.0.0.1:${port}: CONNECT returned 407`
    expect(await listThrough(`http://127.0.0.1:${port}`, server.url)).toBe(refused)
    proxy.close()
    await server[Symbol.asyncDispose]()
  })

  it('may be a SOCKS5 proxy, with a password', async () => {
    const { server } = await guardedServer(['t'])
    const received: string[] = []
    const proxy = createServer(async socket => {
      const next = async (): Promise<Buffer> => (await once(socket, 'data'))[0]
      const method = (await next()).at(-1) ?? 0
      socket.write(Buffer.from([5, method]))
      if (method === 2) {
        received.push((await next()).toString('latin1'))
        socket.write(Buffer.from([1, 0]))
      }
      const request = await next()
      received.push(request[3] === 1 ? request.subarray(4, -2).join('.') : request.subarray(5, -2).toString())
      const refused = request.readUInt16BE(request.length - 2) !== server.port
      // Sent in two pieces, because TCP may split the data anywhere.
      socket.write(Buffer.from([5, refused ? 4 : 0, 0]))
      setImmediate(() => socket.write(Buffer.from([1, 127, 0, 0, 1, 0, 80])))
      if (!refused) forward(socket, server.port)
    })
    const port = await listen(proxy)
    expect(await listThrough(`socks5://me:pw@127.0.0.1:${port}`, server.url)).toEqual(nothing)
    expect(await listThrough(`socks5://127.0.0.1:${port}`, server.url)).toEqual(nothing)
    expect(received).toEqual(['\x01\x02me\x02pw', '127.0.0.1', '127.0.0.1'])
    expect(await listThrough(`socks5://127.0.0.1:${port}`, 'https://api.test:1')).toBe(
      `cannot list nodes: https://api.test:1 is unreachable: the proxy 127.0.0.1:${port}: Socks5 proxy rejected connection - HostUnreachable`,
    )
    expect(received.at(-1)).toBe('api.test')
    proxy.close()
    await server[Symbol.asyncDispose]()
  })
})
