import { expect } from 'vitest'
import { type Cluster, clusterTest, type Node } from '../../support/memory/cluster.ts'

const options = { profile: 'fast', seeds: [1, 2, 3], settings: { enableCompression: false } } as const

/** Forms an idle cluster of 40, whose last ten nodes are a rack. */
async function form(cluster: Cluster): Promise<{ rest: readonly Node[]; rack: readonly Node[] }> {
  const nodes = await cluster.form(40)
  await cluster.run(5000)
  cluster.clearEvents()
  return { rest: nodes.slice(0, 30), rack: nodes.slice(30) }
}

/** The events of one type that `nodes` have observed about each other. */
const eventsAmong = (nodes: readonly Node[], type: string): readonly string[] =>
  nodes.flatMap(({ name, events }) =>
    events
      .filter(event => event.type === type && nodes.some(node => node.name === event.member))
      .map(({ member }) => `${name}: ${member}`),
  )

clusterTest('a quarter of 40 nodes is detected as lost within a second', options, async cluster => {
  const { rest, rack } = await form(cluster)
  for (const node of rack) cluster.cut(node)
  await cluster.until('the rest has converged', 1000, () => cluster.hasConverged(rest))
  expect(eventsAmong(rest, 'dead')).toEqual([])
})

clusterTest('ten isolated nodes that return spread at most three suspicions', options, async cluster => {
  const { rest, rack } = await form(cluster)
  for (const node of rack) cluster.cut(node)
  await cluster.run(12_000)
  cluster.heal()
  await cluster.until('all nodes have converged', 2000, () => cluster.hasConverged())
  await cluster.run(5000)
  expect(eventsAmong(rest, 'dead')).toEqual([])
  // A ping to a suspect carries the suspicion, so the first packet of a returning node can cause one refutation.
  const suspects = new Set(eventsAmong(rest, 'suspect').map(event => event.split(': ')[1]))
  expect(suspects.size).toBeLessThanOrEqual(3)
})

clusterTest(
  'the verdicts of a partitioned rack fail no healthy node after the partition',
  options,
  async cluster => {
    const { rest, rack } = await form(cluster)
    cluster.cut(...rack)
    // The rack is still gossiping its dead messages.
    await cluster.run(700)
    cluster.heal()
    await cluster.until('all nodes have converged', 5000, () => cluster.hasConverged())
    await cluster.run(5000)
    expect(eventsAmong(rest, 'dead')).toEqual([])
  },
)

/** Each node runs only once in `periodMs`, at its own phase, as on an overloaded machine. */
async function overload(cluster: Cluster, ms: number, periodMs: number): Promise<void> {
  const turnMs = periodMs / 40
  for (const { freezer } of cluster.all) freezer.freeze()
  for (let turn = 0; turn < ms / turnMs; turn++) {
    const { freezer } = cluster.node(`node-${turn % 40}`)
    freezer.thaw()
    await cluster.run(turnMs)
    freezer.freeze()
  }
  for (const { freezer } of cluster.all) freezer.thaw()
}

clusterTest(
  'an overload that begins with a rack loss makes no healthy node suspect',
  options,
  async cluster => {
    const { rest, rack } = await form(cluster)
    for (const node of rack) cluster.cut(node)
    await overload(cluster, 9000, 1200)
    await cluster.run(3000)
    expect(eventsAmong(rest, 'suspect')).toEqual([])
  },
)

clusterTest('nodes that are all late send fewer packets, and recover afterwards', options, async cluster => {
  const { rest, rack } = await form(cluster)
  const sent = (): number => cluster.all.reduce((sum, { gossip }) => sum + gossip.stats().packetsSent, 0) / 40
  await overload(cluster, 4000, 400)
  const before = sent()
  await overload(cluster, 10_000, 400)
  // An idle node sends 12 packets a second.
  expect((sent() - before) / 10).toBeLessThan(12)
  expect(cluster.all.filter(({ gossip }) => gossip.standing() !== 'confirmed')).toEqual([])
  await cluster.run(5000)
  expect(cluster.deaths()).toEqual([])
  for (const node of rack) cluster.cut(node)
  await cluster.until('the rest has converged', 1000, () => cluster.hasConverged(rest))
})
