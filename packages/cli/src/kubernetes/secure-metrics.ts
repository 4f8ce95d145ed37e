import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { hostname } from 'node:os'
import { pipeline } from 'node:stream'
import {
  type Certificates,
  type Client,
  type Decision,
  MountedCertificates,
  type ServingCertificate,
  type TlsOptions,
  TokenAuthorizer,
} from '@carillon/kubernetes'
import { EphemeralCertificates, tlsSettings } from '@carillon/kubernetes/unstable'
import type { Clock, Endpoint, Logger } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import type { SecureMetricsOptions, TlsFlagOptions } from '../command-line/flags/in-cluster.ts'
import type { PrometheusMetrics } from '../http/metrics.ts'
import { portError } from '../http/port.ts'
import type { HttpServer } from '../http/server.ts'

export interface SecureMetricsContext {
  readonly client: Client
  readonly clock: Clock
  readonly log: Logger
  readonly metrics: PrometheusMetrics
}

/** The TLS settings in these flags. */
export function tlsOptions(options: TlsFlagOptions): TlsOptions {
  const { tlsMinVersion, tlsCipherSuites, tlsCurvePreferences } = options
  return definedFields({
    minVersion: tlsMinVersion,
    cipherSuites: tlsCipherSuites,
    curvePreferences: tlsCurvePreferences,
  })
}

const path = '/metrics'

/** Responses to requests that are not authorized. */
const refusals: Readonly<Record<Exclude<Decision, 'allowed'>, readonly [status: number, text: string]>> = {
  unauthenticated: [401, 'a token of this cluster is required: Authorization: Bearer …'],
  forbidden: [403, `this account may not get the path ${path}: grant it a ClusterRole with nonResourceURLs`],
  unavailable: [503, 'the API server is unavailable to authenticate the request'],
}

/**
 * Serves /metrics over TLS to accounts whose roles allow `get` on the path `/metrics`. Throws `PORT_IN_USE`,
 * `CERTIFICATE_UNUSABLE` and `BAD_TLS_OPTION`.
 */
export async function serveSecureMetrics(
  at: Endpoint,
  options: SecureMetricsOptions,
  { client, clock, log, metrics }: SecureMetricsContext,
): Promise<HttpServer> {
  const { metricsCertDir: folder } = options
  const settings = tlsSettings(tlsOptions(options))
  const certificates: Certificates =
    folder === undefined
      ? new EphemeralCertificates({ commonName: 'carillon metrics', hosts: [hostname(), 'localhost'], clock })
      : new MountedCertificates({ folder, clock, log })
  const authorizer = new TokenAuthorizer({ client, clock, log })
  const context = ({ certificate, key }: ServingCertificate): object => ({
    cert: certificate,
    key,
    ...settings,
  })
  const respond = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { method, url = '/' } = request
    if (url.split('?', 1)[0] !== path) return send(response, 404, `this port only serves ${path}`)
    if (method !== 'GET' && method !== 'HEAD') return send(response, 405, 'only GET and HEAD are allowed')
    const decision = await authorizer.admit(request.headers.authorization, path)
    if (decision !== 'allowed') {
      if (decision === 'unauthenticated') response.setHeader('www-authenticate', 'Bearer')
      if (decision === 'unavailable') response.setHeader('retry-after', '10')
      return send(response, ...refusals[decision])
    }
    const { type, text } = metrics.scrape()
    response.writeHead(200, { 'content-type': type, 'cache-control': 'no-store' })
    if (method === 'HEAD') response.end()
    // A client that disconnects early is not an error.
    else pipeline(text, response, () => {})
  }
  const first = await certificates.start()
  const server = createServer(
    { ...context(first), headersTimeout: 10_000, requestTimeout: 10_000, keepAliveTimeout: 5000 },
    (request, response) => {
      respond(request, response).catch(error => {
        log.error({ err: error }, 'metrics cannot be served')
        send(response, 500, 'metrics cannot be served; see the log')
      })
    },
  )
  server.on('tlsClientError', error => log.debug({ message: error.message }, 'a TLS handshake failed'))
  certificates.events.on('certificate:changed', next => server.setSecureContext(context(next)))
  try {
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject)
      server.listen({ host: at.address, port: at.port }, resolve)
    })
  } catch (error) {
    await certificates[Symbol.asyncDispose]()
    throw portError(at, error)
  }
  return {
    at: { address: at.address, port: (server.address() as AddressInfo).port },
    async [Symbol.asyncDispose]() {
      await certificates[Symbol.asyncDispose]()
      const closed = new Promise<void>(resolve => server.close(() => resolve()))
      server.closeAllConnections()
      await closed
    },
  }
}

function send(response: ServerResponse, status: number, text: string): void {
  if (response.destroyed || response.headersSent) return
  response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8', 'cache-control': 'no-store' })
  response.end(`${text}\n`)
}
