import { expect } from 'vitest'
import { type Cluster, clusterTest, type Node } from '../../support/memory/cluster.ts'

const pick = <T>(cluster: Cluster, from: readonly T[]): T =>
  from[Math.floor(cluster.random() * from.length)] as T

/** The failures and recoveries to choose from. Each keeps at least half of the nodes running. */
const disruptions: readonly ((
  cluster: Cluster,
  frozen: Set<Node>,
  addresses: Map<string, string>,
) => Promise<void>)[] = [
  async (cluster, frozen, addresses) => {
    const running = cluster.all.filter(node => !frozen.has(node))
    if (running.length <= 5) return
    const node = pick(cluster, running)
    addresses.set(node.name, node.address)
    await cluster.kill(node)
  },
  async (cluster, _, addresses) => {
    const [name, address] = pick(cluster, [...addresses]) ?? []
    if (name === undefined || address === undefined) return
    addresses.delete(name)
    const first = cluster.all[0]
    await cluster.add(name, { address, join: first ? [first.address] : [] })
  },
  async (cluster, frozen) => {
    if (frozen.size > 1) return
    const node = pick(cluster, cluster.all)
    node.freezer.freeze()
    frozen.add(node)
  },
  async (_, frozen) => {
    for (const node of frozen) node.freezer.thaw()
    frozen.clear()
  },
  async cluster => {
    cluster.cut(pick(cluster, cluster.all), pick(cluster, cluster.all))
  },
  async cluster => {
    cluster.network.path(pick(cluster, cluster.all).host, pick(cluster, cluster.all).host, { cut: true })
  },
  async cluster => cluster.heal(),
  async cluster => cluster.network.setDefaultPath({ loss: pick(cluster, [0, 0.1, 0.3]) }),
  async cluster => cluster.network.setDefaultPath({ delayMs: pick(cluster, [0.2, 20, 80]) }),
]

for (const profile of ['fast', 'lan'] as const)
  clusterTest(
    `${profile}: membership converges and stays stable after 30 s of random failures`,
    { profile },
    async cluster => {
      await cluster.form(8)
      const frozen = new Set<Node>()
      const addresses = new Map<string, string>()
      for (const end = cluster.clock.now() + 30_000; cluster.clock.now() < end;) {
        await pick(cluster, disruptions)(cluster, frozen, addresses)
        await cluster.run(cluster.random() * 2000)
      }
      for (const node of frozen) node.freezer.thaw()
      cluster.heal()
      cluster.network.setDefaultPath({ loss: 0, delayMs: 0.2 })
      await cluster.until('membership converges', 120_000, () => cluster.hasConverged())
      // Packets still in flight may declare a node dead, which the node then refutes.
      await cluster.run(2000)
      await cluster.until('membership converges again', 5000, () => cluster.hasConverged())
      cluster.clearEvents()
      await cluster.run(30_000)
      // With memberlist's behaviour (lan), a node that was isolated keeps suspecting its peers for a while,
      // and they refute it.
      if (profile === 'fast') expect(cluster.deaths()).toEqual([])
      expect(cluster.hasConverged()).toBe(true)
      expect(cluster.all.every(({ gossip }) => gossip.standing() === 'confirmed')).toBe(true)
    },
  )
