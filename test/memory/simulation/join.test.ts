import { expect } from 'vitest'
import { clusterTest } from '../../support/memory/cluster.ts'

for (const profile of ['fast', 'lan'] as const) {
  clusterTest(
    `${profile}: 50 nodes that start at once with the same seed node all discover each other`,
    { profile },
    async cluster => {
      await cluster.form(50)
      await cluster.run(5000)
      expect(cluster.hasConverged()).toBe(true)
      expect(cluster.deaths()).toEqual([])
    },
  )

  clusterTest(
    `${profile}: nodes that join one by one are discovered by all members`,
    { profile },
    async cluster => {
      for (let i = 0; i < 10; i++) {
        await cluster.add(`node-${i}`)
        await cluster.until('the node has joined', profile === 'fast' ? 2000 : 60_000, () =>
          cluster.hasConverged(),
        )
      }
      expect(cluster.deaths()).toEqual([])
    },
  )
}

clusterTest(
  'host names in the join list are resolved until a peer responds, so nodes can start in any order',
  {},
  async cluster => {
    let known: readonly string[] = []
    const resolve = async (host: string): Promise<readonly string[]> => {
      if (host !== 'gossip.example') throw new Error('ENOTFOUND')
      return known
    }
    await cluster.add('a', { join: ['gossip.example', 'nowhere.example'], resolve })
    await cluster.run(5000)
    const b = await cluster.add('b', { join: [] })
    expect(cluster.hasConverged()).toBe(false)
    known = [b.address]
    await cluster.until('the nodes discover each other', 5000, () => cluster.hasConverged())
  },
)

clusterTest(
  'two separate clusters merge when any node joins a node of the other cluster',
  { profile: 'fast' },
  async cluster => {
    const withoutPeers = { join: [] }
    await cluster.add('a0', withoutPeers)
    await cluster.add('a1')
    const b0 = await cluster.add('b0', withoutPeers)
    await cluster.add('b1', { join: [b0.address] })
    await cluster.run(3000)
    expect(cluster.hasConverged()).toBe(false)
    const answered = cluster.node('a1').gossip.join(`${b0.address}:7946`, '10.99.99.99')
    await cluster.until('the clusters merge', 70_000, () => cluster.hasConverged())
    await cluster.run(12_000)
    expect(await answered).toBe(1)
  },
)

clusterTest(
  '100 nodes form a cluster and all detect a failure within a second',
  { profile: 'fast' },
  async cluster => {
    await cluster.form(100)
    await cluster.run(2000)
    cluster.clearEvents()
    const since = cluster.clock.now()
    await cluster.kill(cluster.node('node-77'))
    await cluster.run(2000)
    expect(cluster.timeUntilAllSaw('dead', 'node-77', since, cluster.all)).toBeLessThanOrEqual(1000)
    expect(new Set(cluster.deaths()).size).toBe(99)
    expect(cluster.hasConverged()).toBe(true)
  },
)

clusterTest(
  '40 nodes join a five-node cluster through one seed node despite 30 % packet loss, and membership converges',
  { profile: 'fast' },
  async cluster => {
    await cluster.form(5)
    cluster.network.setDefaultPath({ loss: 0.3 })
    for (let i = 5; i < 45; i++) await cluster.add(`node-${i}`)
    await cluster.until('membership converges', 30_000, () => cluster.hasConverged())
    cluster.network.setDefaultPath({ loss: 0 })
    await cluster.until('all nodes are alive', 10_000, () => cluster.hasConverged())
    cluster.clearEvents()
    await cluster.run(10_000)
    expect(cluster.deaths()).toEqual([])
    expect(cluster.hasConverged()).toBe(true)
  },
)
