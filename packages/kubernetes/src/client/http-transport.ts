import {
  Agent as HttpAgent,
  request as httpRequest,
  type IncomingMessage,
  type RequestOptions,
} from 'node:http'
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https'
import type { Socket } from 'node:net'
import type { ConnectionOptions } from 'node:tls'
import { callbackify } from 'node:util'
import { basicAuthorization, definedFields, redactUrl } from '@carillon/runtime/unstable'
import { connectDirectly, type Dial } from './connector.ts'
import type { Access, Credentials, TlsMaterial } from './credentials.ts'
import { bareHost } from './proxy.ts'
import { connectThrough } from './proxy-connection.ts'
import type { HttpAnswer, HttpRequest, Transport } from './transport.ts'

/** Idle time before TCP keepalive probes start, in milliseconds. */
const keepAliveMs = 15_000

/** Idle connections that are kept. */
const maxIdle = 16

type Agent = HttpAgent | HttpsAgent

/** Node.js passes a request's options on to `createConnection`, except for the one named `signal`. */
interface Cancellable {
  readonly requestSignal: AbortSignal
}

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
  /** One function for each connection that is being opened, which aborts it. */
  readonly #opening = new Set<() => void>()
  /** The credentials that the server last rejected with 401. */
  #refused: Access | undefined

  constructor(credentials: Credentials) {
    this.#credentials = credentials
    this.server = redactUrl(credentials.server)
    // The error of `new URL` would contain the password.
    if (!URL.canParse(credentials.server)) throw new TypeError(`${this.server} is not a valid URL`)
    this.#url = new URL(credentials.server)
  }

  send(request: HttpRequest): Promise<HttpAnswer> {
    return new Promise((resolve, reject) => {
      // A login is shared with other requests, and a program's own agent ignores the signal. Neither may
      // delay the rejection.
      request.signal.addEventListener('abort', () => reject(new Error('aborted')), { once: true })
      this.#sendWithRetry(request).then(resolve, reject)
    })
  }

  async #sendWithRetry(request: HttpRequest): Promise<HttpAnswer> {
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
    for (const abort of this.#opening) abort()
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
    const ready = secure ? 'secureConnect' : 'connect'
    const dial = proxy ? connectThrough(proxy, secure) : connectDirectly(open, ready)
    Object.assign(agent, {
      createConnection: callbackify((options: ConnectionOptions & Cancellable) =>
        this.#connect(dial, options),
      ),
    })
    // One server and one identity need only one pool key. The default key concatenates whole certificates for
    // each request.
    agent.getName = () => this.server
    this.#agent = agent
    return agent
  }

  /** Opens a connection for one request, unless that request is cancelled or the transport closes first. */
  async #connect(
    dial: Dial,
    { requestSignal, ...options }: ConnectionOptions & Cancellable,
  ): Promise<Socket> {
    // The request's own signal would also destroy the finished connection, which later requests reuse.
    const attempt = new AbortController()
    const abort = (): void => attempt.abort()
    requestSignal.addEventListener('abort', abort)
    this.#opening.add(abort)
    try {
      return await dial(options, attempt.signal)
    } finally {
      requestSignal.removeEventListener('abort', abort)
      this.#opening.delete(abort)
    }
  }

  #sendOnce(request: HttpRequest, access: Access, agent: Agent): Promise<HttpAnswer> {
    const { method, path, body, signal } = request
    const { hostname, port, pathname, protocol } = this.#url
    const options: RequestOptions & Cancellable = {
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
      requestSignal: signal,
    }
    return new Promise((resolve, reject) => {
      signal.throwIfAborted()
      const sent = (protocol === 'http:' ? httpRequest : httpsRequest)(options)
      signal.addEventListener('abort', () => sent.destroy(new Error('aborted')), { once: true })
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
