import {
  Agent as HttpAgent,
  request as httpRequest,
  type IncomingMessage,
  type RequestOptions,
} from 'node:http'
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https'
import type { Socket } from 'node:net'
import { basicAuthorization, definedFields, redactUrl } from '@carillon/runtime/unstable'
import { Connector } from './connector.ts'
import type { Access, Credentials, TlsMaterial } from './credentials.ts'
import { bareHost } from './proxy.ts'
import { connectThrough } from './proxy-connection.ts'
import type { HttpAnswer, HttpRequest, Transport } from './transport.ts'

/** Idle time before TCP keepalive probes start, in milliseconds. */
const keepAliveMs = 15_000

/** Idle connections that are kept. */
const maxIdle = 16

type Agent = HttpAgent | HttpsAgent

const headersOf = ({ headers }: IncomingMessage): HttpAnswer['headers'] =>
  Object.fromEntries(
    Object.entries(headers).map(([name, value]) => [name, Array.isArray(value) ? value.join(', ') : value]),
  )

/**
 * Sends requests over persistent HTTP/1.1 connections. After the certificates change, new connections use the
 * new certificates, and requests in flight finish on their old connections.
 */
export class HttpTransport implements Transport {
  /** For messages: without credentials and query. */
  readonly server: string
  readonly #credentials: Credentials
  readonly #url: URL
  #tls: TlsMaterial | undefined
  #agent: Agent | undefined
  readonly #connector = new Connector()
  /** The credentials that the server last rejected with 401. */
  #refused: Access | undefined

  constructor(credentials: Credentials) {
    this.#credentials = credentials
    this.server = redactUrl(credentials.server)
    // The error of `new URL` would contain the password.
    if (!URL.canParse(credentials.server)) throw new TypeError(`${this.server} is not a valid URL`)
    this.#url = new URL(credentials.server)
  }

  async send(request: HttpRequest): Promise<HttpAnswer> {
    const access = await this.#credentials.access()
    const agent = access.agent ?? this.#agentFor(access)
    try {
      return await this.#sendOnce(request, access, agent)
    } catch (error) {
      // The server may close an idle connection just as it is reused; repeating a GET is harmless.
      const stale = request.method === 'GET' && (error as { reused?: boolean }).reused === true
      if (!stale || request.signal.aborted) throw error
      this.renewConnections()
      return this.#sendOnce(request, access, access.agent ?? this.#agentFor(access))
    }
  }

  renew(): void {
    this.#credentials.renew(this.#refused)
    this.#refused = undefined
  }

  renewConnections(): void {
    if (this.#agent) retire(this.#agent)
    this.#agent = undefined
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#agent?.destroy()
    this.#connector.close()
  }

  #agentFor({ tls }: Access): Agent {
    if (this.#agent && this.#tls === tls) return this.#agent
    if (this.#agent) retire(this.#agent)
    this.#tls = tls
    const options = { keepAlive: true, keepAliveMsecs: keepAliveMs, maxFreeSockets: maxIdle }
    const secure = this.#url.protocol !== 'http:'
    const agent = secure ? new HttpsAgent({ ...options, ...tls }) : new HttpAgent(options)
    const { proxy } = this.#credentials
    // Without a callback, `createConnection` returns the socket immediately.
    const open = agent.createConnection.bind(agent) as (options: object) => Socket
    const connect = this.#connector.createConnection(open, secure ? 'secureConnect' : 'connect')
    Object.assign(agent, { createConnection: proxy ? connectThrough(proxy, secure) : connect })
    // One server and one identity need only one pool key. The default key concatenates whole certificates for
    // each request.
    agent.getName = () => this.server
    this.#agent = agent
    return agent
  }

  #sendOnce(request: HttpRequest, access: Access, agent: Agent): Promise<HttpAnswer> {
    const { method, path, body, signal } = request
    const { hostname, port, pathname, protocol } = this.#url
    const options: RequestOptions = {
      method,
      hostname: bareHost(hostname),
      port,
      // The server may be behind a path, such as that of a proxy.
      path: pathname.replace(/\/$/, '') + path,
      headers: {
        // As with kubectl, a token takes precedence over the credentials in the URL.
        ...definedFields({ authorization: basicAuthorization(this.#url) }),
        ...request.headers,
        ...access.headers,
        ...(body === undefined ? {} : { 'content-length': Buffer.byteLength(body) }),
      },
      agent,
    }
    return new Promise((resolve, reject) => {
      const sent = (protocol === 'http:' ? httpRequest : httpsRequest)(options)
      const cancel = (): void => void sent.destroy(new Error('aborted'))
      if (signal.aborted) cancel()
      else signal.addEventListener('abort', cancel, { once: true })
      sent.on('socket', socket => socket.setKeepAlive(true, keepAliveMs))
      sent.on('response', response => {
        if (response.statusCode === 401) this.#refused = access
        resolve({
          status: response.statusCode ?? 0,
          // Lazy, as few headers are read.
          get headers() {
            return headersOf(response)
          },
          body: response,
        })
      })
      sent.on('error', error => reject(Object.assign(error, { reused: sent.reusedSocket })))
      sent.end(body)
    })
  }
}

/** Closes idle connections now, and busy connections when they become idle. */
function retire(agent: Agent): void {
  agent.maxFreeSockets = 0
  for (const sockets of Object.values(agent.freeSockets)) for (const socket of sockets ?? []) socket.destroy()
}
