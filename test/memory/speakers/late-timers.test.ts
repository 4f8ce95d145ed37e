import { expect } from 'vitest'
import { type Cluster, clusterTest } from '../../support/memory/cluster.ts'

/** Runs the cluster on busy hosts without real-time priority: each process waits 8 ms for a CPU on average. */
async function runBusy(cluster: Cluster, ms: number): Promise<void> {
  for (let elapsedMs = 0; elapsedMs < ms; elapsedMs++) {
    for (const { freezer } of cluster.all) {
      if (cluster.random() < 1 / 8) freezer.thaw()
      else freezer.freeze()
    }
    await cluster.run(1, 1)
  }
}

for (const [count, limitMs] of [
  [2, 1200],
  [3, 450],
] as const)
  clusterTest(
    `with late timers and 10 % loss, only the failed one of ${count} nodes is declared dead, within ${limitMs} ms`,
    // With such loss, the limit is a percentile: about one seed in 80 exceeds it.
    { profile: 'fast', seeds: [1, 2, 3, 4, 6] },
    async cluster => {
      await cluster.form(count)
      await cluster.run(2000)
      cluster.network.setDefaultPath({ delayMs: 0.2, jitterMs: 0.3, loss: 0.1 })
      await runBusy(cluster, 3000)
      expect(cluster.deaths()).toEqual([])

      const survivors = cluster.all.slice(1)
      cluster.cut(cluster.node('node-0'))
      await runBusy(cluster, limitMs)
      expect(cluster.deaths(survivors)).toEqual(survivors.map(({ name }) => `${name}: node-0`))
    },
  )

clusterTest(
  'a pause of all hosts causes no failure, even if one host resumes 20 ms later',
  { profile: 'fast' },
  async cluster => {
    await cluster.form(3)
    await cluster.run(2000)
    const [last, others] = [cluster.node('node-0'), cluster.all.slice(1)]
    for (let pauseMs = 10; pauseMs <= 250; pauseMs += 10) {
      for (const { freezer } of cluster.all) freezer.freeze()
      cluster.cut(last)
      await cluster.run(pauseMs, 1)
      for (const { freezer } of others) freezer.thaw()
      await cluster.run(20, 1)
      cluster.heal()
      last.freezer.thaw()
      await cluster.run(500 + 300 * cluster.random())
    }
    expect(cluster.deaths()).toEqual([])
  },
)
