import { expect, it } from 'vitest'
import type { Group } from './group.ts'
import { endless, MemoryGroups } from './test-support/memory-groups.ts'

it('leads nothing after leave, and reports GROUP_LEFT', async () => {
  const cluster = new MemoryGroups()
  const [a, b] = (await cluster.joinAll(2)) as [Group, Group]
  const waiting = b.ask('n1', 'anything')
  waiting.catch(() => {})
  const left = b.leave()
  expect(() => b.lead('mail', endless)).toThrow('n2 has left the group')
  await expect(waiting).rejects.toMatchObject({ code: 'GROUP_LEFT' })
  await cluster.run(left)
  expect(() => b.lead('mail', endless)).toThrow(expect.objectContaining({ code: 'GROUP_LEFT' }))
  expect([await b.send('n1', 1), await b.send('n2', 1), await b.broadcast(1)]).toEqual([false, false, false])
  await expect(b.ask('n1', 1)).rejects.toMatchObject({ code: 'GROUP_LEFT' })
  expect(a.members.map(({ name }) => name)).toEqual(['n1'])
  await cluster.run(a.leave())
  // A connection attempt may still be pending.
  await cluster.clock.advanceAsync(10_000)
  expect(cluster.clock.pending).toBe(0)
})

it('waits five seconds in leave for a task that ignores its signal', async () => {
  const cluster = new MemoryGroups()
  const [a, b] = (await cluster.joinAll(2)) as [Group, Group]
  let end = (_: unknown): void => {}
  a.lead('mail', () => new Promise(resolve => (end = resolve)))
  a.lead('report', endless)
  await cluster.clock.advanceAsync(2000)
  b.lead('mail', endless)
  const since = cluster.clock.now()
  await cluster.run(a.leave())
  expect(cluster.clock.now() - since).toBeGreaterThan(4900)
  expect(cluster.clock.now() - since).toBeLessThan(7000)
  expect(cluster.log.lines).toContainEqual(
    expect.objectContaining({ level: 'error', fields: expect.objectContaining({ tasks: ['mail'] }) }),
  )
  await cluster.clock.advanceAsync(2000)
  expect(b.leader('mail')).toBe('n2')
  end(0)
  await cluster.run(b.leave())
  // A connection attempt may still be pending.
  await cluster.clock.advanceAsync(10_000)
  expect(cluster.clock.pending).toBe(0)
})

it('acknowledges messages received before leave, and none after', async () => {
  const cluster = new MemoryGroups()
  const [a, b] = (await cluster.joinAll(2)) as [Group, Group]
  const heard: unknown[] = []
  b.on('message', message => heard.push(message))
  const sent: Promise<boolean>[] = []
  const left = b.leave()
  for (let i = 0; i < 100; i++) {
    sent.push(a.send('n2', i))
    await cluster.clock.advanceAsync(1)
  }
  await cluster.run(left)
  const confirmed = (await cluster.run(Promise.all(sent))).flatMap((arrived, i) => (arrived ? [i] : []))
  expect(heard).toEqual(expect.arrayContaining(confirmed))
})
