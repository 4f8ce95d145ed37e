import type { MemoryHost } from '@carillon/runtime/testing'
import { expect, it, vi } from 'vitest'
import type { Group } from '../group.ts'
import { MemoryGroups } from '../test-support/memory-groups.ts'

const heardBy = (group: Group): unknown[] => {
  const heard: unknown[] = []
  group.on('message', message => heard.push(message))
  return heard
}

it('delivers a burst of 2,000 messages in order over one connection', async () => {
  const cluster = new MemoryGroups()
  const [a, b] = (await cluster.joinAll(2)) as [Group, Group]
  const heard = heardBy(b)
  const numbers = Array.from({ length: 2000 }, (_, i) => i)
  const connections = vi.spyOn(cluster.hosts[0] as MemoryHost, 'connect')
  const sent = await cluster.run(Promise.all(numbers.map(i => a.send('n2', i))))
  expect(sent.every(Boolean)).toBe(true)
  expect(heard).toEqual(numbers)
  expect(connections.mock.calls).toHaveLength(1)
})

it('preserves the order of messages queued while a batch is in flight', async () => {
  const cluster = new MemoryGroups()
  const [a, b] = (await cluster.joinAll(2)) as [Group, Group]
  const heard = heardBy(b)
  const sent: Promise<boolean>[] = []
  for (let i = 0; i < 300; i++) {
    sent.push(a.send('n2', i))
    if (i % 3 === 0) await cluster.clock.advanceAsync(0.1)
  }
  expect((await cluster.run(Promise.all(sent))).every(Boolean)).toBe(true)
  expect(heard).toEqual(Array.from({ length: 300 }, (_, i) => i))
})

it('delivers each acknowledged message exactly once despite packet loss', async () => {
  const cluster = new MemoryGroups(3)
  const [a, b] = (await cluster.joinAll(2, { profile: 'lan' })) as [Group, Group]
  const heard = heardBy(b)
  cluster.network.setDefaultPath({ delayMs: 0.3, loss: 0.3 })
  const sent: boolean[] = []
  for (let i = 0; i < 40; i++) sent.push(await cluster.run(a.send('n2', i)))
  const confirmed = sent.flatMap((arrived, i) => (arrived ? [i] : []))
  expect(confirmed.length).toBeGreaterThan(30)
  expect(heard).toEqual(expect.arrayContaining(confirmed))
  expect(heard).toEqual([...new Set(heard)])
})

it('resolves send to false as soon as the recipient is declared dead', async () => {
  const cluster = new MemoryGroups()
  const [a] = (await cluster.joinAll(3)) as [Group]
  cluster.network.remove('n2')
  const since = cluster.clock.now()
  expect(await cluster.run(a.send('n2', 'lost'))).toBe(false)
  expect(cluster.clock.now() - since).toBeLessThan(2000)
  expect(await a.send('n2', 'later')).toBe(false)
})

it('rejects an oversized message and delivers the others', async () => {
  const cluster = new MemoryGroups()
  const [a, b] = (await cluster.joinAll(2)) as [Group, Group]
  const heard = heardBy(b)
  const large = a.send('n2', 'x'.repeat(21 * 1024 * 1024))
  const small = a.send('n2', 'small')
  await expect(cluster.run(large)).rejects.toMatchObject({ code: 'MESSAGE_TOO_LARGE' })
  expect(await cluster.run(small)).toBe(true)
  expect(heard).toEqual(['small'])
})

it('ignores foreign user messages', async () => {
  const cluster = new MemoryGroups()
  const a = await cluster.join('n1')
  const other = await cluster.joinRaw('n2')
  const heard = heardBy(a)
  const texts = [
    '',
    'null',
    '[]',
    '{"message":1}',
    '{"from":7,"message":1}',
    '{"from":"n2","parcel":1,"letters":[1]}',
  ]
  for (const text of texts) await cluster.run(other.gossip.send('n1', Buffer.from(text)))
  expect(heard).toEqual([])
})
