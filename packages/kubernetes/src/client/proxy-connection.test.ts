import { Buffer } from 'node:buffer'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { inspect } from 'node:util'
import { expect, it } from 'vitest'
import { connectThrough } from './proxy-connection.ts'

type Respond = (socket: Socket, abort: AbortController) => void

const requestPassword: Respond = socket => {
  socket.write(Buffer.from([5, 2]))
  socket.once('data', () => socket.write(Buffer.from([1, 1])))
}

it.each<[string, string, Respond, string]>([
  ['a wrong password', 'five-sheep', requestPassword, 'Authentication failed'],
  ['a long password', 'five-sheep'.repeat(26), requestPassword, '255 bytes'],
  ['no common method', 'five-sheep', socket => socket.write(Buffer.from([5, 255])), 'authentication type'],
  ['a closed connection', 'five-sheep', socket => socket.end(), 'Socket closed'],
  ['an abort', 'five-sheep', (_, abort) => abort.abort(), 'aborted'],
])('the SOCKS5 error for %s names the cause, and omits the password', async (_, password, respond, cause) => {
  const abort = new AbortController()
  const server = createServer(socket => socket.once('data', () => respond(socket, abort)))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const proxy = new URL(`socks5://me:${password}@127.0.0.1:${(server.address() as AddressInfo).port}`)
  const dial = connectThrough(proxy, false)
  const error = await dial({ host: 'api.test', port: 443 }, abort.signal).catch((error: unknown) => error)
  expect(error).toMatchObject({ message: expect.stringContaining(cause) })
  expect(inspect(error, { depth: null })).not.toContain('five-sheep')
  // The server closes only after the client has closed its connection.
  await once(server.close(), 'close')
})
