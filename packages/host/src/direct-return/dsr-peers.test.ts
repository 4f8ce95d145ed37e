import { FakeClock, settle } from '@carillon/runtime/testing'
import { beforeEach, describe, expect, it } from 'vitest'
import { MemoryCluster } from '../test-support/memory-cluster.ts'
import { DsrPeers } from './dsr-peers.ts'

const vip = '192.0.2.100'
const port = `${vip} tcp 80`
const nodes = ['a', 'b', 'c']

describe('DsrPeers', () => {
  let clock: FakeClock
  let cluster: MemoryCluster
  let running: Map<string, DsrPeers>
  /** The nodes whose rules respond to probes. */
  let kernels: Set<string>

  async function update(): Promise<void> {
    for (let round = 0; round < 2; round++) {
      for (const [node, peers] of running)
        peers.update(
          cluster.speakers(),
          nodes.filter(other => other !== node),
        )
      await settle()
    }
  }
  const claim = (node: string, buckets: bigint): void =>
    running.get(node)?.publish({ isReady: true, unroutable: [], buckets: new Map([[port, buckets]]) })
  function start(node: string, buckets: bigint): DsrPeers {
    const probe = async (other: string): Promise<boolean> => kernels.has(other)
    const peers = new DsrPeers({ node, clock, membership: cluster.join(node), probe, changed() {} })
    running.set(node, peers)
    claim(node, buckets)
    return peers
  }
  function stop(node: string, liveness: 'dead' | 'left'): Promise<void> {
    running.get(node)?.[Symbol.dispose]()
    running.delete(node)
    cluster.liveness.set(node, liveness)
    return update()
  }
  const a = (): DsrPeers => running.get('a') as DsrPeers
  const claimsSeenByA = (): object => Object.fromEntries(a().claimsOf(port) ?? [])

  beforeEach(async () => {
    clock = new FakeClock()
    cluster = new MemoryCluster()
    running = new Map()
    kernels = new Set(nodes)
    for (const [i, node] of nodes.entries()) start(node, 1n << BigInt(i))
    await update()
    await clock.advanceAsync(2000)
  })

  it('replicates claims and their changes, and repeats a failed message', async () => {
    expect([a().search, a().hasSynced, claimsSeenByA()]).toEqual(['claims', true, { b: 2n, c: 4n }])
    cluster.unreachable.add('a')
    claim('b', 6n)
    await settle()
    expect(claimsSeenByA()).toEqual({ b: 2n, c: 4n })
    cluster.unreachable.clear()
    await clock.advanceAsync(1000)
    expect(claimsSeenByA()).toEqual({ b: 6n, c: 4n })
  })

  it('keeps the claims of a stopped speaker for as long as its kernel responds', async () => {
    await stop('b', 'dead')
    await clock.advanceAsync(120_000)
    expect([a().takes('b', vip), a().counts('b', 'tcp'), a().search]).toEqual(['lastResort', true, 'claims'])
    kernels.delete('b')
    await clock.advanceAsync(5000)
    expect([a().takes('b', vip), a().counts('b', 'tcp')]).toEqual(['no', false])
    await clock.advanceAsync(60_000)
    expect(claimsSeenByA()).toEqual({ c: 4n })
  })

  it('drops the claims of a failed node within a second', async () => {
    kernels.delete('b')
    await stop('b', 'dead')
    await clock.advanceAsync(900)
    expect(a().counts('b', 'tcp')).toBe(false)
  })

  it.each([
    ['responds', true, 150],
    ['times out', false, 600],
  ])('lists a failed peer as unconfirmed until its kernel %s', async (_, responds, ms) => {
    if (!responds) kernels.delete('b')
    await stop('b', 'dead')
    await clock.advanceAsync(ms - 1)
    expect(a().unconfirmed).toEqual(['b'])
    await clock.advanceAsync(1)
    expect([a().unconfirmed, a().counts('b', 'tcp')]).toEqual([[], responds])
  })

  it('keeps only the TCP claims of a host that has removed its rules, for 15 seconds', async () => {
    kernels.delete('b')
    await stop('b', 'left')
    await clock.advanceAsync(14_000)
    expect([a().counts('b', 'tcp'), a().counts('b', 'udp')]).toEqual([true, false])
    await clock.advanceAsync(1000)
    expect(a().counts('b', 'tcp')).toBe(false)
  })

  it('probes the tunnel to a restarted peer only once the new process is ready', async () => {
    await stop('b', 'left')
    cluster.liveness.set('b', 'alive')
    await update()
    expect([a().claimants, a().counts('b', 'tcp')]).toEqual([['c'], true])
    start('b', 2n)
    await update()
    expect(a().claimants).toEqual(['b', 'c'])
  })

  it('floods and takes no connections after a restart, until it has the claims of its peers', async () => {
    await stop('a', 'left')
    cluster.unreachable.add('a')
    start('a', 0n)
    await update()
    expect([a().search, a().hasSynced, a().takes('b', vip)]).toEqual(['flood', false, 'yes'])
    cluster.unreachable.clear()
    await clock.advanceAsync(1000)
    await update()
    expect([a().search, a().hasSynced, claimsSeenByA()]).toEqual(['settling', true, { b: 2n, c: 4n }])
  })

  it('floods while a node whose claims it has never received serves connections', async () => {
    await stop('b', 'left')
    await stop('a', 'left')
    start('a', 0n)
    await update()
    await clock.advanceAsync(10_000)
    expect(a().search).toBe('flood')
    kernels.delete('b')
    await clock.advanceAsync(5000)
    await update()
    expect(a().search).toBe('settling')
  })

  it.each([
    ['does not wait for a failed peer that stays silent', false, 'settling'],
    ['waits for the claims of a failed peer whose kernel responds again', true, 'flood'],
  ])('after refuting a suspicion, %s', async (_, responds, search) => {
    kernels.delete('b')
    await stop('b', 'dead')
    await clock.advanceAsync(20_100)
    if (responds) kernels.add('b')
    await clock.advanceAsync(1000)
    cluster.events.get('a')?.emit('refuted')
    await update()
    await clock.advanceAsync(200)
    await update()
    expect(a().search).toBe(search)
  })

  it('does not trust the claims while it is isolated, unless no kernel responds', async () => {
    cluster.standings.set('a', 'isolated')
    await update()
    expect(a().search).toBe('flood')
    kernels.clear()
    for (const node of ['b', 'c']) await stop(node, 'dead')
    expect(a().search).toBe('flood')
    await clock.advanceAsync(900)
    await update()
    expect(a().search).toBe('settling')
  })

  it('floods without running peers for as long as a kernel responds', async () => {
    kernels.delete('c')
    for (const node of ['b', 'c']) await stop(node, 'dead')
    cluster.standings.set('a', 'isolated')
    for (const ms of [150, 8000]) {
      await clock.advanceAsync(ms)
      await update()
      expect(a().search).toBe('flood')
    }
    kernels.delete('b')
    await clock.advanceAsync(900)
    await update()
    expect(a().search).toBe('settling')
  })
})
