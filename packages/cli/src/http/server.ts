import type { Endpoint, Logger } from '@carillon/runtime'
import { isOwnHost } from '@carillon/runtime/unstable'
import { type FastifyError, fastify } from 'fastify'
import { limitConnections } from './connection-limit.ts'
import { serveDashboard } from './dashboard.ts'
import type { PrometheusMetrics } from './metrics.ts'
import { isRestricted, type OpenPaths } from './open-paths.ts'
import { portError } from './port.ts'
import { querySchemas } from './query-schema.ts'
import type { Served } from './served.ts'
import { serveFeed } from './stream.ts'
import { listenInThread } from './thread/listen.ts'

/** The HTTP server of a process. It is read-only. */
export interface HttpServer extends AsyncDisposable {
  readonly at: Endpoint
}

/** Maximum number of connections, including event streams. */
const maxConnections = 128

/** Timeout for request headers, in milliseconds. Node checks it every 30 s. */
const headersMs = 5000

/** `of` restricts the status to a Service, `namespace/name`, or to an address. */
const querystring = { type: 'object', properties: { of: { type: 'string', maxLength: 600 } } }

/**
 * Serves /healthz, /readyz, /metrics, /api/v1/status and, with a feed, the dashboard and its API. Throws
 * `PORT_IN_USE`.
 *
 * @param open the paths exposed to the network; if they are restricted, /readyz gives remote clients no
 * details
 * @param log receives internal errors, which are hidden from clients
 */
export async function serveHttp(
  at: Endpoint,
  served: Served,
  metrics: PrometheusMetrics,
  open?: OpenPaths,
  log?: Logger,
): Promise<HttpServer> {
  const app = fastify({
    logger: false,
    schemaController: querySchemas,
    bodyLimit: 1024,
    connectionTimeout: 10_000,
    requestTimeout: 10_000,
    keepAliveTimeout: 5000,
    forceCloseConnections: true,
    exposeHeadRoutes: true,
    http: { headersTimeout: headersMs },
  })
  limitConnections(app.server, maxConnections)
  app.addHook('onRequest', async ({ headers, socket, routeOptions }, reply) => {
    if (isRestricted(open, socket.localAddress) && !open.includes(routeOptions.url ?? '')) {
      const message = `this port only exposes ${open.join(', ')}: connect over loopback, or expose all paths with --port`
      return reply.code(404).send({ statusCode: 404, error: 'Not Found', message })
    }
    if (routeOptions.url === '/healthz') return
    if (isOwnHost(headers.host, { bound: at.address, local: socket.localAddress })) return
    const message = 'the Host header has to be localhost or an address of this host'
    return reply.code(421).send({ statusCode: 421, error: 'Misdirected Request', message })
  })
  app.addHook('onSend', async (_request, reply) => {
    reply.header('cache-control', 'no-store').header('x-content-type-options', 'nosniff')
  })
  app.setErrorHandler<FastifyError>((error, request, reply) => {
    const { statusCode = 500 } = error
    if (statusCode < 500) return reply.send(error)
    log?.error({ err: error, path: request.routeOptions.url }, 'an HTTP request failed')
    return reply.code(500).send({ statusCode: 500, error: 'Internal Server Error' })
  })
  app.get('/healthz', async () => ({ status: 'ok' }))
  app.get('/readyz', async (request, reply) => {
    const { ready, ...detail } = served.readiness()
    reply.code(ready ? 200 : 503)
    return {
      status: ready ? 'ready' : 'not ready',
      ...(isRestricted(open, request.socket.localAddress) ? {} : detail),
    }
  })
  app.get('/metrics', async (_request, reply) => {
    const { type, text } = metrics.scrape()
    return reply.type(type).send(text)
  })
  app.get<{ Querystring: { of?: string } }>(
    '/api/v1/status',
    { schema: { querystring } },
    async (request, reply) => {
      reply.type('application/json')
      return JSON.stringify(await served.status(request.query.of))
    },
  )
  const { feed } = served
  if (feed) {
    serveDashboard(app)
    serveFeed(app, () => feed)
  }
  try {
    await app.ready()
    const listener = await listenInThread(app.server, at)
    if (!listener) await app.listen({ host: at.address, port: at.port })
    const bound = app.server.address()
    return {
      at: {
        address: at.address,
        port: listener?.port ?? (typeof bound === 'object' && bound ? bound.port : at.port),
      },
      [Symbol.asyncDispose]: async () => {
        await listener?.[Symbol.asyncDispose]()
        app.server.closeAllConnections()
        await app.close()
      },
    }
  } catch (error) {
    throw portError(at, error)
  }
}
