import { Buffer } from 'node:buffer'
import { once } from 'node:events'
import { request as httpRequest } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { connect, type Socket } from 'node:net'
import { unescape as percentDecode } from 'node:querystring'
import { connect as connectTls } from 'node:tls'
import { basicAuthorization, definedFields } from '@carillon/runtime/unstable'
import type { Dial } from './connector.ts'
import { bareHost } from './proxy.ts'

/** Timeout for a response of the proxy, in milliseconds. */
const timeoutMs = 30_000

const timedOut = (): Error => new Error('timed out')

/** Opens a tunnel through an HTTP proxy with CONNECT. */
async function connectByHttp(proxy: URL, host: string, port: number, signal: AbortSignal): Promise<Socket> {
  const target = `${host.includes(':') ? `[${host}]` : host}:${port}`
  const request = (proxy.protocol === 'https:' ? httpsRequest : httpRequest)({
    hostname: bareHost(proxy.hostname),
    port: proxy.port,
    method: 'CONNECT',
    path: target,
    agent: false,
    timeout: timeoutMs,
    signal,
    headers: {
      host: target,
      ...definedFields({ 'proxy-authorization': basicAuthorization(proxy) }),
    },
  })
  request.on('timeout', () => request.destroy(timedOut())).end()
  const [{ statusCode }, socket] = await once(request, 'connect')
  socket.setTimeout(0)
  if (statusCode === 200) return socket
  socket.destroy()
  throw new Error(`CONNECT returned ${statusCode}`)
}

/** Opens a tunnel through a SOCKS5 proxy. The proxy resolves host names. */
async function connectBySocks(proxy: URL, host: string, port: number, signal: AbortSignal): Promise<Socket> {
  const { SocksClient } = await import('socks')
  const userId = percentDecode(proxy.username)
  const password = percentDecode(proxy.password)
  // For a longer field, `socks` throws in a listener of the socket, which would end the process.
  if ([userId, password, host].some(field => Buffer.byteLength(field) > 255))
    throw new Error('SOCKS5 limits the user name, password and host name to 255 bytes each')
  const address = { host: bareHost(proxy.hostname), port: Number(proxy.port || 1080) }
  const socket = connect({ ...address, signal })
  socket.setTimeout(timeoutMs, () => socket.destroy(timedOut()))
  await once(socket, 'connect')
  await SocksClient.createConnection({
    command: 'connect',
    proxy: { ...address, type: 5, userId, password },
    destination: { host, port },
    existing_socket: socket,
    timeout: timeoutMs,
  }).catch(({ message }: Error) => {
    socket.destroy()
    // The library's error is not the cause, because its `options` contain the password.
    throw socket.errored ?? new Error(message)
  })
  return socket.setTimeout(0)
}

/** Makes connections through a proxy. */
export function connectThrough(proxy: URL, secure: boolean): Dial {
  const open = proxy.protocol.startsWith('socks') ? connectBySocks : connectByHttp
  return (options, signal) =>
    open(proxy, options.host ?? '', Number(options.port), signal).then(
      socket => (secure ? connectTls({ ...options, socket }) : socket),
      (cause: Error) => {
        throw new Error(`the proxy ${proxy.host}: ${cause.message}`, { cause })
      },
    )
}
