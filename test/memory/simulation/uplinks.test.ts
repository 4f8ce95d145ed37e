import { describe, expect, it } from 'vitest'
import { formed } from '../../support/memory/switched-cluster.ts'

const vips = ['10.9.1.1', 'fd09::1:1']

describe.each([
  { known: 'the default gateway', settings: { gateway: false, defaultRoute: true } },
  { known: 'a neighbour entry', settings: { gateway: true } },
])('a router that the nodes know as $known', ({ settings }) => {
  it.each([
    [2, 'crash'],
    [2, 'stop'],
    [3, 'crash'],
    [3, 'drain'],
  ] as const)('learns of a move that it has missed: %i nodes, %s', async (nodes, kind) => {
    const { site, begin, cached, movesTo } = await formed({ nodes, witness: nodes === 3, vips, ...settings })
    const reconnect = begin('cutClients')
    begin(kind)
    await site.run(30_000)
    expect(cached()).toBe('n1')
    reconnect()
    await movesTo('n2', 1500)
  })

  it('gets no more frames from idle nodes than an unknown router', async () => {
    const idleFrames = async (known: object) => {
      const { site, ports } = await formed({ nodes: 3, vips, ...known })
      const total = () => ports.reduce((sum, { frames }) => sum + frames, 0)
      await site.run(60_000)
      const before = total()
      await site.run(120_000)
      return total() - before
    }
    // The standby's routine requests have random intervals.
    expect(await idleFrames(settings)).toBeLessThanOrEqual(1.05 * (await idleFrames({ gateway: false })))
  })
})

it('backs off while the gateway is silent, and still announces when it replies', async () => {
  const { site, begin, movesTo } = await formed({
    nodes: 3,
    witness: true,
    vips: ['10.9.1.1'],
    defaultRoute: true,
  })
  const requestTimes: number[] = []
  site.network.impair({}, ({ from, to, frame }) => {
    const isForGateway = frame?.subarray(28, 32).join('.') === '10.9.0.2' && frame[41] === 4
    if (from === 'n2' && to === 'client' && isForGateway) requestTimes.push(site.clock.now())
    return false
  })
  const reconnect = begin('cutClients')
  begin('drain')
  await site.run(600_000)
  const intervals = requestTimes.slice(1).map((at, i) => at - (requestTimes[i] ?? 0))
  expect(intervals[10]).toBeCloseTo(1000, -1)
  expect(intervals.at(-1)).toBeCloseTo(10_000, -3)
  reconnect()
  await movesTo('n2', 11_000)
})

it('a silent last member releases its VIPs while its gateway is silent', async () => {
  const { site, begin, movesTo, staysOn } = await formed({ vips, silent: true, defaultRoute: true })
  begin('stop', { node: 2 })
  await staysOn('n1', 10_000)
  const reconnect = begin('isolate')
  await site.until('the release', 4000, () => vips.every(vip => site.holders(vip).length === 0))
  reconnect()
  await movesTo('n1', 2000)
})
