import { describe, expect } from 'vitest'
import { clusterTest } from '../../support/memory/cluster.ts'

describe.each(['fast', 'lan'] as const)('restarts (%s)', profile => {
  clusterTest(
    'a killed node that restarts with the same name and address rejoins',
    { profile },
    async cluster => {
      await cluster.form(4)
      await cluster.run(1000)
      const old = cluster.node('node-2')
      await cluster.kill(old)
      await cluster.run(100)
      await cluster.add('node-2', { address: old.address })
      await cluster.until('the node has rejoined', 20_000, () => cluster.hasConverged())
      await cluster.run(20_000)
      expect(cluster.hasConverged()).toBe(true)
      const known = cluster.all.map(
        ({ gossip }) => gossip.members().find(({ name }) => name === 'node-2')?.incarnation,
      )
      expect(new Set(known).size).toBe(1)
    },
  )

  // memberlist binds a name to its last address until the dead member is reaped.
  clusterTest(
    'a killed node can reuse its name at another address once its dead record is reaped',
    { profile },
    async cluster => {
      await cluster.form(4)
      await cluster.run(1000)
      await cluster.kill(cluster.node('node-2'))
      await cluster.until('the node is declared dead', 30_000, () => cluster.hasConverged())
      const back = await cluster.add('node-2')
      await cluster.run(5000)
      expect(cluster.node('node-0').gossip.alive().has('node-2')).toBe(false)
      await cluster.until('the node has rejoined', 120_000, () => cluster.hasConverged())
      for (const { gossip } of cluster.all)
        expect(gossip.members().find(({ name }) => name === 'node-2')?.address).toBe(`${back.address}:7946`)
    },
  )

  clusterTest(
    'deadNodeReclaimMs lets a dead node reuse its name at another address sooner',
    { profile, settings: { deadNodeReclaimMs: 1000 } },
    async cluster => {
      await cluster.form(4)
      await cluster.run(1000)
      await cluster.kill(cluster.node('node-2'))
      await cluster.until('the node is declared dead', 30_000, () => cluster.hasConverged())
      await cluster.run(1000)
      await cluster.add('node-2')
      await cluster.until('the node has rejoined', 20_000, () => cluster.hasConverged())
    },
  )

  clusterTest(
    'a node that left gracefully can rejoin with the same name at another address',
    { profile },
    async cluster => {
      await cluster.form(4)
      await cluster.run(1000)
      const old = cluster.node('node-2')
      const left = old.gossip.leave()
      await cluster.run(2000)
      await left
      await cluster.kill(old)
      const back = await cluster.add('node-2')
      expect(back.address).not.toBe(old.address)
      await cluster.until('the node has rejoined', 20_000, () => cluster.hasConverged())
      for (const { gossip } of cluster.all)
        expect(gossip.members().find(({ name }) => name === 'node-2')?.address).toBe(`${back.address}:7946`)
    },
  )
})

clusterTest(
  'a rolling restart of ten nodes at new addresses declares no node dead and updates every address',
  { profile: 'fast' },
  async cluster => {
    await cluster.form(10)
    await cluster.run(1000)
    cluster.clearEvents()
    for (const { name } of cluster.all) {
      const old = cluster.node(name)
      const left = old.gossip.leave(200)
      await cluster.run(300)
      await left
      const others = cluster.all.filter(node => node !== old)
      expect(cluster.hasConverged(others)).toBe(true)
      await cluster.kill(old)
      await cluster.run(200)
      await cluster.add(name)
      await cluster.until('the node has rejoined', 3000, () => cluster.hasConverged())
    }
    await cluster.run(5000)
    expect(cluster.deaths()).toEqual([])
    for (const { gossip } of cluster.all)
      for (const { name, address } of gossip.members())
        expect(address).toBe(`${cluster.node(name).address}:7946`)
  },
)

clusterTest(
  'a live member keeps its name against a duplicate, and its peers report the conflict',
  { profile: 'fast' },
  async cluster => {
    await cluster.form(3)
    const first = cluster.node('node-1')
    const impostor = await cluster.add('node-1', { join: ['10.0.0.1'] })
    await cluster.run(5000)
    const honest = ['node-0', 'node-2'].map(name => cluster.node(name))
    for (const { gossip } of honest)
      expect(gossip.members().find(({ name }) => name === 'node-1')?.address).toBe(`${first.address}:7946`)
    expect(honest.some(({ events }) => events.some(({ type }) => type === 'conflict'))).toBe(true)
    await first.gossip[Symbol.asyncDispose]()
    expect(impostor.gossip.alive().has('node-1')).toBe(true)
  },
)

describe('graceful leave', () => {
  clusterTest(
    'all peers see a leave within 10 ms and never report it as a failure',
    { profile: 'fast' },
    async cluster => {
      await cluster.form(5)
      await cluster.run(1000)
      const leaver = cluster.node('node-3')
      const others = cluster.all.filter(node => node !== leaver)
      const since = cluster.clock.now()
      const left = leaver.gossip.leave()
      await cluster.run(1000)
      await left
      await cluster.kill(leaver)
      await cluster.run(5000)
      expect(cluster.timeUntilAllSaw('leave', 'node-3', since, others)).toBeLessThanOrEqual(10)
      expect(cluster.deaths()).toEqual([])
      expect(cluster.hasConverged()).toBe(true)
    },
  )

  clusterTest('the only member of a cluster leaves immediately', { profile: 'fast' }, async cluster => {
    const alone = await cluster.add('alone')
    await alone.gossip.leave()
    expect(cluster.clock.now()).toBe(0)
  })

  clusterTest('a leave reaches 100 nodes within 2 s', { profile: 'fast' }, async cluster => {
    await cluster.form(100)
    const leaver = cluster.node('node-50')
    const others = cluster.all.filter(node => node !== leaver)
    const since = cluster.clock.now()
    const left = leaver.gossip.leave(2000)
    await cluster.run(2500)
    await left
    expect(cluster.timeUntilAllSaw('leave', 'node-50', since, others)).toBeLessThanOrEqual(2000)
  })
})
