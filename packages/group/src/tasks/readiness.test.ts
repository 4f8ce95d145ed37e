import { expect, it } from 'vitest'
import type { Group } from '../group.ts'
import { endless, MemoryGroups } from '../test-support/memory-groups.ts'

const keys = Array.from({ length: 100 }, (_, i) => `customer-${i}`)

/** The members that own any key. Fails unless all groups agree on each owner. */
function ownersIn(groups: readonly Group[]): string[] {
  const [first = [], ...others] = groups.map(group => keys.map(key => group.owner(key)))
  for (const owners of others) expect(owners).toEqual(first)
  return [...new Set(first)].sort()
}

it('lists an unready member, and assigns it keys only while it is ready', async () => {
  const cluster = new MemoryGroups()
  const a = await cluster.join('n1')
  const seen: unknown[] = []
  a.on('members:changed', members => seen.push(members[1]?.unready))
  const b = await cluster.join('n2', { ready: false })
  expect([b.ready, ownersIn([a, b]), a.owners('key', 2)]).toEqual([false, ['n1'], ['n1']])
  await b.setReady(true)
  await cluster.clock.advanceAsync(200)
  expect([b.ready, ownersIn([a, b])]).toEqual([true, ['n1', 'n2']])
  expect(seen).toEqual([true, undefined])
  await Promise.all([a.setReady(false), b.setReady(false)])
  await cluster.clock.advanceAsync(200)
  expect(ownersIn([a, b])).toEqual([''])
})

it('hands over all tasks without overlap when a member becomes unready', async () => {
  const cluster = new MemoryGroups()
  const [a, b] = [await cluster.join('n1'), await cluster.join('n2', { ready: false })]
  // More tasks than fit into the metadata.
  const tasks = keys.slice(0, 45)
  const running: string[] = []
  for (const group of [a, b])
    for (const task of tasks)
      group.lead(task, async term => {
        running.push(task)
        await endless(term)
        await new Promise<void>(resolve => cluster.clock.after(2000, resolve))
        running.splice(running.indexOf(task), 1)
      })
  const leaders = (): unknown[] => [...new Set(tasks.map(task => a.leader(task)))]
  await cluster.clock.advanceAsync(2000)
  expect(leaders()).toEqual(['n1'])
  await b.setReady(true)
  let hasStopped = false
  void a.setReady(false).then(() => (hasStopped = true))
  await cluster.clock.advanceAsync(1900)
  expect([hasStopped, running.length]).toEqual([false, 45])
  await cluster.clock.advanceAsync(1000)
  expect([hasStopped, running.length, leaders(), ownersIn([a, b])]).toEqual([true, 45, ['n2'], ['n2']])
})

it('restarts a task after it has stopped if the member becomes ready again meanwhile', async () => {
  const cluster = new MemoryGroups()
  const group = await cluster.join('n1')
  const events: string[] = []
  const withdraw = group.lead('mail', async term => {
    events.push('start')
    await endless(term)
    await new Promise<void>(resolve => cluster.clock.after(100, resolve))
    events.push('stop')
  })
  await cluster.clock.advanceAsync(10)
  void group.setReady(false)
  expect(() => group.lead('mail', endless)).toThrow(expect.objectContaining({ code: 'TASK_TAKEN' }))
  void group.setReady(true)
  await cluster.clock.advanceAsync(200)
  expect(events).toEqual(['start', 'stop', 'start'])
  void group.setReady(false)
  await cluster.run(withdraw())
  await cluster.run(group.setReady(true))
  expect(events).toEqual(['start', 'stop', 'start', 'stop'])
})

it.each([
  [{ ready: 'no' }, 'ready is true or false'],
  [{ placement: 'legacy' }, "placement is 'fast' or 'sha256'"],
  [{ propagation: { inject() {} } }, 'the functions inject and run'],
])('rejects the option %o', async (options, message) => {
  await expect(new MemoryGroups().join('n1', options as never)).rejects.toThrow(message)
})
