import { describe, expect } from 'vitest'
import { type Cluster, clusterTest, type Node, type NodeOptions } from '../../support/memory/cluster.ts'

/** Returns the addresses that the observers have for `name`; undefined for an observer that does not consider it alive. */
const addressesOf = (name: string, among: readonly Node[]): ReadonlySet<string | undefined> =>
  new Set(
    among.map(({ gossip }) => {
      const member = gossip.members().find(one => one.name === name)
      return gossip.alive().has(name) ? member?.address : undefined
    }),
  )

const at = ({ address }: Node): string => `${address}:7946`

/** Starts a second host with the name of an existing node. Both are kept in `cluster.nodes`, as `name (1)` and `name (2)`. */
async function addDuplicate(
  cluster: Cluster,
  name: string,
  join: readonly string[],
  options: NodeOptions = {},
): Promise<[Node, Node]> {
  const first = cluster.node(name)
  const second = await cluster.add(name, { join, ...options })
  cluster.nodes.delete(name)
  cluster.nodes.set(`${name} (1)`, first)
  cluster.nodes.set(`${name} (2)`, second)
  return [first, second]
}

const duplicatesOf = (nodes: readonly Node[]): readonly (string | undefined)[] =>
  nodes.map(({ gossip }) => gossip.namesake)

describe.each(['fast', 'lan'] as const)('duplicate node names (%s)', profile => {
  clusterTest(
    'a host that joins with the name of a live member detects the duplicate within 2 s, without disturbing the original',
    { profile },
    async cluster => {
      await cluster.form(4)
      await cluster.run(5000)
      const others = ['node-0', 'node-2', 'node-3'].map(name => cluster.node(name))
      cluster.clearEvents()
      const [first, second] = await addDuplicate(cluster, 'node-1', ['10.0.0.1'])
      await cluster.until('the duplicate is detected', 2000, () => second.gossip.namesake !== undefined)
      expect(duplicatesOf([first, second])).toEqual([undefined, at(first)])
      await cluster.run(60_000)
      expect(duplicatesOf([first, second])).toEqual([undefined, at(first)])
      expect(addressesOf('node-1', others)).toEqual(new Set([at(first)]))
      const seen = others.flatMap(({ events }) => events.map(({ type }) => type))
      expect(seen.filter(type => type !== 'conflict')).toEqual([])
    },
  )

  clusterTest(
    'a host detects the duplicate when it joins through the original',
    { profile },
    async cluster => {
      await cluster.form(1)
      const [first, second] = await addDuplicate(cluster, 'node-0', ['10.0.0.1'])
      await cluster.until('the duplicate is detected', 2000, () => second.gossip.namesake !== undefined)
      await cluster.run(5000)
      expect(duplicatesOf([first, second])).toEqual([undefined, at(first)])
    },
  )

  clusterTest(
    'a host detects the duplicate even if the original is not participating',
    { profile },
    async cluster => {
      await cluster.form(3)
      const others = ['node-0', 'node-2'].map(name => cluster.node(name))
      cluster.node('node-1').gossip.takePart(false)
      await cluster.run(5000)
      const [first, second] = await addDuplicate(cluster, 'node-1', ['10.0.0.1'])
      await cluster.until('the duplicate is detected', 5000, () => second.gossip.namesake !== undefined)
      await cluster.run(60_000)
      expect(duplicatesOf([first, second])).toEqual([undefined, at(first)])
      expect(addressesOf('node-1', others)).toEqual(new Set([undefined]))
      first.gossip.takePart(true)
      await cluster.run(1000)
      expect(addressesOf('node-1', others)).toEqual(new Set([at(first)]))
    },
  )

  clusterTest(
    'a host detects the duplicate even while it is not participating itself',
    { profile },
    async cluster => {
      await cluster.form(3)
      const others = ['node-0', 'node-2'].map(name => cluster.node(name))
      const [first, second] = await addDuplicate(cluster, 'node-1', ['10.0.0.1'], { takePart: false })
      await cluster.until('the duplicate is detected', 2000, () => second.gossip.namesake !== undefined)
      second.gossip.takePart(true)
      await cluster.run(60_000)
      expect(duplicatesOf([first, second])).toEqual([undefined, at(first)])
      expect(addressesOf('node-1', others)).toEqual(new Set([at(first)]))
    },
  )

  for (const older of ['lower', 'higher'] as const)
    clusterTest(
      `when two clusters with a duplicate name merge, the older host (${older} address) keeps the name`,
      { profile },
      async cluster => {
        const ours = older === 'lower' ? '10.0.1.1' : '10.0.9.1'
        const left = [
          await cluster.add('a', { join: [] }),
          await cluster.add('b', { join: ['10.0.0.1'] }),
          await cluster.add('x', { join: ['10.0.0.1'], address: ours }),
        ]
        await cluster.run(3000)
        const c = await cluster.add('c', { join: [] })
        const [first, second] = await addDuplicate(cluster, 'x', [c.address])
        const right = [c, await cluster.add('d', { join: [c.address] }), second]
        await cluster.until('both clusters have formed', 60_000, () =>
          [left, right].every(side => side.every(({ gossip }) => gossip.alive().size === 3)),
        )
        const met = c.gossip.join('10.0.0.1')
        await cluster.until(
          'the younger host detects the duplicate',
          60_000,
          () => second.gossip.namesake !== undefined,
        )
        await met
        const others = cluster.all.filter(node => node !== first && node !== second)
        await cluster.until('all members have the address of the older host', 60_000, () => {
          const known = addressesOf('x', others)
          return known.size === 1 && known.has(at(first))
        })
        await cluster.run(60_000)
        expect(duplicatesOf([first, second])).toEqual([undefined, at(first)])
        expect(addressesOf('x', others)).toEqual(new Set([at(first)]))

        // The name becomes available when the older host stops.
        await first.gossip[Symbol.asyncDispose]()
        cluster.nodes.delete('x (1)')
        await cluster.until('the younger host has the name', 180_000, () => {
          const known = addressesOf('x', others)
          return second.gossip.namesake === undefined && known.size === 1 && known.has(at(second))
        })
      },
    )

  for (const [when, ms] of [
    ['before its failure is detected', 10],
    ['after it was declared dead', 40_000],
  ] as const)
    clusterTest(
      `a failed host that restarts at a new address ${when} rejoins within 3 s`,
      { profile, settings: { deadNodeReclaimMs: 1000 } },
      async cluster => {
        await cluster.form(4)
        await cluster.run(5000)
        await cluster.kill(cluster.node('node-2'))
        await cluster.run(ms)
        const back = await cluster.add('node-2')
        const others = cluster.all.filter(node => node !== back)
        await cluster.until('all members have the new address', 3000, () => {
          const known = addressesOf('node-2', others)
          return known.size === 1 && known.has(at(back))
        })
        await cluster.run(40_000)
        expect(addressesOf('node-2', others)).toEqual(new Set([at(back)]))
        expect(back.gossip.namesake).toBeUndefined()
        expect(cluster.hasConverged()).toBe(true)
      },
    )
})
