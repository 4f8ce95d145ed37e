import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Logger } from '@carillon/runtime'
import { isOwnHost } from '@carillon/runtime/unstable'

/** A request listener for `node:http`. */
export type HttpHandler = (request: IncomingMessage, response: ServerResponse) => void

interface Served {
  readonly isReady: () => boolean
  readonly isClosed: () => boolean
  readonly status: (of: string | undefined) => object
  readonly log: Logger
}

type Reply = readonly [code: number, body: object]

function replyTo({ method, url = '', headers, socket }: IncomingMessage, served: Served): Reply {
  const [path, ...query] = url.split('?')
  if (method !== 'GET' && method !== 'HEAD') return [405, { message: 'this API is read-only' }]
  if (path === '/healthz') return served.isClosed() ? [503, { status: 'closed' }] : [200, { status: 'ok' }]
  if (path === '/readyz')
    return served.isReady() ? [200, { status: 'ready' }] : [503, { status: 'not ready' }]
  if (path !== '/api/v1/status')
    return [404, { message: 'the paths are /healthz, /readyz and /api/v1/status' }]
  if (!isOwnHost(headers.host, { bound: '0.0.0.0', local: socket.localAddress }))
    return [421, { message: 'the Host header has to be localhost or an address of this host' }]
  try {
    return [200, served.status(new URLSearchParams(query.join('?')).get('of') ?? undefined)]
  } catch (error) {
    served.log.error({ err: error, path }, 'an HTTP request failed')
    return [500, { message: 'internal error' }]
  }
}

/** Serves the probes and the status, on the paths of `carillon run`. */
export const httpHandler =
  (served: Served): HttpHandler =>
  (request, response) => {
    const [code, body] = replyTo(request, served)
    response.writeHead(code, {
      allow: 'GET, HEAD',
      'content-type': 'application/json',
      'cache-control': 'no-store',
      'x-content-type-options': 'nosniff',
    })
    response.end(JSON.stringify(body))
  }
