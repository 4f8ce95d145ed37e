import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { fetchStatus } from './client.ts'

async function serve(listener: RequestListener) {
  const server = createServer(listener).listen(0, '127.0.0.1')
  onTestFinished(() => {
    server.closeAllConnections()
    server.close()
  })
  await once(server, 'listening')
  return { address: '127.0.0.1', port: (server.address() as AddressInfo).port }
}

it('decodes a status that arrives in several chunks', async () => {
  const at = await serve((request, response) => {
    const bytes = Buffer.from(JSON.stringify({ node: 'é', path: request.url }))
    response.write(bytes.subarray(0, 10), () => response.end(bytes.subarray(10)))
  })
  expect(await fetchStatus(at, 'a/b')).toEqual({ node: 'é', path: '/api/v1/status?of=a%2Fb' })
})

it.each<[string, RequestListener]>([
  ['headers', () => {}],
  ['end of the body', (_, response) => response.write('{')],
])('reports a timeout while it waits for the %s', async (_, listener) => {
  await expect(fetchStatus(await serve(listener), undefined, 100)).rejects.toMatchObject({
    code: 'NO_SPEAKER',
    message: expect.stringMatching(/^no response from a speaker at 127\.0\.0\.1:\d+ within 0\.1 s: /),
  })
})

it.each<[string, RequestListener]>([
  ['returned HTTP status 404', (_, response) => response.writeHead(404).end()],
  ['did not return a valid speaker response', (_, response) => response.end('<html>')],
])('rejects a server that %s', async (message, listener) => {
  await expect(fetchStatus(await serve(listener))).rejects.toMatchObject({
    code: 'BAD_ANSWER',
    message: expect.stringContaining(message),
  })
})
