import { describe, expect } from 'vitest'
import { type Cluster, clusterTest, type Node } from '../../support/memory/cluster.ts'

const utf8 = new TextEncoder()
const text = new TextDecoder()

/** Returns the member record that the node `at` has for `name`. */
const memberAt = (at: Node, name: string) => at.gossip.members().find(member => member.name === name)

const metadataAt = (at: Node, name: string): string => text.decode(memberAt(at, name)?.meta)

/** Counts the `meta:changed` events of each node. */
function changesOf(nodes: readonly Node[]): Map<string, number> {
  const counts = new Map(nodes.map(({ name }) => [name, 0]))
  for (const { name, gossip } of nodes)
    gossip.events.on('meta:changed', () => counts.set(name, (counts.get(name) ?? 0) + 1))
  return counts
}

describe.each(['fast', 'lan'] as const)('metadata and participation (%s)', profile => {
  clusterTest('published metadata reaches all members within 5 ms', { profile }, async cluster => {
    await cluster.form(8)
    await cluster.run(5000)
    const speaker = cluster.node('node-3')
    const others = cluster.all.filter(node => node !== speaker)
    const counts = changesOf(cluster.all)
    speaker.gossip.publish(utf8.encode('first'))
    await cluster.run(5)
    expect(others.map(node => metadataAt(node, 'node-3'))).toEqual(others.map(() => 'first'))
    speaker.gossip.publish(utf8.encode('first'))
    await cluster.run(5000)
    expect([...counts]).toEqual(cluster.all.map(({ name }) => [name, name === 'node-3' ? 0 : 1]))
  })

  clusterTest(
    'an isolated node refutes its death on rejoining, even if it published metadata meanwhile',
    { profile, seeds: [1, 230_930] },
    async cluster => {
      await cluster.form(4)
      await cluster.run(5000)
      const lone = cluster.node('node-2')
      let refuted = 0
      lone.gossip.events.on('refuted', () => refuted++)
      cluster.cut(lone)
      const gone = (): boolean => cluster.all.every(node => node === lone || node.gossip.alive().size === 3)
      await cluster.until('the peers declare the node dead', 60_000, gone)
      lone.gossip.publish(utf8.encode('alone'))
      expect(refuted).toBe(0)
      cluster.heal()
      await cluster.until('membership converges', 60_000, () => cluster.hasConverged())
      expect(refuted).toBeGreaterThan(0)
    },
  )

  clusterTest(
    'a node that stops participating leaves immediately, keeps tracking membership, and rejoins immediately',
    { profile },
    async cluster => {
      await cluster.form(5)
      await cluster.run(5000)
      const quiet = cluster.node('node-2')
      const others = (): readonly Node[] => cluster.all.filter(node => node !== quiet)
      quiet.gossip.takePart(false)
      await cluster.run(5)
      expect(cluster.hasConverged(others())).toBe(true)
      expect(others().map(node => memberAt(node, 'node-2')?.liveness)).toEqual(others().map(() => 'left'))
      expect(quiet.gossip.alive().size).toBe(5)

      // Longer than departed members are retained.
      await cluster.run(70_000)
      await cluster.add('late')
      await cluster.kill(cluster.node('node-4'))
      const knows = (): boolean =>
        cluster.hasConverged(others()) && [...quiet.gossip.alive()].sort().join(' ') === allNames(cluster)
      await cluster.until('the node has the current member list', 30_000, knows)
      await cluster.run(20_000)
      expect(knows()).toBe(true)
      expect(quiet.gossip.standing()).toBe('confirmed')
      expect(cluster.deaths().filter(death => death.endsWith('node-2'))).toEqual([])

      quiet.gossip.takePart(true)
      await cluster.run(5)
      expect(cluster.hasConverged()).toBe(true)
      await cluster.run(20_000)
      expect(cluster.hasConverged()).toBe(true)
    },
  )
})

const allNames = (cluster: Cluster): string =>
  cluster.all
    .map(({ name }) => name)
    .sort()
    .join(' ')

clusterTest(
  'a node that starts without participating discovers its peers and stays invisible to them',
  { profile: 'fast' },
  async cluster => {
    await cluster.form(3)
    const others = cluster.all
    cluster.clearEvents()
    const late = await cluster.add('late', { takePart: false, meta: utf8.encode('not yet') })
    await cluster.until('the node discovers its peers', 5000, () => late.gossip.alive().size === 4)
    await cluster.run(20_000)
    expect(others.flatMap(({ events }) => events)).toEqual([])
    const counts = changesOf(others)
    late.gossip.publish(utf8.encode('ready'))
    late.gossip.takePart(true)
    await cluster.run(5)
    expect(cluster.hasConverged()).toBe(true)
    expect(others.map(node => metadataAt(node, 'late'))).toEqual(others.map(() => 'ready'))
    expect([...counts.values()]).toEqual([1, 1, 1])
  },
)

clusterTest(
  'a killed node that restarts without participating is not considered alive',
  { profile: 'fast' },
  async cluster => {
    await cluster.form(4)
    await cluster.run(2000)
    const old = cluster.node('node-2')
    await cluster.kill(old)
    const back = await cluster.add('node-2', { address: old.address, takePart: false })
    const others = cluster.all.filter(node => node !== back)
    await cluster.until('the peers drop the node', 1000, () => cluster.hasConverged(others))
    await cluster.run(20_000)
    expect(cluster.hasConverged(others)).toBe(true)
    back.gossip.takePart(true)
    await cluster.run(5)
    expect(cluster.hasConverged()).toBe(true)
  },
)

clusterTest(
  'a non-participating node can leave without being declared dead',
  { profile: 'fast' },
  async cluster => {
    await cluster.form(3)
    const quiet = cluster.node('node-1')
    const others = cluster.all.filter(node => node !== quiet)
    quiet.gossip.takePart(false)
    await cluster.run(1000)
    const left = quiet.gossip.leave()
    await cluster.run(1000)
    await left
    await cluster.kill(quiet)
    await cluster.run(20_000)
    expect(cluster.hasConverged(others)).toBe(true)
    expect(cluster.deaths()).toEqual([])
  },
)

clusterTest('send() reports whether a direct message was delivered', {}, async cluster => {
  await cluster.form(3)
  const [a, b] = [cluster.node('node-0'), cluster.node('node-1')]
  const received: string[] = []
  for (const listener of ['one', 'two'])
    b.gossip.receive(message => received.push(`${listener}: ${text.decode(message)}`))
  const arrived = a.gossip.send('node-1', utf8.encode('hello'))
  await cluster.run(100)
  expect(await arrived).toBe(true)
  expect(received).toEqual(['one: hello', 'two: hello'])
  expect(await a.gossip.send('nobody', utf8.encode('hello'))).toBe(false)
  cluster.cut(b)
  const lost = a.gossip.send('node-1', utf8.encode('hello'))
  await cluster.run(11_000)
  expect(await lost).toBe(false)
})
