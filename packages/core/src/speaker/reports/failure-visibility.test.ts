import { parseResource, type Resource, type ServiceHealthEvents } from '@carillon/model'
import {
  FakeClock,
  MemoryNetwork,
  RecordingLogger,
  RecordingMetrics,
  seededRandom,
} from '@carillon/runtime/testing'
import { forwardingSigns } from '@carillon/runtime/unstable'
import { EventEmitter } from 'eventemitter3'
import { expect, it, onTestFinished } from 'vitest'
import { MemorySource } from '../../source/memory.ts'
import { MemoryGossip } from '../../test-support/memory-gossip.ts'
import { Speaker } from '../speaker.ts'
import { repeatsHealthEvent } from './health-report.ts'
import { History } from './history.ts'
import { ownerFailure } from './owner-failure.ts'

const resource = (apiVersion: string, kind: string, name: string, spec: object): Resource =>
  parseResource({ apiVersion, kind, metadata: { name }, spec })?.resource as Resource

/** Two Services, 10.1.0.1 and 10.1.0.2, that prefer one host. */
const resources = (preferred: string): readonly Resource[] => [
  resource('metallb.io/v1beta1', 'IPAddressPool', 'pool', { addresses: ['10.1.0.1-10.1.0.2'] }),
  resource('metallb.io/v1beta1', 'L2Advertisement', 'l2', {
    preferredNodeSelectors: [
      { weight: 100, preference: { matchLabels: { 'kubernetes.io/hostname': preferred } } },
    ],
  }),
  ...['one', 'two'].map(name =>
    resource('v1', 'Service', name, { type: 'LoadBalancer', ports: [{ port: 80 }] }),
  ),
]

function cluster(preferred = 'b') {
  const clock = new FakeClock()
  const gossip = new MemoryGossip(clock)
  const network = new MemoryNetwork({ clock, random: seededRandom(1) })
  const settle = (ms = 100): Promise<void> => clock.advanceAsync(ms)
  let hosts = 0
  const start = async (node: string) => {
    const [log, metrics, membership] = [new RecordingLogger(), new RecordingMetrics(), gossip.join(node)]
    let failure: string | undefined
    /** The only failing addresses, if not all fail. */
    let failing: readonly string[] | undefined
    const health = {
      events: new EventEmitter<ServiceHealthEvents>(),
      isDrained: false,
      failureOf: (_: unknown, address: string) =>
        failing?.includes(address) === false ? undefined : failure,
    }
    const speaker = new Speaker({
      node,
      source: new MemorySource(resources(preferred)),
      announcers: [
        () => ({
          name: 'idle',
          speakers: 'one',
          families: [4],
          events: new EventEmitter(),
          start: async () => {},
          announce: () => {},
          status: () => [],
          [Symbol.asyncDispose]: async () => {},
        }),
      ],
      clock,
      network: network.host(`host-${++hosts}`, `10.0.0.${hosts}`),
      log,
      metrics,
      membership,
      health,
      random: seededRandom(1),
      version: '0.0.0',
      standalone: true,
      checkOwners: false,
    })
    onTestFinished(() => speaker.close())
    await Promise.all([speaker.start(), settle(2000)])
    const setHealth = (result: string | undefined, isDrained = false): Promise<void> => {
      failure = result
      health.isDrained = isDrained
      health.events.emit('health:changed')
      return settle()
    }
    const failOnly = (...addresses: readonly string[]): Promise<void> => {
      failing = addresses
      return setHealth('port 80 is closed')
    }
    const nodeEvents = (): readonly string[] =>
      speaker.status().events.flatMap(({ node, type, message }) => (node ? `${type}: ${message}` : []))
    const failovers = (reason: string): number | undefined =>
      metrics.value('carillon_failovers_total', { reason })
    return { speaker, log, metrics, membership, setHealth, failOnly, nodeEvents, failovers }
  }
  return { gossip, settle, start }
}

