import { beforeEach, expect, it } from 'vitest'
import type { Group } from '../group.ts'
import type { GroupMember } from '../members/member-watch.ts'
import { MemoryGroups } from '../test-support/memory-groups.ts'

let cluster: MemoryGroups
let a: Group
let b: Group

beforeEach(async () => {
  cluster = new MemoryGroups()
  ;[a, b] = (await cluster.joinAll(2)) as [Group, Group]
})

it('responds to requests from peers and from itself', async () => {
  b.answer(async ({ left, right }: { left: number; right: number }, from) => ({ from, sum: left + right }))
  const question = { left: 2, right: 3 }
  expect(await cluster.run(a.ask<{ sum: number }>('n2', question))).toEqual({ from: 'n1', sum: 5 })
  expect(await cluster.run(b.ask('n2', question))).toEqual({ from: 'n2', sum: 5 })
})

it('rejects a failed request with the cause', async () => {
  await expect(cluster.run(a.ask('n2', 1))).rejects.toMatchObject({
    code: 'ANSWER_FAILED',
    message: 'n2 failed to handle the request: no request handler: call group.answer() on that member',
  })
  b.answer(() => {
    throw new Error('no disk')
  })
  await expect(cluster.run(a.ask('n2', 1))).rejects.toThrow('n2 failed to handle the request: no disk')
  b.answer(() => 1n)
  await expect(cluster.run(a.ask('n2', 1))).rejects.toMatchObject({ code: 'ANSWER_FAILED' })
  await expect(a.ask('nobody', 1)).rejects.toThrow('nobody is not a live member')
})

it('rejects a request on timeout, on abort, and when the peer fails', async () => {
  b.answer(() => new Promise(() => {}))
  const since = cluster.clock.now()
  await expect(cluster.run(a.ask('n2', 1, { timeoutMs: 700 }))).rejects.toMatchObject({ code: 'NO_ANSWER' })
  expect(cluster.clock.now() - since).toBeLessThan(800)

  const abort = new AbortController()
  const aborted = a.ask('n2', 1, { signal: abort.signal })
  abort.abort(new Error('not needed any more'))
  await expect(aborted).rejects.toThrow('not needed any more')
  await expect(a.ask('n2', 1, { signal: abort.signal })).rejects.toThrow('not needed any more')

  const asked = a.ask('n2', 1, { timeoutMs: 60_000 })
  asked.catch(() => {})
  await cluster.clock.advanceAsync(100)
  cluster.network.remove('n2')
  await expect(cluster.run(asked)).rejects.toThrow('n2 has left or failed')
})

it('sets no timer for an infinite timeout', async () => {
  const { after } = cluster.clock
  // Like Node's timers, which fire immediately if the delay overflows.
  cluster.clock.after = (ms, run) => after.call(cluster.clock, ms >= 2 ** 31 ? 1 : ms, run)
  b.answer(() => new Promise(resolve => cluster.clock.after(6000, () => resolve('late'))))
  expect(await cluster.run(a.ask('n2', 1, { timeoutMs: Number.POSITIVE_INFINITY }))).toBe('late')
})

it('accepts a member object as the recipient', async () => {
  const member = a.members.find(({ name }) => name === 'n2') as GroupMember
  b.answer(() => 'answer')
  expect(await cluster.run(a.ask(member, 1))).toBe('answer')
  expect(await cluster.run(a.send(member, 1))).toBe(true)
})
