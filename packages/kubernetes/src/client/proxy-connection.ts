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

/** Encodes a string with a one-byte length prefix. */
const lengthPrefixed = (text: string): readonly number[] => [Buffer.byteLength(text), ...Buffer.from(text)]

/** Opens a tunnel through a SOCKS5 proxy (RFC 1928, and RFC 1929 for passwords). The proxy resolves host names. */
async function connectBySocks(proxy: URL, host: string, port: number, signal: AbortSignal): Promise<Socket> {
  const socket = connect({ host: bareHost(proxy.hostname), port: Number(proxy.port || 1080), signal })
  socket.setTimeout(timeoutMs, () => socket.destroy(timedOut()))
  const ended = (): void => void socket.destroy(new Error('connection closed'))
  socket.on('end', ended)
  let received = Buffer.alloc(0)
  const read = async (length: number): Promise<Buffer> => {
    while (received.length < length) received = Buffer.concat([received, ...(await once(socket, 'data'))])
    const bytes = received.subarray(0, length)
    received = received.subarray(length)
    return bytes
  }
  try {
    const password = 2
    const method = proxy.username === '' ? 0 : password
    socket.write(Buffer.from([5, 1, method]))
    if ((await read(2))[1] !== method) throw new Error('unsupported authentication method')
    if (method === password) {
      const [name = '', secret = ''] = [proxy.username, proxy.password].map(part => percentDecode(part))
      socket.write(Buffer.from([1, ...lengthPrefixed(name), ...lengthPrefixed(secret)]))
      if ((await read(2))[1] !== 0) throw new Error('authentication failed')
    }
    socket.write(Buffer.from([5, 1, 0, 3, ...lengthPrefixed(host), port >> 8, port & 255]))
    const [, refusal, , type] = await read(4)
    if (refusal !== 0) throw new Error(`request refused with code ${refusal}`)
    // Skip the bound address (IPv4, IPv6 or a name) and port.
    await read(2 + (type === 1 ? 4 : type === 4 ? 16 : ((await read(1))[0] ?? 0)))
  } catch (error) {
    socket.destroy()
    throw error
  }
  return socket.off('end', ended).setTimeout(0)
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