it('reports a node that is down before the failover, and until it returns, although gossip has reaped it', async () => {
  const { gossip, settle, start } = cluster()
  const [a, b] = [await start('a'), await start('b')]
  await b.speaker.close()
  gossip.remove('b')
  await settle()
  const { events, members } = a.speaker.status()
  expect(events.slice(-3)).toMatchObject([
    { type: 'nodeDown' },
    { failure: 'nodeDown' },
    { failure: 'nodeDown' },
  ])
  expect(members).toMatchObject([{ name: 'a' }, { name: 'b', liveness: 'dead' }])
  expect(a.metrics.value('carillon_node_down', { peer: 'b' })).toBe(1)
  expect(a.failovers('nodeDown')).toBe(1)
  await start('b')
  expect(a.nodeEvents()).toEqual([
    'nodeDown: b is down; 1 node is up',
    'nodeUp: b is up again; 2 nodes are up',
  ])
  expect(a.metrics.value('carillon_node_down', { peer: 'b' })).toBeUndefined()
})

it('does not report a node that left as down', async () => {
  const { settle, start } = cluster()
  const [a, b] = [await start('a'), await start('b')]
  await b.speaker.close()
  b.membership.takePart?.(false)
  await settle()
  expect(a.nodeEvents()).toEqual(['nodeLeft: b left the cluster; 1 node is up'])
  expect(a.metrics.value('carillon_node_down', { peer: 'b' })).toBeUndefined()
})

it('names a failed health check in the events of every node, and in the metrics of its node', async () => {
  const { start } = cluster()
  const [a, b] = [await start('a'), await start('b')]
  const failing = ({ metrics }: typeof a): number | undefined =>
    metrics.value('carillon_health_check_failing', { service: 'default/one', ip: '10.1.0.1' })
  await b.setHealth('port 80 is closed')
  expect(a.speaker.status().events.at(-1)).toMatchObject({
    from: 'b',
    failure: 'healthCheck',
    detail: 'port 80 is closed',
  })
  expect(a.speaker.status().members[1]?.obstacles).toMatchObject([{ healthCheck: 'port 80 is closed' }])
  expect([a, b].map(failing)).toEqual([undefined, 1])
  expect([a.failovers('healthCheck'), b.failovers('healthCheck')]).toEqual([1, 0])
  await b.setHealth('port 80 times out')
  await b.setHealth(undefined)
  for (const { nodeEvents } of [a, b])
    expect(nodeEvents()).toEqual([
      'healthCheckFailed: health check failed on b for 10.1.0.1, 10.1.0.2: port 80 is closed',
      'healthCheckPassed: health checks pass on b again',
    ])
  expect(failing(b)).toBeUndefined()
  expect(b.metrics.value('carillon_health_check_failures_total')).toBe(1)
  // One handover when b joined, and one when its check passed again.
  expect(b.failovers('handover')).toBe(2)
})

it('logs the recovery of each VIP of a failing range when its check passes', async () => {
  const { start } = cluster()
  await start('a')
  const { log, failOnly } = await start('b')
  const recoveries = (): readonly string[] =>
    log.lines.map(({ message }) => message).filter(message => message.includes('normal priority'))
  await failOnly('10.1.0.1')
  await failOnly('10.1.0.1', '10.1.0.2')
  expect(recoveries()).toEqual([])
  await failOnly('10.1.0.2')
  expect(recoveries()).toEqual(['this node has normal priority for 10.1.0.1 again'])
  await failOnly()
  expect(recoveries().slice(1)).toEqual(['this node has normal priority for 10.1.0.2 again'])
})

it('counts a drain as a handover, and ignores the health checks of the drained node', async () => {
  const { start } = cluster()
  const [a, b] = [await start('a'), await start('b')]
  await b.setHealth('port 80 is closed', true)
  expect([a.failovers('handover'), a.failovers('healthCheck'), a.failovers('network')]).toEqual([1, 0, 0])
  expect(b.nodeEvents()).toEqual([])
})

it('attributes a move to the network only for addresses on the lost link', () => {
  const inability = { unable: {}, without: {}, lost: new Set(['10.1.0.0/24']) }
  const owner = { because: 'notOwner', facts: { inability }, gapMs: undefined } as unknown as Parameters<
    typeof ownerFailure
  >[0]
  expect([ownerFailure(owner, ['10.1.0.1']), ownerFailure(owner, ['10.2.0.1'])]).toEqual([
    { failure: 'network', detail: 'its link to 10.1.0.0/24 is down' },
    {},
  ])
})

