import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer, type Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import type { Snapshot } from '@carillon/model'
import {
  CarillonError,
  type Clock,
  type Counter,
  type Endpoint,
  formatEndpoint,
  type Logger,
  type Metrics,
  noMetrics,
  silentLogger,
} from '@carillon/runtime'
import { type Sleep, sleep } from '@carillon/runtime/unstable'
import type { Certificates, ServingCertificate } from '../certificates/certificates.ts'
import { type TlsOptions, tlsSettings } from '../certificates/tls-settings.ts'
import type { Client } from '../client/client.ts'
import type { KubernetesSource } from '../source/kubernetes-source.ts'
import { admissionResponse, readAdmissionReview } from './admission-review.ts'
import { conversionResponse, convert, readConversionReview } from './conversion-review.ts'
import type { ConfigKind } from './kinds.ts'
import { LatestSnapshot } from './latest-snapshot.ts'
import { receiveBody } from './request-body.ts'
import { conversionPath, kindByPath } from './routes.ts'
import { problemLine, validateChange } from './validate-change.ts'

/** Options of a `WebhookServer`. */
export interface WebhookServerOptions {
  /** Where to listen; MetalLB's port is 9443, 0 is a free one. */
  readonly at: Endpoint
  /**
   * The watched snapshot, such as a started `KubernetesSource`. With a `client`, it should watch Nodes, and
   * Services for warnings about lost IPs. Without a `client`, it must watch every kind.
   */
  readonly source: { current(): Snapshot } & Partial<Pick<KubernetesSource, 'versionOf'>>
  /**
   * Used to list the configuration and Secrets for every request, because a watch lags slightly.
   * @default only the source is used
   */
  readonly client?: Client
  /** Namespace of the configuration. */
  readonly namespace: string
  readonly certificates: Certificates
  readonly clock: Clock
  readonly log?: Logger
  readonly metrics?: Metrics
  /** @default TLS 1.3 */
  readonly tls?: TlsOptions
  /**
   * The largest accepted request in bytes. The API server sends all objects of a list in one conversion.
   * @default 33554432
   */
  readonly maxBodyBytes?: number
  /**
   * Timeout for receiving a request, in milliseconds.
   * @default 10000
   */
  readonly bodyTimeoutMs?: number
  /**
   * Timeout for these lists, in milliseconds; the watched snapshot is used after it.
   * @default 3000
   */
  readonly readTimeoutMs?: number
}

/** Results that the metrics count. */
type Result =
  'allowed' | 'denied' | 'converted' | 'not-converted' | 'malformed' | 'too-large' | 'too-slow' | 'failed'

interface WebhookResponse {
  readonly status: number
  readonly result: Result
  readonly body: object | string
}

/** Longer than the 90 s that API servers keep connections, so that none is closed just as it is used. */
const keepAliveMs = 120_000

/** Timeout for requests in flight when the server closes, in milliseconds. */
const closeTimeoutMs = 2000

/**
 * The admission and conversion webhooks, over HTTPS. They have no side effects, so a dry run is a request
 * like any other. Every request gets a response: a review, or an HTTP status with a reason.
 *
 * @example
 * ```ts
 * import { systemClock } from 'carillon/core'
 * import { connect, KubernetesSource, SecretCertificates, WebhookServer } from 'carillon/kubernetes'
 *
 * const namespace = 'metallb-system'
 * const { client } = await connect()
 * const source = new KubernetesSource({ client, namespace, clock: systemClock, random: Math.random })
 * await source.start()
 *
 * const certificates = new SecretCertificates({ client, namespace, clock: systemClock })
 * const webhooks = new WebhookServer({
 *   at: { address: '0.0.0.0', port: 9443 },
 *   source,
 *   client,
 *   namespace,
 *   certificates,
 *   clock: systemClock,
 * })
 * await webhooks.start()
 * ```
 */
