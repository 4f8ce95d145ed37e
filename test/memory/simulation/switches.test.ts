import { describe, expect, it } from 'vitest'
import { formed } from '../../support/memory/switched-cluster.ts'
import { Cluster } from '../../support/simulator/cluster.ts'
import { inject } from '../../support/simulator/faults.ts'
import { type Scenario, segmentsOf } from '../../support/simulator/scenario.ts'

const manyVips = (count: number) => Array.from({ length: count }, (_, i) => `10.9.1.${i + 1}`)

describe('a limit on ARP frames', () => {
  it.each([2, 3])(
    'holds for %i nodes with a frame budget, through the start, failover and failback of 20 VIPs',
    async nodes => {
      const vips = [...manyVips(16), ...[1, 2, 3, 4].map(i => `fd09::1:${i}`)]
      const { site, ports, cached, begin, movesTo } = await formed({ seed: 2, nodes, vips, frameBudget: 10 })
      const end = begin('crash')
      await site.until('the failover', nodes === 2 ? 20_000 : 3000, () => !cached().includes('n1'))
      end()
      await movesTo('n1', 5000)
      await site.run(10_000)
      expect(Math.max(...ports.map(({ peak }) => peak))).toBeLessThanOrEqual(15)
    },
  )

  it('leaves room for the replies that keep an isolated standby from taking over', async () => {
    const { begin, staysOn } = await formed({ vips: manyVips(20), frameBudget: 10 })
    begin('blockGossip', { node: 2 })
    await staysOn('n1', 30_000)
  })

  it.each([
    [2, 'crash'],
    [2, 'stop'],
    [3, 'crash'],
  ] as const)('of 50 a second lets 100 VIPs converge in ten seconds: %i nodes, %s', async (nodes, kind) => {
    const { begin, movesTo } = await formed({ nodes, witness: nodes === 3, vips: manyVips(100) }, 50)
    begin(kind)
    await movesTo('n2', 10_000)
  })

  it.each([1, 20].flatMap(count => [true, false].map(gateway => ({ count, gateway }))))(
    'of four a second for each of $count VIPs, and nine more, needs no budget (known gateway: $gateway)',
    async ({ count, gateway }) => {
      const { site, ports, begin, movesTo } = await formed({ vips: manyVips(count), gateway })
      const end = begin('unplug')
      await site.run(8000)
      end()
      await movesTo('n1', 2000)
      await site.run(8000)
      expect(Math.max(...ports.map(({ peak }) => peak))).toBeLessThanOrEqual(4 * count + 9)
    },
  )
})

describe.each([
  { name: 'a firewall pair', vips: ['10.9.1.1', '10.8.1.1'], nodes: 2 },
  { name: 'an IPv6 firewall pair', vips: ['fd09::1:1', 'fd08::1:1'], nodes: 2 },
  { name: 'a pair with one link', vips: ['10.9.1.1'], nodes: 2 },
  { name: 'three hosts with one link and IPv6', vips: ['fd09::1:1'], nodes: 3 },
])('the link rules for $name', ({ vips, nodes }) => {
  const segments = segmentsOf({ vips })
  const segment = segments.at(-1) ?? 'lan'
  // With a second link, gossip reaches the node behind a blocked port.
  const cutOff = segment === 'lan' ? 'n1' : undefined
  const cluster = (settings: Partial<Scenario> = {}) =>
    formed({ vips, nodes, witness: nodes === 3, syncGroup: vips.length > 1, ...settings })

  it('does not preempt through a port that spanning tree blocks', async () => {
    const { begin, movesTo, staysOn } = await cluster()
    const end = begin('blockedPort', { segment })
    await movesTo('n2', 300)
    await staysOn('n2', 10_000, cutOff)
    end()
    await movesTo('n1', 1500)
  })

  it('does not preempt after a start behind a blocked port', async () => {
    const { begin, movesTo, staysOn } = await cluster()
    const boot = begin('crash')
    await movesTo('n2', 1000)
    const end = begin('isolate', { segment })
    boot()
    await staysOn('n2', 10_000, cutOff)
    end()
    await movesTo('n1', 1500)
  })

  it.each(segments)('applies the hold-down to the %s link, unless the peer fails', async segment => {
    const { site, begin, movesTo, staysOn } = await cluster({ holdDownMs: 5000 })
    for (const peerFails of [false, true]) {
      const end = begin('unplug', { segment })
      await site.run(3000)
      end()
      await site.run(1000)
      await staysOn('n2', peerFails ? 1000 : 4000)
      if (peerFails) begin('crash', { node: 2 })
      await movesTo('n1', 2000)
    }
  })

  it('damps a flapping link', async () => {
    const { site, begin, movesTo, staysOn } = await cluster()
    for (let flap = 0; flap < 5; flap++) {
      const end = begin('unplug', { segment })
      await site.run(1000)
      end()
      await (flap < 2 ? site.run(3000) : staysOn('n2', 3000))
    }
    await movesTo('n1', 20_000)
  })
})