it.each([
  [true, { failure: 'healthCheck', detail: 'HTTP 503' }],
  [false, { failure: 'network' }],
])(
  'attributes the move from an ineligible node to its check only if that is strict (%s)',
  (isStrict, cause) => {
    const range = '10.1.0.1-10.1.0.1'
    const inability = {
      unable: {},
      without: {},
      lost: new Set([range]),
      unserved: new Map([[range, 'HTTP 503']]),
      strict: new Set(isStrict ? [range] : []),
    }
    const owner = { because: 'cannotAnnounce', facts: { inability }, gapMs: undefined } as never
    expect(ownerFailure(owner, ['10.1.0.1'])).toEqual(cause)
  },
)

it('counts conflicts with another node as split brain, but not conflicts with a foreign device', async () => {
  const { settle, start } = cluster('a')
  const { speaker, metrics } = await start('a')
  const conflict = { code: 'conflict', node: 'a', message: '', advice: '' } as const
  speaker.faults.report({ ...conflict, address: '10.1.0.1', on: 'b' })
  speaker.faults.report({ ...conflict, address: '10.1.0.2' })
  await settle()
  expect(metrics.value('carillon_split_brain_addresses')).toBe(1)
  speaker.faults.resolve('10.1.0.1', 'conflict')
  await settle()
  expect(metrics.value('carillon_split_brain_addresses')).toBe(0)
})

it('warns about a preferred host until it has joined once', async () => {
  const { gossip, settle, start } = cluster()
  const { speaker, log } = await start('a')
  const message = expect.stringContaining('the preferred host "b" has not joined')
  expect(speaker.status()).toMatchObject({
    configuration: 'valid',
    problems: [{ severity: 'warning', message }],
  })
  await settle(20_000)
  expect(log.lines.filter(({ level }) => level === 'warn')).toMatchObject([{ message }])
  await (await start('b')).speaker.close()
  gossip.remove('b')
  await settle()
  expect(speaker.status().problems).toEqual([])
})

it('keeps the cause of a large failover in the history', () => {
  const history = new History(8)
  const add = (message: string, node?: string): void =>
    history.add({ at: '', type: 'nodeDown', message, ...(node && { node }) })
  for (const node of ['a', 'b', 'c']) add(node, node)
  for (let i = 0; i < 20; i++) add(`${i}`)
  expect(history.list().map(({ message }) => message)).toEqual(['b', 'c', '14', '15', '16', '17', '18', '19'])
})

it('reports a node without kube-proxy once, and blames no backend', async () => {
  const { start, settle } = cluster()
  const [a, b] = [await start('a'), await start('b')]
  const known = b.speaker.status().events.length
  await b.setHealth(forwardingSigns.kubeProxy)
  const message = 'may not reach Pods: its kube-proxy does not report healthy on port 10256'
  const advice = 'check kube-proxy on that node, and its healthzBindAddress'
  const { members, services } = a.speaker.status()
  expect(members[1]?.obstacles).toMatchObject([{ because: 'cannotAnnounce', message, advice }])
  expect(services[0]?.silent).toMatchObject([{ node: 'b', detail: `${message}; ${advice}` }])

  await b.setHealth(undefined)
  await settle(2000)
  const shown = b.speaker
    .status()
    .events.slice(known)
    .filter(event => event.type !== 'ownerChanged' && !repeatsHealthEvent(event))
  expect(shown.map(event => event.message)).toEqual([`b ${message}`, 'b has normal priority again'])
})

it('names all nodes with the same failing check in the verdict', async () => {
  const { start } = cluster()
  const [a, b] = [await start('a'), await start('b')]
  await a.setHealth('port 80 is closed')
  await b.setHealth('port 80 is closed')
  expect(a.speaker.status().services[0]?.verdicts).toMatchObject([
    { state: 'down', message: 'the health check fails on b, a: port 80 is closed' },
  ])
})
