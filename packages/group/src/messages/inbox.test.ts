import { once } from 'node:events'
import { beforeEach, expect, it } from 'vitest'
import type { Group } from '../group.ts'
import { MemoryGroups } from '../test-support/memory-groups.ts'

let cluster: MemoryGroups
let a: Group
let b: Group

beforeEach(async () => {
  cluster = new MemoryGroups()
  ;[a, b] = (await cluster.joinAll(2)) as [Group, Group]
})

const sendAll = (from: Group, messages: readonly unknown[]): Promise<boolean[]> =>
  cluster.run(Promise.all(messages.map(message => from.send('n2', message))))

async function listen(): Promise<unknown[]> {
  const heard: unknown[] = []
  b.addListener('message', message => heard.push(message))
  await cluster.clock.advanceAsync(0)
  return heard
}

it('delivers the messages from before the first listener to all listeners of that tick, in order', async () => {
  expect(await sendAll(a, [1, 2, 3])).toEqual([true, true, true])
  const first: unknown[] = []
  b.on('message', message => first.push(message))
  const second = await listen()
  await sendAll(a, [4])
  expect([first, second]).toEqual(Array(2).fill([1, 2, 3, 4]))
})

it('loses no message between two once listeners', async () => {
  await sendAll(a, [1, 2])
  const next = (): Promise<unknown> => cluster.run(once(b as never, 'message'))
  expect([await next(), await next()]).toEqual([
    [1, 'n1'],
    [2, 'n1'],
  ])
})

it.each([
  ['10,000 messages', Array(10_000).fill(0)],
  ['8 MB', ['x'.repeat(8_000_000)]],
])('refuses messages promptly beyond %s, and still responds to requests', async (_, filling) => {
  b.answer(() => 'response')
  expect((await sendAll(b, filling)).every(Boolean)).toBe(true)
  const since = cluster.clock.now()
  expect(await cluster.run(Promise.all([a.send('n2', 'refused'), a.ask('n2', 1)]))).toEqual([
    false,
    'response',
  ])
  expect(cluster.clock.now() - since).toBeLessThan(50)
  const heard = await listen()
  expect(await sendAll(a, ['accepted'])).toEqual([true])
  expect(heard.slice(filling.length)).toEqual(['accepted'])
})

it('repeats a refusal for a retransmitted batch', async () => {
  const peer = await cluster.joinRaw('n3')
  const transmit = async (parcel: number): Promise<unknown[]> => {
    const batch = { from: 'n3', run: 'r', parcel, letters: [{ message: parcel }] }
    await cluster.run(peer.gossip.send('n2', Buffer.from(JSON.stringify(batch))))
    await cluster.clock.advanceAsync(10)
    return peer.heard.splice(0)
  }
  await sendAll(b, Array(10_000).fill(0))
  expect(await transmit(1)).toEqual([{ from: 'n2', run: 'r', confirms: 1, refused: true }])
  const heard = await listen()
  expect(await transmit(1)).toMatchObject([{ refused: true }])
  expect(await transmit(2)).toEqual([{ from: 'n2', run: 'r', confirms: 2 }])
  expect(heard.slice(10_000)).toEqual([2])
})

it('warns of buffered messages that leave discards', async () => {
  await sendAll(a, [1, 2])
  await cluster.run(b.leave())
  expect(cluster.log.lines).toContainEqual(
    expect.objectContaining({ level: 'warn', fields: { messages: 2 } }),
  )
})
