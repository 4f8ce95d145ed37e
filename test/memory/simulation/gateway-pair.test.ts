import { describe, expect, it } from 'vitest'
import { Cluster } from '../../support/simulator/cluster.ts'
import { play } from '../../support/simulator/play.ts'
import type { Fault, Scenario } from '../../support/simulator/scenario.ts'

/** A firewall pair with one public IP. The first VIP is that IP, and has `onInterface`. */
const pair = {
  seed: 1,
  nodes: 2,
  syncGroup: true,
  onInterface: 1,
  namesInterfaces: true,
  bareWan: true,
  preferredNode: 1,
  gateway: true,
}

/** For each VIP, the seconds at which the client's entry changes. The fault never ends. */
async function movesAfter(
  fault: Pick<Fault, 'kind' | 'node' | 'segment'>,
  settings: Pick<Scenario, 'vips' | 'refusesFilter' | 'bareWan'>,
) {
  const faults = [{ ...fault, at: 10, ms: 30_000, isPermanent: true }]
  const { timeline, violations } = await play({ ...pair, ...settings, faults })
  const moves = settings.vips.map(vip =>
    timeline
      .filter(line => line.includes(`client: ${vip} is at`))
      .map(Number.parseFloat)
      .filter(seconds => seconds > 0),
  )
  return { moves, violations }
}

const below = (limit: number) => expect.toSatisfy((seconds: number) => seconds < limit)

describe.each([
  ['10.8.1.1', '10.9.1.1'],
  ['fd08::1:1', 'fd09::1:1'],
  ['10.8.1.1', 'fd09::1:1'],
  ['fd08::1:1', '10.9.1.1'],
])('a gateway pair with %s and %s', (...vips) => {
  it.each([
    // A hung host keeps forwarding for the second that its peer waits.
    ['a hang', { kind: 'pause' }, 1.2, 1.2],
    ['SIGKILL', { kind: 'kill' }, 0.5, 0.5],
    ['a dead WAN port', { kind: 'isolate', segment: 'wan' }, 12, 12],
  ] as const)('moves once, as a whole, after %s', async (_, fault, wanSeconds, lanSeconds) => {
    expect(await movesAfter({ ...fault, node: 1 }, { vips })).toEqual({
      moves: [[below(wanSeconds)], [below(lanSeconds)]],
      violations: [],
    })
  })

  it('moves as a whole after a dead LAN port, if the hosts have WAN IPs of their own', async () => {
    const result = await movesAfter({ kind: 'isolate', node: 1, segment: 'lan' }, { vips, bareWan: false })
    expect(result).toEqual({ moves: [[below(2)], [below(0.5)]], violations: [] })
  })

  it('keeps the public VIP on its owner while the LAN drops frames for both hosts', async () => {
    const cluster = new Cluster({ ...pair, vips, faults: [] }, false)
    await cluster.form()
    for (const { machine } of cluster.nodes) machine.isolate('eth0')
    const accepted = new Set<boolean>()
    await cluster.site.run(8000, () => void accepted.add(cluster.node('n1').machine.accepts(vips[0])), 100)
    expect(accepted).toEqual(new Set([true]))
  })

  it.each(['lan', 'wan'] as const)("moves nothing if the standby's %s port is dead", async segment => {
    const result = await movesAfter({ kind: 'isolate', node: 2, segment }, { vips })
    expect(result).toEqual({ moves: [[], []], violations: [] })
  })
})

it('without the reply filter, a VIP with onInterface moves once its address has expired', async () => {
  const settings = { vips: ['10.8.1.1', '10.9.1.1'], refusesFilter: true }
  const [[wan] = [], [lan] = []] = (await movesAfter({ kind: 'kill', node: 1 }, settings)).moves
  expect(lan).toBeLessThan(0.5)
  expect(wan).toBeGreaterThan(5)
  expect(wan).toBeLessThan(10)
})

it('a sync group does not wait for a member that a foreign device uses', async () => {
  const cluster = new Cluster({ ...pair, bareWan: false, vips: ['10.9.1.2', '10.9.1.1'], faults: [] }, false)
  await cluster.form()
  cluster.site.addMachine('foreign').connect('eth0', 'lan', '10.9.1.2/16')
  cluster.site.crash('n1')
  await cluster.site.run(500)
  expect(cluster.client.cache.get('10.9.1.1')).toBe('n2')
})
