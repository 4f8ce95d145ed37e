import type { MemoryHost } from '@carillon/runtime/testing'
import { expect, it, vi } from 'vitest'
import type { Group } from '../group.ts'
import { MemoryGroups } from '../test-support/memory-groups.ts'

const large = 'x'.repeat(1000)

/** A settled group without push/pull and TCP pings, and the start times of the connections that n1 opens from now on. */
async function settled(size: number) {
  const cluster = new MemoryGroups()
  const groups = await cluster.joinAll(size, {
    profile: 'lan',
    settings: { pushPullIntervalMs: 0, disableTcpPings: true },
  })
  await cluster.clock.advanceAsync(2000)
  const host = cluster.hosts[0] as MemoryHost
  const connect = host.connect.bind(host)
  const connections: number[] = []
  vi.spyOn(host, 'connect').mockImplementation((...values) => {
    connections.push(cluster.clock.now())
    return connect(...values)
  })
  return { cluster, groups, first: groups[0] as Group, connections }
}

it('opens no connection when all members broadcast a small message', async () => {
  const { cluster, groups, connections } = await settled(6)
  const heard = vi.fn()
  for (const group of groups) group.on('message', heard)
  const sent = await cluster.run(Promise.all(groups.map(group => group.broadcast('hello'))))
  expect(sent).not.toContain(false)
  expect(heard).toHaveBeenCalledTimes(30)
  expect(connections).toEqual([])
})

it('measures a batch in bytes, and sends a batch above 1,000 bytes by TCP', async () => {
  const { cluster, first, connections } = await settled(2)
  expect(await cluster.run(first.send('n2', '€'.repeat(400)))).toBe(true)
  expect(connections).toHaveLength(1)
})

it('falls back to TCP after three unacknowledged datagrams, and delivers the message once', async () => {
  const { cluster, groups, first, connections } = await settled(2)
  const heard = vi.fn()
  groups[1]?.on('message', heard)
  cluster.network.partition(['n2'])
  cluster.clock.after(1000, () => cluster.network.heal())
  const since = cluster.clock.now()
  expect(await cluster.run(first.send('n2', 'hello'))).toBe(true)
  expect(connections).toEqual([since + 1750])
  expect(heard).toHaveBeenCalledOnce()
})

it('sends at most 64 batches per 100 ms by UDP, which stays below the packet rate limit of the recipient', async () => {
  const { cluster, first, connections } = await settled(2)
  const sendAll = async (): Promise<void> => {
    for (let i = 0; i < 66; i++) await first.send('n2', i)
  }
  await cluster.run(sendAll())
  expect(connections).toHaveLength(2)
  await cluster.clock.advanceAsync(100)
  await cluster.run(first.send('n2', 'later'))
  expect(connections).toHaveLength(2)
})

it('opens eight connections at a time for a large broadcast', async () => {
  const { cluster, first, connections } = await settled(11)
  const since = cluster.clock.now()
  expect(await cluster.run(first.broadcast(large))).toBe(true)
  expect(connections.map(at => at === since)).toEqual([...Array(8).fill(true), false, false])
  expect(cluster.clock.now() - since).toBeLessThan(50)
})

it('delays a large message by at most 250 ms for eight unreachable members', async () => {
  const { cluster, first } = await settled(10)
  const unreachable = ['n2', 'n3', 'n4', 'n5', 'n6', 'n7', 'n8', 'n9']
  cluster.network.partition(unreachable)
  for (const name of unreachable) void first.send(name, large)
  const since = cluster.clock.now()
  expect(await cluster.run(first.send('n10', large))).toBe(true)
  expect(cluster.clock.now() - since).toBeLessThan(300)
})
