import type { FastifyInstance, FastifyReply } from 'fastify'
import type { Feed } from '../dashboard/feed.ts'
import type { Subscription } from '../dashboard/subscription.ts'

/** A client that accepts no data for this long is disconnected, in milliseconds. */
const writeTimeoutMs = 15_000

/** Interval of keepalive comments in a stream, in milliseconds. */
const keepAliveMs = 5000

/** Maximum number of addresses in one request. */
const maxAddresses = 100

const successionQuery = {
  type: 'object',
  properties: { of: { type: 'string', maxLength: 5000 } },
  required: ['of'],
}
const addressQuery = {
  type: 'object',
  properties: { address: { type: 'string', maxLength: 64 } },
  required: ['address'],
}

const streamQuery = {
  type: 'object',
  properties: {
    only: { type: 'string', enum: ['events'] },
    since: { type: 'string', maxLength: 64 },
  },
}

/** Serves the dashboard's API: events, failover order and explanations. `feed` is called for each request. */
export function serveFeed(app: FastifyInstance, feed: () => Feed): void {
  app.get<{ Querystring: { of: string } }>(
    '/api/v1/succession',
    { schema: { querystring: successionQuery } },
    async request => feed().successions(request.query.of.split(',').slice(0, maxAddresses)),
  )
  app.get<{ Querystring: { address: string } }>(
    '/api/v1/explanation',
    { schema: { querystring: addressQuery } },
    async (request, reply) => {
      const { address } = request.query
      const answer = await feed().explanation(address)
      if (!answer) reply.code(404)
      return answer ?? { message: `${address} is assigned to no Service` }
    },
  )
  app.get<{ Querystring: { only?: 'events'; since?: string } }>(
    '/api/v1/stream',
    { exposeHeadRoute: false, schema: { querystring: streamQuery } },
    (request, reply) => {
      const header = request.headers['last-event-id']
      const last = request.query.since ?? (typeof header === 'string' ? header : '')
      const source = request.query.only === 'events' ? feed().eventStream : feed()
      if (!stream(reply, source, last === '' ? undefined : last)) {
        reply.code(503).header('retry-after', '10')
        return reply.send({ message: 'too many clients: close another dashboard tab' })
      }
      return reply
    },
  )
}

/** A source of events. */
interface Source {
  subscribe(last: string | undefined, notify: () => void): Subscription | undefined
  unsubscribe(subscription: Subscription): void
}

/** Streams events until the client disconnects. Returns false if there are too many clients. */
function stream(reply: FastifyReply, source: Source, last: string | undefined): boolean {
  const { raw } = reply
  let blocked: NodeJS.Timeout | undefined
  const subscription = source.subscribe(last, () => write())
  if (!subscription) return false
  const write = (): void => {
    while (!blocked) {
      // The client reconnects and resumes from the events that are still buffered.
      if (subscription.lost) return void raw.destroy()
      const text = subscription.next()
      if (text === undefined) return
      if (!raw.write(text)) blocked = setTimeout(() => raw.destroy(), writeTimeoutMs)
    }
  }
  // An SSE comment keeps the connection alive, and lets both sides detect a dead connection.
  const keepAlive = setInterval(() => blocked ?? raw.write(':\n\n'), keepAliveMs)
  reply.hijack()
  raw.on('drain', () => {
    clearTimeout(blocked)
    blocked = undefined
    write()
  })
  raw.on('close', () => {
    clearTimeout(blocked)
    clearInterval(keepAlive)
    source.unsubscribe(subscription)
  })
  raw.on('error', () => raw.destroy())
  raw.writeHead(200, {
    'content-type': 'text/event-stream; charset=utf-8',
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
    // Disables buffering in proxies.
    'x-accel-buffering': 'no',
  })
  write()
  return true
}
