import { describe, expect } from 'vitest'
import { clusterTest } from '../../support/memory/cluster.ts'

clusterTest(
  'both sides of a network partition keep running, and merge when it heals',
  { profile: 'fast' },
  async cluster => {
    const nodes = await cluster.form(6)
    await cluster.run(1000)
    const [left, right] = [nodes.slice(0, 3), nodes.slice(3)]
    cluster.cut(...left)
    await cluster.until(
      'each side declares the other side dead',
      2000,
      () => cluster.hasConverged(left) && cluster.hasConverged(right),
    )
    await cluster.run(60_000)
    expect(cluster.hasConverged(left) && cluster.hasConverged(right)).toBe(true)
    cluster.heal()
    await cluster.until('the sides merge', 10_000, () => cluster.hasConverged())
    await cluster.run(10_000)
    expect(cluster.hasConverged()).toBe(true)
  },
)

clusterTest(
  'lan: both sides of a network partition merge when it heals',
  { profile: 'lan' },
  async cluster => {
    const nodes = await cluster.form(6)
    const [left, right] = [nodes.slice(0, 3), nodes.slice(3)]
    cluster.cut(...left)
    await cluster.until(
      'each side declares the other side dead',
      60_000,
      () => cluster.hasConverged(left) && cluster.hasConverged(right),
    )
    cluster.heal()
    await cluster.until('the sides merge', 30_000, () => cluster.hasConverged())
  },
)

clusterTest(
  'sides that were partitioned for longer than dead members are retained merge through the join list',
  { profile: 'fast' },
  async cluster => {
    const nodes = await cluster.form(4)
    const [left, right] = [nodes.slice(0, 2), nodes.slice(2)]
    cluster.cut(...left)
    await cluster.run(120_000)
    expect(cluster.hasConverged(left) && cluster.hasConverged(right)).toBe(true)
    cluster.heal()
    await cluster.until('the sides merge', 10_000, () => cluster.hasConverged())
  },
)

describe.each(['fast', 'lan'] as const)('unreliable paths (%s)', profile => {
  clusterTest(
    'indirect probes prevent false positives while a path is cut in one direction for two minutes',
    { profile },
    async cluster => {
      const [a, b] = await cluster.form(5)
      if (!a || !b) return
      cluster.clearEvents()
      cluster.network.path(a.host, b.host, { cut: true })
      await cluster.run(120_000)
      expect(cluster.deaths()).toEqual([])
      expect(cluster.hasConverged()).toBe(true)
    },
  )

  clusterTest(
    'indirect probes prevent false positives while a path is cut in both directions for two minutes',
    { profile },
    async cluster => {
      const [a, b] = await cluster.form(5)
      if (!a || !b) return
      cluster.clearEvents()
      cluster.network.path(a.host, b.host, { cut: true })
      cluster.network.path(b.host, a.host, { cut: true })
      await cluster.run(120_000)
      expect(cluster.deaths()).toEqual([])
      expect(cluster.hasConverged()).toBe(true)
    },
  )

  for (const [loss, count] of [
    [0.1, 3],
    [0.1, 5],
    [0.3, 3],
    [0.3, 5],
    [0.3, 10],
  ] as const) {
    // memberlist's own settings (lan) produce false positives at 30 % loss, but the nodes refute them.
    const strict = profile === 'fast' || loss < 0.3
    clusterTest(
      `${loss * 100} % packet loss among ${count} nodes for two minutes causes ${
        strict ? 'no false positives' : 'only temporary false positives'
      }`,
      { profile },
      async cluster => {
        await cluster.form(count)
        cluster.clearEvents()
        cluster.network.setDefaultPath({ loss })
        await cluster.run(120_000)
        if (strict) expect(cluster.deaths()).toEqual([])
        cluster.network.setDefaultPath({ loss: 0 })
        await cluster.until('all nodes are alive', 60_000, () => cluster.hasConverged())
      },
    )
  }
})

clusterTest(
  'a failure is detected within a second despite 10 % packet loss',
  { profile: 'fast' },
  async cluster => {
    await cluster.form(5)
    cluster.network.setDefaultPath({ loss: 0.1 })
    await cluster.run(5000)
    const since = cluster.clock.now()
    await cluster.kill(cluster.node('node-4'))
    await cluster.run(3000)
    expect(cluster.timeUntilAllSaw('dead', 'node-4', since, cluster.all)).toBeLessThanOrEqual(1000)
    expect(cluster.hasConverged()).toBe(true)
  },
)

clusterTest('a round-trip time of 100 ms causes no false positives', { profile: 'fast' }, async cluster => {
  await cluster.form(5)
  cluster.network.setDefaultPath({ delayMs: 40, jitterMs: 20 })
  await cluster.run(60_000)
  expect(cluster.deaths()).toEqual([])
})

for (const profile of ['fast', 'lan'] as const) {
  clusterTest(
    `${profile}: a node that cannot send is declared dead, and rejoins when it can send again`,
    { profile },
    async cluster => {
      const nodes = await cluster.form(5)
      await cluster.run(1000)
      const mute = cluster.node('node-2')
      const others = nodes.filter(node => node !== mute)
      for (const { host } of others) cluster.network.path(mute.host, host, { cut: true })
      await cluster.until('the node is declared dead', profile === 'fast' ? 600 : 20_000, () =>
        cluster.hasConverged(others),
      )
      cluster.heal()
      await cluster.until('the node has rejoined', 30_000, () => cluster.hasConverged())
    },
  )

  // The node's outgoing packets look healthy, so only memberlist's unanswered probes detect the failure.
  clusterTest(
    `${profile}: a node that can send but not receive is declared dead within 30 s, and rejoins when it can receive again`,
    { profile },
    async cluster => {
      const nodes = await cluster.form(5)
      await cluster.run(1000)
      cluster.clearEvents()
      const deaf = cluster.node('node-2')
      const others = nodes.filter(node => node !== deaf)
      for (const { host } of others) cluster.network.path(host, deaf.host, { cut: true })
      await cluster.until('the node is declared dead', 30_000, () =>
        others.every(({ gossip }) => !gossip.alive().has(deaf.name)),
      )
      if (profile === 'fast') {
        expect(deaf.gossip.standing()).toBe('isolated')
        expect(new Set(cluster.deaths(others))).toEqual(new Set(others.map(({ name }) => `${name}: node-2`)))
      }
      cluster.heal()
      await cluster.until('the node has rejoined', 60_000, () => cluster.hasConverged())
    },
  )
}

clusterTest(
  'steadily increasing latency to a node causes no false positives',
  { profile: 'fast' },
  async cluster => {
    const nodes = await cluster.form(5)
    const slow = cluster.node('node-3')
    cluster.clearEvents()
    for (const delayMs of [20, 40, 60, 80]) {
      for (const { host } of nodes) {
        cluster.network.path(slow.host, host, { delayMs, jitterMs: 30 })
        cluster.network.path(host, slow.host, { delayMs, jitterMs: 30 })
      }
      await cluster.run(20_000)
    }
    expect(cluster.deaths()).toEqual([])
    expect(cluster.hasConverged()).toBe(true)
  },
)
