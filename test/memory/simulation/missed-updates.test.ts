import { expect } from 'vitest'
import { clusterTest } from '../../support/memory/cluster.ts'

for (const [count, ms] of [
  [5, 200],
  [5, 400],
  [5, 1000],
  [5, 5000],
  [15, 1000],
] as const)
  clusterTest(
    `one of ${count} nodes, isolated for ${ms} ms while a peer failed, learns of the failure when it rejoins`,
    { profile: 'fast', seeds: [3] },
    async cluster => {
      await cluster.form(count)
      for (const name of ['node-1', 'node-2', 'node-3']) {
        await cluster.run(3000)
        const away = cluster.node('node-4')
        cluster.cut(away)
        await cluster.run(50)
        await cluster.kill(cluster.node(name))
        await cluster.run(ms)
        cluster.heal()
        await cluster.until('membership converges', 2000, () => cluster.hasConverged())
        await cluster.run(5000)
        expect(cluster.hasConverged()).toBe(true)
      }
    },
  )
