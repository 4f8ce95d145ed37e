import { Console } from 'node:console'
import { PassThrough } from 'node:stream'
import { arp, ndp } from '@carillon/arp'
import { bgp } from '@carillon/bgp'
import { announcerContext } from '@carillon/core'
import { Gossip } from '@carillon/gossip'
import { join } from '@carillon/group'
import type { LoggerLike, Metrics, MetricsLike } from '@carillon/runtime'
import { FakeClock, MemoryNetwork, seededRandom } from '@carillon/runtime/testing'
import { toMetrics } from '@carillon/runtime/unstable'
import { vrrp } from '@carillon/vrrp'
import { pino } from 'pino'
import { Counter, Gauge, Histogram, type OpenMetricsContentType, Registry, register } from 'prom-client'
import { expect, it } from 'vitest'

console satisfies LoggerLike
register satisfies MetricsLike

function host(): { clock: FakeClock; network: ReturnType<MemoryNetwork['host']> } {
  const clock = new FakeClock()
  return { clock, network: new MemoryNetwork({ clock, random: seededRandom(1) }).host('a', '10.0.0.1') }
}

function record(metrics: Metrics): void {
  metrics.counter('c_total', 'C', ['a', 'b']).inc({ a: '"', b: '2' })
  metrics.counter('c_total', 'C', ['a', 'b']).inc({ b: '2', a: '"' }, 2)
  const gauge = metrics.gauge('g', 'G', ['a'])
  gauge.set(1, { a: 'removed' })
  gauge.set(2, { a: 'kept' })
  gauge.remove({ a: 'removed' })
  metrics.gauge('unset', 'U')
  for (const value of [1, 3, 9]) metrics.histogram('h', 'H', [1, 5], ['a']).observe(value, { a: 'x' })
}

it("writes the same text to a registry as prom-client's own metrics", async () => {
  const [ours, theirs] = [new Registry(), new Registry()]
  record(toMetrics(ours))
  const registers = [theirs]
  new Counter({ name: 'c_total', help: 'C', labelNames: ['a', 'b'], registers }).inc({ a: '"', b: '2' }, 3)
  new Gauge({ name: 'g', help: 'G', labelNames: ['a'], registers }).set({ a: 'kept' }, 2)
  new Gauge({ name: 'unset', help: 'U', registers })
  const histogram = new Histogram({ name: 'h', help: 'H', buckets: [1, 5], labelNames: ['a'], registers })
  for (const value of [1, 3, 9]) histogram.observe({ a: 'x' }, value)
  expect(await ours.metrics()).toBe(await theirs.metrics())
  for (const registry of [ours, theirs]) registry.resetMetrics()
  expect(await ours.metrics()).toBe(await theirs.metrics())
})

it('shares metrics between components on one OpenMetrics registry', async () => {
  const registry = new Registry<OpenMetricsContentType>()
  registry.setContentType(Registry.OPENMETRICS_CONTENT_TYPE)
  record(announcerContext({ node: 'a', ...host(), metrics: registry }).metrics)
  await registry.metrics()
  record(announcerContext({ node: 'a', ...host(), metrics: registry }).metrics)
  expect(await registry.metrics()).toContain('\nc_total{a="\\"",b="2"} 6\n')
})

it.each([
  ['console', (output: PassThrough): LoggerLike => new Console(output)],
  ['pino', (output: PassThrough): LoggerLike => pino(output)],
])('accepts %s and a registry in join, Gossip.create and announcerContext', async (_, loggerOn) => {
  const output = new PassThrough({ encoding: 'utf8' })
  const options = { ...host(), log: loggerOn(output), metrics: new Registry() }
  await using _group = await join({ ...options, name: 'a' })
  await using _gossip = await Gossip.create({ ...options, name: 'a' })
  const { log } = announcerContext({ ...options, node: 'a' })
  log.child({ component: 'mine' }).info({}, 'visible')
  log.debug({}, 'hidden')
  const text: string = output.read()
  expect(text).toContain('mine')
  expect(text).not.toContain('hidden')
  expect(await options.metrics.metrics()).toContain('# TYPE carillon_gossip_')
})

it.each([
  ['arp', arp, 'interface', 'interfaces'],
  ['ndp', ndp, 'round', 'rounds'],
  ['bgp', bgp, 'routerID', 'routerId'],
  [
    'vrrp',
    (options: object) => vrrp(arp(), { virtualRouterIds: [1, 9], ...options }),
    'interval',
    'intervalMs',
  ],
] as const)('%s refuses a misspelled option, and other unknown options', (name, create, typo, meant) => {
  expect(() => create({ [typo]: 1 } as object)).toThrow(
    `${name}: unknown option "${typo}"; did you mean "${meant}"?`,
  )
  expect(() => create({ database: 1 } as object)).toThrow(
    `${name}: unknown option "database"; the options are`,
  )
})
