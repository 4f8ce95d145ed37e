import { createHash } from 'node:crypto'
import { deriveMetalLBKey, KeyFile, Keyring } from '@carillon/gossip'
import { answerPings, type MemberProbe, probeMember } from '@carillon/gossip/unstable'
import { describe, expect } from 'vitest'
import { type Cluster, clusterTest, type NodeOptions } from '../../support/memory/cluster.ts'

const secret = `${'k'.repeat(44)}\n`
const nextSecret = `${'n'.repeat(44)}\n`
const [settleMs, keepMs] = [3000, 10_000]
const names = ['n0', 'n1', 'n2'] as const

/** The options of a speaker at its start. */
type Version = (cluster: Cluster) => Promise<NodeOptions & { readonly keyring: Keyring }>

const reading =
  (text: () => string): Version =>
  async ({ clock }) => {
    const keyring = new Keyring()
    const read = async (): Promise<Uint8Array> => Buffer.from(text())
    await KeyFile.open({ path: 'secretkey', format: 'metallb', keyring, clock, read, settleMs, keepMs })
    return { keyring }
  }
const current: Version = reading(() => secret)
/** Carillon 0.2.0, or MetalLB up to 0.16.1. */
const older: Version = async () => ({
  keyring: new Keyring([deriveMetalLBKey(Buffer.from(secret)) as Uint8Array]),
})
/** MetalLB since 0.16.2. It rejoins only once a minute. */
const newer: Version = async () => ({
  keyring: new Keyring([createHash('sha256').update(secret).digest()]),
  profile: 'lan',
  settings: { rejoinIntervalMs: 240_000 },
})

async function start(cluster: Cluster, name: string, version: Version, address?: string): Promise<void> {
  const join = cluster.all.map(node => node.address)
  await cluster.add(name, { ...(await version(cluster)), join, ...(address && { address }) })
  // A speaker that finds no peer within a second announces every VIP.
  await cluster.until(`${name} has joined`, 900, () => cluster.hasConverged())
}

async function form(cluster: Cluster, versions: readonly Version[]): Promise<void> {
  for (const [i, version] of versions.entries()) await start(cluster, `n${i}`, version)
}

async function expectOneCluster(cluster: Cluster): Promise<void> {
  await cluster.run(keepMs + 5000, 20)
  expect([cluster.deaths(), cluster.hasConverged()]).toEqual([[], true])
}

async function replace(cluster: Cluster, name: string, version: Version): Promise<void> {
  const node = cluster.node(name)
  await Promise.all([node.gossip.leave(), cluster.run(2000)])
  await cluster.kill(node)
  await start(cluster, name, version, node.address)
  await expectOneCluster(cluster)
}

/** Probes a member as doctor does, including the reverse path. */
async function probe(
  cluster: Cluster,
  name: string,
  version: Version,
  address: string,
): Promise<MemberProbe> {
  const { keyring } = await version(cluster)
  const outsider = { network: cluster.network.host(`outsider ${address}`, address), keyring }
  const back = { address, port: 7946 }
  await using _ = await answerPings(back, outsider)
  const to = { address: cluster.node(name).address, port: 7946 }
  const result = probeMember({ ...outsider, clock: cluster.clock, random: cluster.random, to, back })
  await cluster.run(3000)
  return await result
}

const reachable: MemberProbe = { datagram: true, stream: { state: 'answered' }, back: true }

describe.each(['fast', 'lan'] as const)("gossip with MetalLB's keys, with %s", profile => {
  const options = { profile, seeds: [1, 2] }

  for (const [title, version] of Object.entries({ older, newer }))
    clusterTest(`survives a migration from the ${title} key, and its rollback`, options, async cluster => {
      await form(cluster, [version, version, version])
      for (const name of names) await replace(cluster, name, current)
      for (const name of names) await replace(cluster, name, version)
    })

  clusterTest(
    'returns to the older key after the migration, so that 0.2.0 can join',
    options,
    async cluster => {
      await form(cluster, [newer, current, current])
      await replace(cluster, 'n0', current)
      for (const name of names) await replace(cluster, name, older)
    },
  )

  clusterTest(
    'contacts a speaker with the newer key as soon as a partition heals',
    options,
    async cluster => {
      await form(cluster, [newer, current, current])
      await expectOneCluster(cluster)
      cluster.cut(cluster.node('n0'))
      await cluster.run(45_000, 20)
      expect(cluster.node('n1').gossip.alive().size).toBe(2)
      cluster.heal()
      await cluster.until('n0 has rejoined', 15_000, () => cluster.hasConverged())
      cluster.clearEvents()
      await expectOneCluster(cluster)
    },
  )

  clusterTest('lets a non-member probe both kinds of speaker', options, async cluster => {
    await form(cluster, [newer, current])
    expect(await probe(cluster, 'n0', current, '10.9.9.1')).toEqual(reachable)
    expect(await probe(cluster, 'n1', current, '10.9.9.2')).toEqual(reachable)
    const otherSecret = reading(() => nextSecret)
    expect(await probe(cluster, 'n0', otherSecret, '10.9.9.3')).toMatchObject({
      stream: { state: 'refused' },
    })
  })

  clusterTest('accepts the newer key until a rotation has removed its secret', options, async cluster => {
    let text = secret
    const rotating = reading(() => text)
    await form(cluster, [newer, rotating, rotating])
    await expectOneCluster(cluster)
    text = secret + nextSecret
    await expectOneCluster(cluster)
    text = nextSecret
    await cluster.run(settleMs + keepMs + 30_000, 20)
    expect(cluster.hasConverged([cluster.node('n1'), cluster.node('n2')])).toBe(true)
    expect(await probe(cluster, 'n1', newer, '10.9.9.1')).toMatchObject({ stream: { state: 'refused' } })
  })
})