describe.each([
  ['10.9.1.1', '10.8.1.1'],
  ['fd09::1:1', 'fd08::1:1'],
])('a firewall pair with %s and %s', (...vips) => {
  const firewalls = (settings: Partial<Scenario> = {}) => formed({ vips, syncGroup: true, ...settings })

  it.each([
    ['lan', 3000],
    ['wan', 12_000],
  ] as const)("moves as a whole when the owner's %s port drops frames", async (segment, ms) => {
    const { begin, movesTo, staysOn } = await firewalls()
    begin('isolate', { segment })
    await movesTo('n2', ms)
    await staysOn('n2', 15_000)
  })

  it.each(['lan', 'wan'] as const)("stays when the standby's %s port drops frames", async segment => {
    const { site, begin, staysOn } = await firewalls()
    begin('isolate', { node: 2, segment })
    await site.run(1000)
    await staysOn('n1', 20_000)
  })
})

it('the owner of a sync group keeps it when its standby fails, although a budget delays its probes', async () => {
  const { begin, staysOn } = await formed({
    vips: [...manyVips(10), '10.8.1.1'],
    syncGroup: true,
    frameBudget: 10,
  })
  begin('crash', { node: 2 })
  await staysOn('n1', 15_000)
})

it('an isolated standby waits for replies that take 90 ms', async () => {
  const { site, begin, staysOn } = await formed({ vips: manyVips(1) })
  site.network.impair({ delayMs: 45 }, ({ from, to }) => from === 'n1' || to === 'n1')
  await site.run(10_000)
  begin('blockGossip', { node: 2 })
  await staysOn('n1', 5000)
})

it('a host without peers announces again when its port has left the blocking state', async () => {
  const { site, client, begin, movesTo } = await formed({ nodes: 1, vips: manyVips(1) })
  const end = begin('blockedPort')
  await site.run(30_000)
  client.cache.clear()
  end()
  await movesTo('n1', 3000)
})

it('a node whose port has dropped all frames waits for its hold-down', async () => {
  const { site, begin, movesTo, staysOn } = await formed({
    nodes: 3,
    witness: true,
    vips: manyVips(1),
    holdDownMs: 5000,
  })
  const end = begin('isolate')
  await site.run(3000)
  end()
  await site.run(1000)
  await staysOn('n2', 3500)
  await movesTo('n1', 3000)
})

it.each([
  [14, 9182, 900],
  [27, 3351, 150],
])(
  'a node that its metadata revives behind a lossy port waits for its hold-down: seed %i',
  async (seed, isolatedMs, lossyMs) => {
    const cluster = new Cluster(
      { seed, nodes: 3, vips: manyVips(1), faults: [], gateway: true, preferredNode: 1, holdDownMs: 5000 },
      false,
    )
    const { site } = cluster
    await cluster.form()
    await site.run(1500)
    for (const [kind, ms] of [
      ['isolate', isolatedMs],
      ['loss', lossyMs],
    ] as const) {
      const end = inject(cluster, { kind, node: 1, at: 0, ms, level: 0.3 })
      await site.run(ms)
      end?.()
    }
    await site.run(3500)
    expect(site.holders('10.9.1.1')).toEqual(['n3'])
    await site.run(3000)
    expect(site.holders('10.9.1.1')).toEqual(['n1'])
  },
)

it('only one of two isolated standbys takes over, although they probe at the same time', async () => {
  const { site, begin } = await formed({ nodes: 3, vips: manyVips(20) })
  for (const node of [2, 3]) begin('blockGossip', { node })
  await site.run(5000)
  site.network.impair({ delayMs: 10 }, () => true)
  begin('crash')
  const holders = () => manyVips(20).map(vip => site.holders(vip).length)
  await site.run(4000, () => expect(Math.max(...holders())).toBeLessThan(2))
  expect(Math.min(...holders())).toBe(1)
})