export class WebhookServer implements AsyncDisposable {
  readonly #options: WebhookServerOptions
  readonly #clock: Clock
  readonly #log: Logger
  readonly #requests: Counter
  readonly #latest: LatestSnapshot | undefined
  readonly #tls: ReturnType<typeof tlsSettings>
  readonly #onCertificateChanged = (certificate: ServingCertificate): void =>
    this.#useCertificate(certificate)
  #server: Server | undefined
  #inFlight = 0
  #draining = false
  #idle: Sleep | undefined

  /** Throws `BAD_TLS_OPTION`. */
  constructor(options: WebhookServerOptions) {
    const { source, client, namespace, clock, log = silentLogger } = options
    this.#options = options
    this.#clock = clock
    this.#log = log
    this.#tls = tlsSettings(options.tls)
    this.#requests = (options.metrics ?? noMetrics).counter(
      'carillon_webhook_requests_total',
      'Requests to the webhooks',
      ['path', 'result'],
    )
    this.#latest =
      client &&
      new LatestSnapshot({
        client,
        namespace,
        current: () => source.current(),
        ...(source.versionOf && {
          isStored: (list, object) => source.versionOf?.(list, object) !== undefined,
        }),
        clock,
        log,
        timeoutMs: options.readTimeoutMs ?? 3000,
      })
  }

  /** The address that the server listens on; before `start`, the configured address. */
  get local(): Endpoint {
    const { at } = this.#options
    const address = this.#server?.address() as AddressInfo | null | undefined
    return address ? { address: at.address, port: address.port } : at
  }

  /** Listens once there is a certificate. Rejects with `WEBHOOK_UNAVAILABLE`, or with the error of the certificates. */
  async start(): Promise<void> {
    const { certificates, at } = this.#options
    const first = await certificates.start()
    const server = createServer(
      {
        ...this.#context(first),
        keepAliveTimeout: keepAliveMs,
        headersTimeout: 10_000,
        ALPNProtocols: ['http/1.1'],
      },
      (request, response) => void this.#serve(request, response),
    )
    server.on('tlsClientError', error => {
      this.#log.debug({ message: error.message }, 'a TLS handshake failed')
      certificates.refused?.()
    })
    await new Promise<void>((resolve, reject) => {
      // Once the server listens, errors concern single connections and are ignored.
      server.on('error', cause =>
        reject(
          new CarillonError(
            'WEBHOOK_UNAVAILABLE',
            `the webhook server cannot listen at ${formatEndpoint(at)}: ${cause.message}`,
            { errno: (cause as NodeJS.ErrnoException).code },
            { cause },
          ),
        ),
      )
      server.listen(at.port, at.address, resolve)
    })
    this.#server = server
    certificates.events.on('certificate:changed', this.#onCertificateChanged)
    const current = certificates.current()
    // The certificate may have changed while the socket was being opened.
    if (current && current !== first) this.#useCertificate(current)
    this.#log.info({ at: formatEndpoint(this.local) }, 'the webhook server is listening')
  }

  /**
   * Closes each connection after its next response, so that API servers reconnect. Call it when the Service
   * stops sending new connections to this Pod, or is about to. Requests are still served.
   */
  drain(): void {
    this.#draining = true
  }

  /** Stops the server. Same as `await using`. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  /** Stops accepting requests, and resolves when the requests in flight have finished. */
  async [Symbol.asyncDispose](): Promise<void> {
    const server = this.#server
    this.#server = undefined
    this.#options.certificates.events.off('certificate:changed', this.#onCertificateChanged)
    if (!server) return
    const closed = new Promise<void>(resolve => server.close(() => resolve()))
    server.closeIdleConnections()
    if (this.#inFlight > 0) {
      this.#idle = sleep(this.#clock, closeTimeoutMs)
      await this.#idle
    }
    server.closeAllConnections()
    await closed
  }

  #context({ certificate, key }: ServingCertificate): object {
    return { cert: certificate, key, ...this.#tls }
  }

  /** Applies to new connections only. */
  #useCertificate(certificate: ServingCertificate): void {
    this.#server?.setSecureContext(this.#context(certificate))
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    this.#inFlight++
    const path = pathOf(request)
    if (this.#draining) response.setHeader('connection', 'close')
    try {
      const { status, result, body } = await this.#respond(request, path)
      this.#requests.inc({ path: isKnown(path) ? path : 'other', result })
      send(response, status, body)
    } catch (error) {
      this.#requests.inc({ path: isKnown(path) ? path : 'other', result: 'failed' })
      this.#log.error(
        { path, message: error instanceof Error ? error.stack : String(error) },
        'a webhook failed',
      )
      send(response, 500, 'the webhook failed; see its log')
    } finally {
      this.#inFlight--
      if (this.#inFlight === 0) this.#idle?.wake()
    }
  }

  async #respond(request: IncomingMessage, path: string): Promise<WebhookResponse> {
    if (!isKnown(path)) return malformed(404, `there is no webhook at ${path.slice(0, 100)}`)
    if (request.method !== 'POST') return malformed(405, 'webhooks accept only POST')
    const { maxBodyBytes = 33_554_432, bodyTimeoutMs = 10_000 } = this.#options
    const body = await receiveBody(request, {
      maxBytes: maxBodyBytes,
      timeoutMs: bodyTimeoutMs,
      clock: this.#clock,
    })
    if ('failed' in body) return refusedBody(body.failed, maxBodyBytes)
    try {
      const kind = kindByPath.get(path)
      return kind === undefined ? this.#convert(body.text) : await this.#admit(body.text, kind)
    } catch (error) {
      if (!(error instanceof CarillonError) || error.code !== 'BAD_REVIEW') throw error
      this.#log.warn({ path, message: error.message }, 'a webhook received a malformed request')
      return malformed(400, error.message)
    }
  }

  async #admit(text: string, kind: ConfigKind): Promise<WebhookResponse> {
    const { namespace, source } = this.#options
    const { uid, change, user } = readAdmissionReview(text, kind)
    const snapshot = (await this.#latest?.read()) ?? source.current()
    const admission = change
      ? validateChange(change, snapshot, namespace)
      : { allowed: true, problems: [], warnings: [] }
    if (!admission.allowed) {
      this.#log.info(
        {
          user,
          operation: change?.operation,
          kind,
          name: change?.name,
          problems: admission.problems.map(problemLine),
        },
        'the webhook denied a change',
      )
    }
    return {
      status: 200,
      result: admission.allowed ? 'allowed' : 'denied',
      body: admissionResponse(uid, admission),
    }
  }

  #convert(text: string): WebhookResponse {
    const conversion = readConversionReview(text)
    const result = convert(conversion)
    const failed = 'failures' in result
    if (failed) this.#log.warn({ failures: result.failures.slice(0, 10) }, 'objects could not be converted')
    return {
      status: 200,
      result: failed ? 'not-converted' : 'converted',
      body: conversionResponse(conversion.uid, result),
    }
  }
}

const isKnown = (path: string): boolean => path === conversionPath || kindByPath.has(path)

/** The path without the query string, in which the API server passes its timeout. */
const pathOf = ({ url = '/' }: IncomingMessage): string => url.split('?', 1)[0] as string

const malformed = (status: number, body: string): WebhookResponse => ({ status, result: 'malformed', body })

function refusedBody(failed: 'too-large' | 'too-slow' | 'broken-off', maxBytes: number): WebhookResponse {
  switch (failed) {
    case 'too-large':
      return { status: 413, result: 'too-large', body: `the request is larger than ${maxBytes} bytes` }
    case 'too-slow':
      return { status: 408, result: 'too-slow', body: 'the request took too long' }
    case 'broken-off':
      return { status: 400, result: 'malformed', body: 'the request was aborted' }
  }
}

function send(response: ServerResponse, status: number, body: object | string): void {
  if (response.destroyed) return
  const json = typeof body === 'object'
  const text = json ? JSON.stringify(body) : `${body}\n`
  // The connection cannot be reused after a request whose body was not read completely.
  if (status === 413 || status === 408) response.setHeader('connection', 'close')
  response.writeHead(status, { 'content-type': json ? 'application/json' : 'text/plain; charset=utf-8' })
  response.end(text)
}
