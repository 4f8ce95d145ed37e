import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { silentLogger } from '@carillon/runtime'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { prometheusMetrics } from './metrics.ts'
import { type HttpServer, serveHttp } from './server.ts'

const secret = 'nobody is to see this'

let server: HttpServer
const sockets: Socket[] = []

beforeAll(async () => {
  const served = { readiness: () => ({ ready: true }), status: (of?: string) => ({ of: of ?? null }) }
  server = await serveHttp({ address: '127.0.0.1', port: 0 }, served, prometheusMetrics())
})

afterAll(async () => {
  for (const socket of sockets) socket.destroy()
  await server[Symbol.asyncDispose]()
})

/** Opens a connection. */
async function dial(): Promise<Socket> {
  const socket = connect(server.at.port, '127.0.0.1')
  socket.on('error', () => {})
  sockets.push(socket)
  await once(socket, 'connect')
  return socket
}

/** Sends text, and returns everything received until the server closes the connection. */
async function exchange(text: string): Promise<string> {
  const socket = await dial()
  let answer = ''
  socket.setEncoding('latin1').on('data', chunk => {
    answer += chunk
  })
  const closed = new Promise(resolve => socket.once('close', resolve))
  socket.write(text)
  await closed
  return answer
}

const request = (line: string, ...headers: readonly string[]): string =>
  [`${line} HTTP/1.1`, 'Host: localhost', 'Connection: close', ...headers, '', ''].join('\r\n')

const statuses = (answer: string): readonly string[] =>
  [...answer.matchAll(/HTTP\/1\.1 (\d+)/g)].map(([, status = '']) => status)

describe('HTTP server under abuse', () => {
  it.each([
    '/../../../etc/passwd',
    '/..%2f..%2f..%2fetc%2fpasswd',
    '/%2e%2e/%2e%2e/etc/passwd',
    '/page.js/../../package.json',
    '/..\\..\\package.json',
    '//etc/passwd',
    '/page.js%00.html',
    '/api/v1/../../healthz/../package.json',
    '/%',
    '/%ff%fe',
    '/__proto__',
    '/constructor',
    `/${'a/'.repeat(3000)}`,
  ])('does not serve the path %s', async path => {
    const answer = await exchange(request(`GET ${path}`))
    expect(statuses(answer)).toEqual([expect.stringMatching(/^40[04]$/)])
    expect(answer).not.toMatch(/root:|"name":"@carillon| {4}at /)
  })

  it.each(['POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS', 'TRACE', 'PROPFIND', 'BREW'])(
    'rejects the method %s',
    async method => {
      const answer = await exchange(request(`${method} /api/v1/status`))
      expect(statuses(answer)).toEqual([expect.stringMatching(/^(400|404|405)$/)])
    },
  )

  it('does not open a tunnel', async () => {
    expect(await exchange(request('CONNECT 10.0.0.1:22'))).not.toMatch(/HTTP\/1\.1 2/)
  })

  it.each([
    ['a query that is too long to mean anything', request(`GET /api/v1/status?of=${'a'.repeat(700)}`), '400'],
    ['a body that is too large', request('POST /healthz', 'Content-Length: 999999999'), '4..'],
    [
      'a length and chunks at once',
      request('POST /healthz', 'Content-Length: 5', 'Transfer-Encoding: chunked'),
      '400',
    ],
    ['two lengths', request('POST /healthz', 'Content-Length: 5', 'Content-Length: 6'), '400'],
    ['a header that is broken over lines', request('GET /healthz', 'X-A: b\r\n c\0d: e'), '400'],
    ['a folded header', request('GET /healthz', 'X-A: b\r\n c'), '400'],
    ['bytes that are no HTTP', '\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03\r\n\r\n', '400'],
  ])('%s', async (_, text, status) => {
    expect(statuses(await exchange(text))).toEqual([expect.stringMatching(new RegExp(`^${status}$`))])
  })

  it.each([
    ['a header of a megabyte', request('GET /healthz', `X-Long: ${'a'.repeat(1_000_000)}`)],
    [
      'ten thousand headers',
      request('GET /healthz', ...Array.from({ length: 10_000 }, (_, i) => `X-${i}: 1`)),
    ],
  ])('%s', async (_, text) => {
    // The response may be lost: data still in flight hits the closed connection and causes a reset.
    expect([[], ['431']]).toContainEqual(statuses(await exchange(text)))
    expect(statuses(await exchange(request('GET /healthz')))).toEqual(['200'])
  })

  it('treats a prototype key in a query as plain text, and rejects a repeated parameter', async () => {
    const odd = await fetch(`http://127.0.0.1:${server.at.port}/api/v1/status?of=__proto__&__proto__[x]=1`)
    expect(await odd.json()).toEqual({ of: '__proto__' })
    expect(({} as { x?: unknown }).x).toBeUndefined()
    const twice = await fetch(`http://127.0.0.1:${server.at.port}/api/v1/status?of=a&of=b`)
    expect([200, 400]).toContain(twice.status)
  })

  it('explains why a query is invalid', async () => {
    const answer = await fetch(`http://127.0.0.1:${server.at.port}/api/v1/status?of=${'a'.repeat(601)}`)
    const message = 'querystring/of must NOT have more than 600 characters'
    expect(await answer.json()).toEqual({
      statusCode: 400,
      code: 'FST_ERR_VALIDATION',
      error: 'Bad Request',
      message,
    })
  })

  it('logs an internal error without exposing it to the client', async () => {
    const served = {
      readiness: () => ({ ready: true }),
      status: () => {
        throw new Error(secret)
      },
    }
    const errors: unknown[] = []
    const log = { ...silentLogger, error: (fields: unknown) => void errors.push(fields) }
    const at = { address: '127.0.0.1', port: 0 }
    const other = await serveHttp(at, served, prometheusMetrics(), undefined, log)
    const answer = await fetch(`http://127.0.0.1:${other.at.port}/api/v1/status`)
    expect(answer.status).toBe(500)
    expect(await answer.text()).not.toContain(secret)
    expect(errors).toEqual([{ err: new Error(secret), path: '/api/v1/status' }])
    await other[Symbol.asyncDispose]()
  })

  it('evicts any number of idle connections for clients that send a request', async () => {
    const crowd: Socket[] = []
    for (let i = 0; i < 400; i++) crowd.push(await dial())
    for (const socket of crowd) socket.write('GET /healthz HTTP/1.1\r\nHost: localhost\r\nX-Slow: ')
    expect(statuses(await exchange(request('GET /healthz')))).toEqual(['200'])
    const left = crowd.filter(socket => !socket.destroyed)
    expect(left.length).toBeLessThanOrEqual(128)
    for (const socket of left) socket.destroy()
  })
})
