import { describe, expect } from 'vitest'
import { clusterTest, type Node } from '../../support/memory/cluster.ts'

const sizes = [3, 5, 10, 50]
const all = (observers: readonly Node[], who: Node): Set<string> =>
  new Set(observers.map(({ name }) => `${name}: ${who.name}`))

describe.each(sizes)('one of %i nodes is isolated', count => {
  clusterTest(
    'fast: all peers declare only the isolated node dead, within 600 ms, and it rejoins without false positives',
    { profile: 'fast' },
    async cluster => {
      const nodes = await cluster.form(count)
      await cluster.run(1000)
      cluster.clearEvents()
      const victim = cluster.node(`node-${count - 1}`)
      const others = nodes.filter(node => node !== victim)
      const since = cluster.clock.now()
      cluster.cut(victim)
      await cluster.run(5000)
      expect(cluster.timeUntilAllSaw('dead', victim.name, since, others)).toBeLessThanOrEqual(600)
      expect(new Set(cluster.deaths())).toEqual(all(others, victim))
      cluster.heal()
      await cluster.until('the node has rejoined', 3000, () => cluster.hasConverged())
      await cluster.run(5000)
      expect(cluster.hasConverged()).toBe(true)
      expect(new Set(cluster.deaths())).toEqual(all(others, victim))
    },
  )

  // As in memberlist, a node that was isolated declares its peers dead when it rejoins, until they refute it.
  clusterTest(
    "lan: all peers declare only the isolated node dead, after memberlist's timeouts, and it rejoins",
    { profile: 'lan' },
    async cluster => {
      const nodes = await cluster.form(count)
      await cluster.run(1000)
      cluster.clearEvents()
      const victim = cluster.node(`node-${count - 1}`)
      const others = nodes.filter(node => node !== victim)
      const since = cluster.clock.now()
      cluster.cut(victim)
      await cluster.until('the node is declared dead', 2 * count * 1000 + 10_000, () =>
        cluster.hasConverged(others),
      )
      expect(cluster.timeUntilAllSaw('dead', victim.name, since, others)).toBeGreaterThanOrEqual(4000)
      expect(new Set(cluster.deaths(others))).toEqual(all(others, victim))
      await cluster.run(10_000)
      cluster.heal()
      await cluster.until('the node has rejoined', 60_000, () => cluster.hasConverged())
      await cluster.run(60_000)
      expect(cluster.hasConverged()).toBe(true)
    },
  )
})

describe('failure detection with the fast profile', () => {
  clusterTest('all peers declare a killed node dead within 600 ms', { profile: 'fast' }, async cluster => {
    await cluster.form(5)
    await cluster.run(1000)
    const since = cluster.clock.now()
    await cluster.kill(cluster.node('node-2'))
    await cluster.run(2000)
    expect(cluster.timeUntilAllSaw('dead', 'node-2', since, cluster.all)).toBeLessThanOrEqual(600)
    expect(cluster.hasConverged()).toBe(true)
  })

  clusterTest(
    'two of five nodes killed at once are both declared dead within a second',
    { profile: 'fast' },
    async cluster => {
      await cluster.form(5)
      await cluster.run(1000)
      const since = cluster.clock.now()
      for (const name of ['node-1', 'node-3']) await cluster.kill(cluster.node(name))
      await cluster.run(3000)
      for (const name of ['node-1', 'node-3'])
        expect(cluster.timeUntilAllSaw('dead', name, since, cluster.all)).toBeLessThanOrEqual(1000)
      expect(cluster.hasConverged()).toBe(true)
    },
  )

  clusterTest(
    'in a two-node cluster, the survivor declares a killed node dead within 600 ms',
    { profile: 'fast' },
    async cluster => {
      await cluster.form(2)
      await cluster.run(1000)
      const since = cluster.clock.now()
      await cluster.kill(cluster.node('node-1'))
      await cluster.run(2000)
      const [left] = cluster.all
      // The survivor cannot distinguish the failure of its peer from its own isolation.
      expect(cluster.timeUntilAllSaw('dead', 'node-1', since, cluster.all)).toBeLessThanOrEqual(600)
      expect(left?.gossip.alive()).toEqual(new Set(['node-0']))
    },
  )
})
