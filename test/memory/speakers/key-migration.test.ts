import { deriveMetalLBKey, KeyFile, Keyring } from '@carillon/gossip'
import { probeMember } from '@carillon/gossip/unstable'
import { describe, expect } from 'vitest'
import { type Cluster, clusterTest, type Node } from '../../support/memory/cluster.ts'

const secret = `${'k'.repeat(44)}\n`
const commented = `# key\n${secret}`
const keyOf = (text: string): Uint8Array => deriveMetalLBKey(Buffer.from(text)) as Uint8Array
const keepMs = 10_000

/** The keyring of a speaker at its start. */
type Version = (cluster: Cluster) => Promise<Keyring>

/** This version, with the upgrade step without which a comment is never a key. */
const current =
  (text: string): Version =>
  async ({ clock }) => {
    const keyring = new Keyring()
    const read = async (): Promise<Uint8Array> => Buffer.from(text)
    await KeyFile.open({
      path: 'gossip.key',
      format: 'metallb',
      keyring,
      clock,
      read,
      keepMs,
      insecure: true,
    })
    return keyring
  }
const upgraded: Version = current(commented)
const corrected: Version = current(secret)
/** Before 0.2.0, the comment is part of the only key. */
const old: Version = async () => new Keyring([keyOf(commented)])
/** 0.2.0 accepts the real key, but keeps encrypting with the old key. */
const intermediate: Version = async () => new Keyring([keyOf(commented), keyOf(secret)])

async function start(cluster: Cluster, name: string, version: Version, address?: string): Promise<void> {
  await cluster.add(name, { keyring: await version(cluster), ...(address && { address }) })
  // A speaker that finds no peer within a second announces every VIP.
  await cluster.until(`${name} has joined`, 900, () => cluster.hasConverged())
}

async function stop(cluster: Cluster, name: string): Promise<Node> {
  const node = cluster.node(name)
  await Promise.all([node.gossip.leave(), cluster.run(1000)])
  expect(cluster.deaths()).toEqual([])
  await cluster.kill(node)
  return node
}

async function restart(cluster: Cluster, name: string, version: Version): Promise<void> {
  const { address } = await stop(cluster, name)
  await start(cluster, name, version, address)
}

async function expectOneCluster(cluster: Cluster): Promise<void> {
  await cluster.run(keepMs + 5000, 20)
  expect([cluster.deaths(), cluster.hasConverged()]).toEqual([[], true])
}

async function form(cluster: Cluster, versions: readonly Version[]): Promise<void> {
  for (const name of versions.keys()) await start(cluster, `n${name}`, old)
  for (const [name, version] of versions.entries())
    if (version !== old) await restart(cluster, `n${name}`, version)
}

describe.each(['fast', 'lan'] as const)('the migration of a key file with a comment, with %s', profile => {
  const options = { profile, seeds: [1, 2] }

  for (const [from, version] of Object.entries({ old, intermediate }))
    clusterTest(
      `survives a restart with each corrected file, from the ${from} version`,
      options,
      async cluster => {
        await form(cluster, [version, version, version])
        for (const name of ['n0', 'n1', 'n2']) {
          await restart(cluster, name, upgraded)
          await expectOneCluster(cluster)
        }
        for (const name of ['n0', 'n1', 'n2']) {
          await restart(cluster, name, corrected)
          await expectOneCluster(cluster)
        }
      },
    )

  clusterTest('survives if the last upgrade also corrects the file', options, async cluster => {
    await form(cluster, [upgraded, upgraded, old])
    await restart(cluster, 'n2', corrected)
    await expectOneCluster(cluster)
  })

  clusterTest(
    'survives if the last old node crashes and returns with a corrected file',
    options,
    async cluster => {
      await form(cluster, [upgraded, upgraded, old])
      const crashed = cluster.node('n2')
      await cluster.kill(crashed)
      await start(cluster, 'n2', corrected, crashed.address)
      await expectOneCluster(cluster)
    },
  )

  clusterTest('survives a rollback long after all nodes have restarted', options, async cluster => {
    await form(cluster, [upgraded, upgraded, upgraded])
    for (const name of ['n0', 'n1', 'n2']) await restart(cluster, name, upgraded)
    await expectOneCluster(cluster)
    await restart(cluster, 'n1', old)
    await expectOneCluster(cluster)
  })

  clusterTest(
    'admits an old node that was down during the upgrade, and a new node',
    options,
    async cluster => {
      await form(cluster, [upgraded, old, old])
      const { address } = await stop(cluster, 'n2')
      await restart(cluster, 'n1', upgraded)
      await expectOneCluster(cluster)
      await start(cluster, 'n2', old, address)
      await start(cluster, 'n3', upgraded)
      await expectOneCluster(cluster)
    },
  )

  clusterTest('heals a partition of the last old node', options, async cluster => {
    await form(cluster, [upgraded, upgraded, old])
    cluster.cut(cluster.node('n2'))
    await cluster.until('n2 is dead', 20_000, () => cluster.node('n0').gossip.alive().size === 2)
    await cluster.run(2000)
    cluster.heal()
    await cluster.until('n2 has rejoined', 20_000, () => cluster.hasConverged())
    cluster.clearEvents()
    await expectOneCluster(cluster)
  })

  clusterTest('keeps answering an old non-member, such as a controller', options, async cluster => {
    await form(cluster, [upgraded, upgraded])
    await expectOneCluster(cluster)
    const probe = probeMember({
      network: cluster.network.host('controller', '10.9.9.9'),
      clock: cluster.clock,
      random: cluster.random,
      keyring: await old(cluster),
      to: { address: cluster.node('n0').address, port: 7946 },
    })
    await cluster.run(5000)
    expect(await probe).toMatchObject({ datagram: true, stream: { state: 'answered' } })
  })
})
