import { randomUUID } from 'node:crypto'
import { isOwnHost } from '@carillon/runtime/unstable'
import { contentSecurityPolicy, pageFile } from '@carillon/web'
import { type FastifyInstance, fastify } from 'fastify'
import type { Feed } from '../../dashboard/feed.ts'
import { serveDashboard } from '../../http/dashboard.ts'
import { querySchemas } from '../../http/query-schema.ts'
import { serveFeed } from '../../http/stream.ts'
import { labAddresses } from '../failover-lab.ts'
import { controlFiles } from './control-page.ts'
import { lastTransition, liveStrip } from './request-strip.ts'
import type { SimulatedLab } from './simulated-lab.ts'
import type { SimulatedNode } from './simulated-node.ts'

const loopback = '127.0.0.1'
/** Fixed, so that an open page finds a restarted demo. A real speaker on this host may use 7472. */
const demoPort = 7470
/** The control page frames the dashboard. */
const policy = contentSecurityPolicy.replace(
  "frame-ancestors 'none'",
  "frame-ancestors 'self'; frame-src 'self'",
)
/** The client counts as served if its last response is this recent, in milliseconds. */
const servedMs = 50

const actions: Readonly<Record<string, (node: SimulatedNode) => Promise<void> | void>> = {
  cut: node => node.cut(true),
  kill: node => node.signal('SIGKILL'),
  freeze: node => node.signal('SIGSTOP'),
  stop: node => node.signal('SIGTERM'),
  restore: node => {
    node.cut(false)
    node.signal('SIGCONT')
    return node.start()
  },
}

/** The node that answers the client; undefined if the client gets no response. */
function servingNode(lab: SimulatedLab): string | undefined {
  const last = lab.answers.at(-1)
  return last && lab.now() - last.at <= servedMs ? last.node : undefined
}

/** Whether no node can announce a VIP. No speaker can report this: each is not running, frozen or cut off. */
const isOutage = (lab: SimulatedLab): boolean => lab.nodes.every(name => lab.node(name).state !== 'up')

function describeClient(lab: SimulatedLab): string {
  const node = servingNode(lab)
  if (node === undefined) return 'The client gets no response.'
  if (lab.node(node).state === 'up') return `The client is served by ${node}.`
  // The web server outlives its speaker, and the client keeps its ARP entry while it gets responses.
  const cached = `The client still reaches ${node} through its ARP cache.`
  return isOutage(lab) ? `${cached} A new client would get no response.` : cached
}

/** All VIPs with their Services, as the first running speaker reports them. */
function vipsOf(lab: SimulatedLab): readonly { readonly address: string; readonly service: string }[] {
  const status = lab.nodes.map(name => lab.node(name).status()).find(Boolean)
  return (status?.services ?? [])
    .flatMap(({ addresses, namespace, name }) =>
      addresses.map(address => ({ address, service: `${namespace}/${name}` })),
    )
    .sort((a, b) => a.address.localeCompare(b.address))
}

/** Whether the node owns the client's VIP. The view of a node that is down is outdated. */
function isOwner(node: SimulatedNode, name: string): boolean {
  if (node.state !== 'up') return false
  return node.status()?.services.find(({ addresses }) => addresses.includes(labAddresses[0]))?.owner === name
}

function feedOf({ feed }: SimulatedNode): Feed {
  if (feed) return feed
  throw Object.assign(new Error('the speaker is not running'), { statusCode: 503 })
}

async function listen(app: FastifyInstance, port: number): Promise<void> {
  try {
    await app.listen({ host: loopback, port })
  } catch (error) {
    // Windows reports a reserved port as EACCES.
    const { code } = error as NodeJS.ErrnoException
    if (code !== 'EADDRINUSE' && code !== 'EACCES') throw error
    await app.listen({ host: loopback, port: 0 })
  }
}

/** Serves the control page and the dashboard of each node on loopback: on `port`, or on a free port if `port` is taken. */
export async function serveDemo(lab: SimulatedLab, port: number = demoPort): Promise<FastifyInstance> {
  const app = fastify({ schemaController: querySchemas, forceCloseConnections: true })
  const openedAt = lab.now()
  const epoch = randomUUID()
  const vips = vipsOf(lab)
  app.addHook('onRequest', async ({ headers: { host, origin } }, reply) => {
    // Other sites in the user's browser can reach loopback too.
    const isOwnPage = origin === undefined || origin === `http://${host}`
    if (!isOwnPage || !isOwnHost(host, { bound: loopback, local: loopback })) return reply.code(403).send()
    return undefined
  })
  app.addHook('onSend', async (_request, reply) => {
    reply.header('content-security-policy', policy).header('cache-control', 'no-store')
  })
  for (const [path, { type, body }] of Object.entries(controlFiles))
    app.get(path, async (_request, reply) => reply.type(type).send(body))
  for (const name of ['page.css', 'icon.svg'] as const)
    app.get(`/${name}`, async (_request, reply) => {
      const { type, body } = await pageFile(name)
      return reply.type(type).send(Buffer.from(body))
    })
  app.get('/state', async () => ({
    epoch,
    nodes: lab.nodes.map(name => ({
      name,
      state: lab.node(name).state,
      isOwner: isOwner(lab.node(name), name),
    })),
    client: describeClient(lab),
    isServed: servingNode(lab) !== undefined,
    downVips: isOutage(lab) ? vips : [],
    live: liveStrip(lab.answers, lab.now()),
    transition: lastTransition(lab.answers, lab.now(), openedAt),
  }))
  for (const name of lab.nodes) {
    const node = lab.node(name)
    const routes = async (scope: FastifyInstance): Promise<void> => {
      serveDashboard(scope)
      serveFeed(scope, () => feedOf(node))
      for (const [action, act] of Object.entries(actions))
        scope.post(`/${action}`, async (_request, reply) => {
          await act(node)
          return reply.code(204).send()
        })
    }
    await app.register(routes, { prefix: `/nodes/${name}` })
  }
  await listen(app, port)
  return app
}
