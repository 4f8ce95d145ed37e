import { FakeClock } from '@carillon/core/testing'
import { KeyFile, Keyring } from '@carillon/gossip'
import { describe, expect } from 'vitest'
import { type Cluster, clusterTest, type Node } from '../../support/memory/cluster.ts'

const key = (fill: number): Uint8Array => new Uint8Array(32).fill(fill)
const text = (...fills: readonly number[]): Uint8Array =>
  Buffer.from(fills.map(fill => `${Buffer.from(key(fill)).toString('base64')}\n`).join(''))
const dropped = (node: Node): number =>
  Object.values(node.gossip.stats().dropped).reduce((sum, count) => sum + count, 0)

/** Lets a new node try to join for 30 s, and asserts that the cluster rejects it. */
async function expectJoinRejected(cluster: Cluster, options: Parameters<Cluster['add']>[1]): Promise<Node> {
  const members = cluster.all
  const outsider = await cluster.add('stranger', options)
  await cluster.run(30_000)
  expect(cluster.hasConverged(members)).toBe(true)
  expect(outsider.gossip.alive()).toEqual(new Set(['stranger']))
  expect(dropped(cluster.node('node-0'))).toBeGreaterThan(0)
  return outsider
}

describe('gossip keys and labels', () => {
  clusterTest('rejects a node with a different key', { keyring: new Keyring([key(1)]) }, async cluster => {
    await cluster.form(3)
    await expectJoinRejected(cluster, { keyring: new Keyring([key(2)]) })
  })

  clusterTest(
    'an encrypted cluster rejects a node without a key',
    { keyring: new Keyring([key(1)]) },
    async cluster => {
      await cluster.form(3)
      await expectJoinRejected(cluster, { keyring: new Keyring() })
    },
  )

  clusterTest('an unencrypted cluster rejects a node with a key', {}, async cluster => {
    await cluster.form(3)
    await expectJoinRejected(cluster, { keyring: new Keyring([key(1)]) })
  })

  clusterTest('rejects a node with a different label', { label: 'blue' }, async cluster => {
    await cluster.form(3)
    await expectJoinRejected(cluster, { label: 'green' })
  })

  clusterTest(
    'rejects a node without the label',
    { label: 'blue', keyring: new Keyring([key(1)]) },
    async cluster => {
      await cluster.form(3)
      await expectJoinRejected(cluster, { label: '' })
    },
  )
})

/** Starts nodes that each watch their own key file. `pass` advances both the key files' clock and the cluster's clock. */
async function withFiles(cluster: Cluster, count: number) {
  const files: { content: Uint8Array; keyring: Keyring }[] = []
  const clock = new FakeClock()
  for (let i = 0; i < count; i++) {
    const keyring = new Keyring()
    const file = { content: text(1), keyring }
    await KeyFile.open({ path: 'key', keyring, clock, read: async () => file.content })
    files.push(file)
    await cluster.add(`node-${i}`, { keyring })
  }
  await cluster.until('membership converges', 5000, () => cluster.hasConverged())
  const pass = async (ms: number): Promise<void> => {
    await clock.advanceAsync(ms)
    await cluster.run(Math.min(ms, 3000))
  }
  return { files, pass }
}

const primaries = (files: readonly { readonly keyring: Keyring }[]): (number | undefined)[] =>
  files.map(({ keyring }) => keyring.primary?.[0])

clusterTest(
  'a two-step key rotation, node by node, loses no member and drops no packet',
  { profile: 'fast' },
  async cluster => {
    const { files, pass } = await withFiles(cluster, 5)
    for (const content of [text(1, 2), text(2)]) {
      for (const file of files) {
        file.content = content
        await pass(3000)
      }
      await pass(200_000)
    }
    expect(primaries(files)).toEqual([2, 2, 2, 2, 2])
    await pass(800_000)
    expect(files.map(({ keyring }) => keyring.keys.length)).toEqual([1, 1, 1, 1, 1])
    await cluster.run(30_000)
    expect(cluster.deaths()).toEqual([])
    expect(cluster.all.map(dropped)).toEqual([0, 0, 0, 0, 0])
    await expectJoinRejected(cluster, { keyring: new Keyring([key(1)]) })
  },
)

clusterTest(
  'a key replaced in one step reaches all nodes before any node encrypts with it',
  { profile: 'fast' },
  async cluster => {
    const { files, pass } = await withFiles(cluster, 5)
    for (const file of files) {
      file.content = text(2)
      await pass(20_000)
    }
    expect(primaries(files)).toEqual([1, 1, 1, 1, 1])
    await pass(110_000)
    expect(primaries(files)).toEqual([2, 2, 2, 2, 2])
    await cluster.run(10_000)
    expect(cluster.deaths()).toEqual([])
    expect(cluster.all.map(dropped)).toEqual([0, 0, 0, 0, 0])
  },
)
