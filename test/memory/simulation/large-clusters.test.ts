import { env } from 'node:process'
import { elect } from '@carillon/core'
import { encodeMessage, encodePacket } from '@carillon/gossip/wire'
import { parseAddress } from '@carillon/runtime'
import { expect } from 'vitest'
import { type Cluster, clusterTest, type Node } from '../../support/memory/cluster.ts'
import { addresses } from '../../support/memory/owners.ts'

/** Cluster size. The run time grows quadratically with it. */
const count = Number(env.CARILLON_NODES ?? 500)

/** Returns the distinct owner lists that every 100th node computes. */
const views = (nodes: readonly Node[]): readonly string[] => [
  ...new Set(
    nodes
      .filter((_, i) => i % 100 === 0)
      .map(({ gossip }) => {
        const candidates = [...gossip.alive()].sort().map(node => ({ node }))
        return addresses.map(address => elect(address, candidates)).join(' ')
      }),
  ),
]

/** Sends an alive message for every node to every node, because pairwise push/pull is too slow for a large cluster. */
async function introduce(cluster: Cluster): Promise<void> {
  const sender = cluster.network.host('herald', '10.9.0.1')
  await using socket = await sender.datagrams({ address: '10.9.0.1', port: 7946 })
  const aliveMessages = cluster.all.map(({ name, address }) =>
    encodeMessage({
      type: 'alive',
      incarnation: 1,
      node: name,
      addr: parseAddress(address),
      port: 7946,
      meta: new Uint8Array(),
      vsn: Uint8Array.of(1, 5, 2, 0, 1, 0),
    }),
  )
  for (let from = 0; from < aliveMessages.length; from += 25) {
    const packet = encodePacket(aliveMessages.slice(from, from + 25), { compress: false })
    for (const { address } of cluster.all) socket.send({ address, port: 7946 }, packet)
    await cluster.run(5)
  }
}

clusterTest(
  `${count} nodes detect a failure and a leave without false positives, and agree on the owners`,
  { profile: 'fast', join: [], settings: { enableCompression: false } },
  async cluster => {
    for (let i = 0; i < count; i++) await cluster.add(`node-${i}`)
    await introduce(cluster)
    await cluster.until('membership converges', 2000, () => cluster.hasConverged())
    const victim = cluster.node(`node-${count - 1}`)
    const leaver = cluster.node(`node-${count >> 1}`)
    await cluster.kill(victim)
    const left = leaver.gossip.leave(500)
    const others = cluster.all.filter(node => node !== leaver)
    // A node that has just joined has a grace period of one second before it can be suspected.
    await cluster.until('all nodes detect the failure and the leave', 2000, () =>
      others.every(({ gossip }) => gossip.alive().size === count - 2),
    )
    await left
    expect(cluster.hasConverged(others)).toBe(true)
    expect(new Set(cluster.deaths(others).map(death => death.split(': ')[1]))).toEqual(new Set([victim.name]))
    const [view, ...different] = views(others)
    expect(different).toEqual([])
    expect(view?.split(' ').filter(owner => owner === victim.name || owner === leaver.name)).toEqual([])
  },
)
