import { expect } from 'vitest'
import type { Cluster } from '../../support/memory/cluster.ts'
import { clusterTest } from '../../support/memory/cluster.ts'
import { JumpyClock } from '../../support/memory/jumpy-clock.ts'

/** Forms a cluster of five nodes, each with its own clock. */
async function form(cluster: Cluster): Promise<readonly JumpyClock[]> {
  const clocks = Array.from({ length: 5 }, () => new JumpyClock(cluster.clock))
  for (const [i, clock] of clocks.entries()) await cluster.add(`node-${i}`, { clock })
  await cluster.until('membership converges', 10_000, () => cluster.hasConverged())
  await cluster.run(2000)
  cluster.clearEvents()
  return clocks
}

clusterTest(
  'wall clock changes of years in either direction do not affect membership',
  { profile: 'fast' },
  async cluster => {
    const clocks = await form(cluster)
    for (let i = 0; i < 10; i++) {
      for (const clock of clocks) clock.setWall((cluster.random() - 0.5) * 1e12)
      await cluster.run(500)
    }
    expect(cluster.all.flatMap(({ events }) => events)).toEqual([])
    expect(cluster.hasConverged()).toBe(true)
  },
)

for (const [ms, expected] of [
  [400, []],
  [60_000, ['paused', 'confirmed']],
  [3_600_000, ['paused', 'confirmed']],
] as const)
  clusterTest(
    `a node treats a clock jump of ${ms} ms as a pause: it declares no peer dead, and reports paused if peers may have taken over`,
    { profile: 'fast' },
    async cluster => {
      const clocks = await form(cluster)
      const node = cluster.node('node-3')
      const states: string[] = []
      node.gossip.on('standing:changed', standing => states.push(standing))
      clocks[3]?.jump(ms)
      await cluster.run(2000)
      expect(states).toEqual(expected)
      await cluster.run(10_000)
      expect(cluster.deaths()).toEqual([])
      expect(cluster.hasConverged()).toBe(true)
    },
  )

clusterTest(
  'repeated clock jumps on random nodes do not delay failure detection beyond a second',
  { profile: 'fast' },
  async cluster => {
    const clocks = await form(cluster)
    for (let i = 0; i < 20; i++) {
      clocks[Math.floor(cluster.random() * 5)]?.jump(cluster.random() * 2000)
      await cluster.run(300)
    }
    expect(cluster.deaths()).toEqual([])
    const since = cluster.clock.now()
    await cluster.kill(cluster.node('node-4'))
    clocks[0]?.jump(1000)
    await cluster.run(2000)
    expect(cluster.timeUntilAllSaw('dead', 'node-4', since, cluster.all)).toBeLessThanOrEqual(1000)
    expect(cluster.hasConverged()).toBe(true)
  },
)
