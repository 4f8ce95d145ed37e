import { describe, expect } from 'vitest'
import { type Cluster, clusterTest } from '../../support/memory/cluster.ts'

/** Isolates the last node and returns the time until every peer has declared it dead. */
async function detection(cluster: Cluster): Promise<number | undefined> {
  const victim = cluster.all.at(-1)
  if (!victim) return undefined
  await cluster.run(cluster.random() * 100, 1)
  const since = cluster.clock.now()
  cluster.cut(victim)
  await cluster.run(1000, 1)
  return cluster.timeUntilAllSaw('dead', victim.name, since, cluster.all.slice(0, -1))
}

const packets = (cluster: Cluster): number =>
  cluster.all.reduce((sum, { gossip }) => sum + gossip.stats().packetsSent, 0) / cluster.all.length

for (const [profile, limitMs, perSecond] of [
  ['fast', 168, 13],
  ['fastest', 28, 110],
] as const)
  describe(profile, () => {
    for (const count of [3, 5])
      clusterTest(
        `the failure of one of ${count} nodes is detected within ${limitMs} ms`,
        { profile, seeds: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10] },
        async cluster => {
          await cluster.form(count)
          await cluster.run(2000)
          expect(await detection(cluster)).toBeLessThanOrEqual(limitMs)
        },
      )

    clusterTest(
      `an idle member of a five-node cluster sends at most ${perSecond} packets per second`,
      { profile },
      async cluster => {
        await cluster.form(5)
        await cluster.run(10_000)
        const before = packets(cluster)
        await cluster.run(10_000, 1)
        expect((packets(cluster) - before) / 10).toBeLessThanOrEqual(perSecond)
      },
    )

    clusterTest(
      'a briefly paused process on a running host is not declared dead, even with packet loss',
      { profile },
      async cluster => {
        await cluster.form(5)
        await cluster.run(2000)
        cluster.clearEvents()
        cluster.network.setDefaultPath({ loss: 0.05 })
        for (let i = 0; i < 20; i++) {
          const { freezer } = cluster.all[i % 5] as (typeof cluster.all)[number]
          freezer.freeze()
          await cluster.run(40 + cluster.random() * 100, 1)
          freezer.thaw()
          await cluster.run(500, 1)
        }
        expect(cluster.deaths()).toEqual([])
      },
    )

    clusterTest(
      'a member that sends no heartbeats is pinged, and its failure is detected as quickly',
      { profile },
      async cluster => {
        await cluster.form(4)
        await cluster.add('stranger', { profile: 'lan' })
        await cluster.until('the member has joined', 5000, () => cluster.hasConverged())
        await cluster.run(20_000)
        cluster.clearEvents()
        await cluster.run(20_000)
        expect(cluster.deaths()).toEqual([])
        expect(await detection(cluster)).toBeLessThanOrEqual(limitMs + 10)
      },
    )
  })

clusterTest(
  'a round-trip time of 20 ms delays failure detection by at most 20 ms',
  { profile: 'fast', seeds: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10] },
  async cluster => {
    await cluster.form(3)
    cluster.network.setDefaultPath({ delayMs: 8, jitterMs: 4 })
    await cluster.run(2000)
    expect(await detection(cluster)).toBeLessThanOrEqual(188)
  },
)

clusterTest(
  'a failure is detected within 200 ms even if another node has just rejoined',
  { profile: 'fast' },
  async cluster => {
    await cluster.form(3)
    await cluster.run(2000)
    const found: (number | undefined)[] = []
    for (let i = 0; i < 12; i++) {
      const victim = cluster.all[i % 3] as (typeof cluster.all)[number]
      await cluster.run(cluster.random() * 100, 1)
      const since = cluster.clock.now()
      cluster.cut(victim)
      await cluster.run(1000, 1)
      const others = cluster.all.filter(node => node !== victim)
      found.push(cluster.timeUntilAllSaw('dead', victim.name, since, others))
      await cluster.run(5000)
      cluster.heal()
      await cluster.run(7000)
    }
    expect(found.filter(ms => ms === undefined || ms > 200)).toEqual([])
  },
)

clusterTest('members with different profiles monitor each other', { profile: 'fast' }, async cluster => {
  await cluster.form(3)
  for (const name of ['swift-0', 'swift-1']) await cluster.add(name, { profile: 'fastest' })
  await cluster.until('membership converges', 5000, () => cluster.hasConverged())
  cluster.clearEvents()
  await cluster.run(20_000, 1)
  expect(cluster.deaths()).toEqual([])
  expect(await detection(cluster)).toBeLessThanOrEqual(200)
})
