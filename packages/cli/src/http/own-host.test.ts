import { once } from 'node:events'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { isOwnHost } from '@carillon/runtime/unstable'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { prometheusMetrics } from './metrics.ts'
import { type HttpServer, serveHttp } from './server.ts'

describe('isOwnHost', () => {
  const accepts = (host: string | undefined, bound = '127.0.0.1', local = bound): boolean =>
    isOwnHost(host, { bound, local })

  it.each([
    undefined,
    '',
    'localhost',
    'LocalHost:7472',
    'localhost.:1',
    '127.0.0.1',
    '127.0.0.1:7472',
    '127.1.2.3:80',
    '[::1]:7472',
    '[::ffff:127.0.0.1]',
  ])('accepts %s over loopback', host => expect(accepts(host)).toBe(true))

  it.each([
    'evil.example',
    'evil.example:7472',
    'localhost.evil.example',
    '127.0.0.1.evil.example:7472',
    '203.0.113.9:7472',
    '[2001:db8::9]:7472',
    'localhost@evil.example',
    '[localhost]x',
    ':7472',
  ])('rejects %s over loopback', host => {
    expect(accepts(host)).toBe(false)
    expect(accepts(host, '::', '::ffff:127.0.0.1')).toBe(false)
    expect(accepts(host, '::', '::1')).toBe(false)
  })

  it('accepts the address that the server is bound to', () => {
    expect(accepts('0.0.0.0:7472', '0.0.0.0', '127.0.0.1')).toBe(true)
    expect(accepts('[::]:7472', '::', '::1')).toBe(true)
  })
})

it('accepts any name from remote clients', () => {
  for (const host of ['10.0.0.1:7472', 'node-a:7472', 'api.example.com'])
    expect(isOwnHost(host, { bound: '::', local: '::ffff:10.0.0.1' })).toBe(true)
})

describe('HTTP server', () => {
  let server: HttpServer
  let ready = true

  beforeAll(async () => {
    const served = { readiness: () => ({ ready }), status: () => ({ secret: 'name of a node' }) }
    server = await serveHttp({ address: '127.0.0.1', port: 0 }, served, prometheusMetrics())
  })

  afterAll(() => server[Symbol.asyncDispose]())

  /** The response to a request with these lines. */
  async function request(...lines: readonly string[]): Promise<string> {
    const socket = connect(server.at.port, '127.0.0.1')
    await once(socket, 'connect')
    socket.write([...lines, 'Connection: close', '', ''].join('\r\n'))
    return await text(socket)
  }

  it.each(['/', '/metrics', '/readyz', '/api/v1/status', '/api/v1/stream', '/nothing'])(
    'responds to %s for a foreign Host with 421 and a short message',
    async path => {
      const answer = await request(`GET ${path} HTTP/1.1`, 'Host: evil.example')
      expect(answer).toMatch(/^HTTP\/1\.1 421 .*"message":"[^"]+localhost[^"]+"\}$/s)
      expect(answer).not.toContain('name of a node')
    },
  )

  it('accepts its own names, and HTTP/1.0 without a Host header', async () => {
    expect(await request('GET /api/v1/status HTTP/1.1', 'Host: localhost:1')).toMatch(/^HTTP\/1\.1 200 /)
    expect(await request('GET /api/v1/status HTTP/1.0')).toMatch(/^HTTP\/1\.1 200 /)
  })

  it("answers the kubelet's readiness probe with 503 or 200", async () => {
    const probe = (): Promise<string> =>
      request('GET /readyz HTTP/1.1', 'Host: 127.0.0.1:17472', 'User-Agent: kube-probe/1.37')
    ready = false
    expect(await probe()).toMatch(/^HTTP\/1\.1 503 /)
    ready = true
    expect(await probe()).toMatch(/^HTTP\/1\.1 200 /)
  })

  it('answers liveness probes for any Host', async () => {
    expect(await request('GET /healthz HTTP/1.1', 'Host: probe.example')).toMatch(/^HTTP\/1\.1 200 /)
  })
})
