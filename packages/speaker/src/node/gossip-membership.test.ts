import { type Membership, noMetrics } from '@carillon/runtime'
import { FakeClock, MemoryNetwork, RecordingLogger, seededRandom, settle } from '@carillon/runtime/testing'
import { afterEach, expect, it } from 'vitest'
import { GossipMembership, type GossipMembershipOptions } from './gossip-membership.ts'

const utf8 = new TextEncoder()
const text = new TextDecoder()

const running: GossipMembership[] = []

afterEach(async () => {
  for (const cluster of running.splice(0)) await cluster[Symbol.asyncDispose]()
})

/** Hosts on an in-memory network, each of which can run one membership. */
function lab() {
  const clock = new FakeClock()
  const network = new MemoryNetwork({ clock, random: seededRandom(1) })
  let hosts = 0
  const prepare = async (
    node: string,
    options: Partial<GossipMembershipOptions> = {},
  ): Promise<GossipMembership> => {
    const address = `10.0.0.${++hosts}`
    const cluster = await GossipMembership.prepare({
      node,
      network: network.host(`${node}#${hosts}`, address),
      clock,
      log: new RecordingLogger(),
      metrics: noMetrics,
      bind: { address, port: 7946 },
      join: hosts === 1 ? [] : ['10.0.0.1'],
      profile: 'fast',
      ...options,
    })
    running.push(cluster)
    return cluster
  }
  const pass = async (ms: number): Promise<void> => {
    for (let left = ms; left > 0; left -= 10) {
      clock.advance(10)
      await settle()
    }
  }
  const start = async (...clusters: readonly GossipMembership[]): Promise<void> => {
    const started = Promise.all(clusters.map(cluster => cluster.start()))
    await pass(1500)
    await started
  }
  return { clock, network, prepare, pass, start }
}

const metaOf = (at: Membership, name: string): string =>
  text.decode(at.members().find(member => member.name === name)?.meta)

it('publishes metadata set before and after the start, and passes messages to all handlers', async () => {
  const { prepare, start, pass } = lab()
  const [a, b] = [await prepare('a'), await prepare('b')]
  b.publish(utf8.encode('from the start'))
  await start(a, b)
  expect(metaOf(a, 'b')).toBe('from the start')
  let changes = 0
  a.events.on('meta:changed', () => changes++)
  b.publish(utf8.encode('later'))
  await pass(10)
  expect([metaOf(a, 'b'), changes]).toEqual(['later', 1])

  const received: string[] = []
  a.receive(() => {
    throw new Error('no message of mine')
  })
  for (const who of ['speaker', 'page'])
    a.receive(message => received.push(`${who}: ${text.decode(message)}`))
  const sent = b.send('a', utf8.encode('hello'))
  await pass(50)
  expect([await sent, await b.send('nobody', utf8.encode('hello'))]).toEqual([true, false])
  expect(received).toEqual(['speaker: hello', 'page: hello'])
})

it('tracks members without being counted as a member until it takes part', async () => {
  const { prepare, start, pass } = lab()
  const [a, b] = [await prepare('a'), await prepare('b')]
  b.takePart(false)
  await start(a, b)
  expect([...b.alive()].sort()).toEqual(['a', 'b'])
  expect([...a.alive()]).toEqual(['a'])
  b.takePart(true)
  await pass(10)
  expect([...a.alive()].sort()).toEqual(['a', 'b'])
  b.takePart(false)
  await pass(60_000)
  expect([...a.alive()]).toEqual(['a'])
  expect([a.standing(), b.standing()]).toEqual(['confirmed', 'confirmed'])
})

it('counts only itself as alive until it has joined a peer, even before the start', async () => {
  const { prepare, start } = lab()
  const [a, b] = [await prepare('a'), await prepare('b')]
  expect([...a.alive()]).toEqual(['a'])
  await start(a)
  expect([...a.alive()]).toEqual(['a'])
  await start(b)
  expect([...a.alive()].sort()).toEqual(['a', 'b'])
})

it('warns once about an unreachable join target, and not about its own address', async () => {
  const { prepare, start, pass } = lab()
  const log = new RecordingLogger()
  const a = await prepare('a', { log, join: ['10.0.0.1', '10.0.0.2', '10.0.0.9:7000'] })
  const b = await prepare('b')
  await start(a, b)
  expect(a.unanswered()).toEqual([])
  await pass(60_000)
  expect(a.unanswered()).toEqual(['10.0.0.9:7000'])
  const warnings = log.lines.filter(({ level }) => level === 'warn').map(({ message }) => message)
  expect(warnings).toEqual([expect.stringContaining('cannot join 10.0.0.9:7000: no response')])
})

it('refuses to start with the name of an alive host, and reports its address', async () => {
  const { prepare, pass } = lab()
  const [a, second] = [await prepare('a'), await prepare('a')]
  const events = Promise.all([
    a.start(),
    expect(second.start()).rejects.toMatchObject({
      code: 'NAME_TAKEN',
      message: 'duplicate node name: a is already in use at 10.0.0.1:7946; set a unique name with --node',
    }),
  ])
  await pass(2000)
  await events
  expect([...a.alive()]).toEqual(['a'])
})

it('keeps the older of two hosts with the same name, and silences the newer until the older stops', async () => {
  const { prepare, start, pass } = lab()
  const log = new RecordingLogger()
  const [a, second, c] = [await prepare('a'), await prepare('a', { join: [], log }), await prepare('c')]
  await start(a, second, c)
  await pass(60_000)
  expect(second.namesake).toBeUndefined()
  second.join(['10.0.0.3'])
  await pass(2000)
  expect([a.namesake, second.namesake]).toEqual([undefined, '10.0.0.1:7946'])
  expect([a, c, second].map(cluster => [...cluster.alive()].sort())).toEqual([['a', 'c'], ['a', 'c'], ['c']])
  expect(log.lines.filter(({ level }) => level === 'error').map(({ message }) => message)).toEqual([
    'duplicate node name: a is already in use at 10.0.0.1:7946; set a unique name with --node; until then this node announces nothing',
  ])
  await a[Symbol.asyncDispose]()
  await pass(60_000)
  expect([...second.alive()].sort()).toEqual(['a', 'c'])
  expect([...c.alive()].sort()).toEqual(['a', 'c'])
})

it('joins a discovered address within seconds if the first attempt fails', async () => {
  const { prepare, start, pass } = lab()
  const a = await prepare('a', { discover: async () => ['10.0.0.2'] })
  const b = await prepare('b', { join: [] })
  await start(a)
  await start(b)
  await pass(100)
  expect([...a.alive()].sort()).toEqual(['a', 'b'])
})

it.each([
  [0, 1000],
  [4000, 5000],
  [100_000, 31_000],
])('after a start that was delayed by %i ms, waits %i ms for the first peer', async (delayMs, waitMs) => {
  const { prepare, pass } = lab()
  const a = await prepare('a', { join: ['10.0.0.2'], startDelayMs: () => delayMs })
  let hasStarted = false
  void a.start().then(() => {
    hasStarted = true
  })
  await pass(waitMs - 100)
  expect(hasStarted).toBe(false)
  await pass(200)
  expect(hasStarted).toBe(true)
})

it.each([
  ['127.0.0.1', []],
  ['127.0.0.1:7946', []],
  ['127.0.0.1:7947', ['127.0.0.1:7947']],
])('counts the seed %s as a peer only if it cannot be this node', async (seed, peers) => {
  const { prepare, start } = lab()
  const single = await prepare('a', { join: [seed] })
  await start(single)
  expect(await single.seeds()).toEqual(peers)
})
