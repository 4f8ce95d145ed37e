import { expect } from 'vitest'
import { type Cluster, clusterTest, type Node } from '../../support/memory/cluster.ts'
import { addresses, owners, settled } from '../../support/memory/owners.ts'

/** Returns the milliseconds until every address has exactly one owner among the nodes, and asserts that this lasts for 5 s. */
async function failoverTime(cluster: Cluster, among: readonly Node[]): Promise<number> {
  const took = await cluster.until('every address has one owner', 5000, () => settled(among))
  for (let i = 0; i < 100; i++) {
    await cluster.run(50)
    expect(settled(among)).toBe(true)
  }
  return took
}

for (const count of [3, 5, 10])
  clusterTest(
    `when one of ${count} nodes fails, its IPs fail over within 600 ms and no other IP moves`,
    { profile: 'fast' },
    async cluster => {
      const nodes = await cluster.form(count)
      await cluster.run(2000)
      expect(settled(nodes)).toBe(true)
      const before = new Map(addresses.map(address => [address, owners(address, nodes)[0]]))
      const victim = cluster.node(`node-${count - 1}`)
      await cluster.kill(victim)
      expect(await failoverTime(cluster, cluster.all)).toBeLessThanOrEqual(600)
      for (const [address, owner] of before)
        if (owner !== victim.name) expect(owners(address, cluster.all)).toEqual([owner])
    },
  )

clusterTest('a node that leaves hands over all its IPs within 5 ms', { profile: 'fast' }, async cluster => {
  await cluster.form(5)
  await cluster.run(2000)
  const leaver = cluster.node('node-1')
  const left = leaver.gossip.leave()
  const others = cluster.all.filter(node => node !== leaver)
  expect(await failoverTime(cluster, others)).toBeLessThanOrEqual(5)
  await left
})

clusterTest('a node that has left refuses to join again', { profile: 'fast' }, async cluster => {
  await cluster.form(2)
  const { gossip } = cluster.node('node-1')
  await Promise.all([gossip.leave(), cluster.run(2000)])
  await expect(gossip.join(cluster.node('node-0').address)).rejects.toMatchObject({ code: 'MEMBER_LEFT' })
})

clusterTest(
  'a restarted node regains its IPs, and no IP is ever without an owner',
  { profile: 'fast' },
  async cluster => {
    await cluster.form(5)
    const old = cluster.node('node-1')
    await cluster.kill(old)
    await failoverTime(cluster, cluster.all)
    const back = await cluster.add(old.name, { address: old.address })
    for (let i = 0; i < 400; i++) {
      await cluster.run(5)
      for (const address of addresses) expect(owners(address, cluster.all).length).toBeGreaterThan(0)
    }
    expect(settled(cluster.all)).toBe(true)
    expect(addresses.some(address => owners(address, [back]).length === 1)).toBe(true)
  },
)

clusterTest(
  'a paused node that was declared dead owns no IP on resuming, until its peers confirm it',
  { profile: 'fast' },
  async cluster => {
    const nodes = await cluster.form(5)
    await cluster.run(2000)
    const frozen = cluster.node('node-3')
    frozen.freezer.freeze()
    await cluster.run(1000)
    const others = nodes.filter(node => node !== frozen)
    expect(settled(others)).toBe(true)
    frozen.freezer.thaw()
    // Its timers fire before it reads any packet.
    for (const address of addresses) expect(owners(address, [frozen])).toEqual([])
    expect(await failoverTime(cluster, nodes)).toBeLessThanOrEqual(1000)
  },
)

clusterTest(
  'each side of a network partition has one owner per IP, and so does the cluster after the partition heals',
  { profile: 'fast' },
  async cluster => {
    const nodes = await cluster.form(6)
    await cluster.run(2000)
    const [left, right] = [nodes.slice(0, 3), nodes.slice(3)]
    cluster.cut(...left)
    await failoverTime(cluster, left)
    expect(settled(right)).toBe(true)
    cluster.heal()
    expect(await failoverTime(cluster, nodes)).toBeLessThanOrEqual(2000)
  },
)
