import { expect, it } from 'vitest'
import type { Task, Term } from '../tasks/task.ts'
import { endless, MemoryGroups } from '../test-support/memory-groups.ts'

/** A group of one that leads a task, and the terms of that task. */
async function leading(task: Task = endless) {
  const cluster = new MemoryGroups()
  const group = await cluster.join('n1', { peers: [], stallTimeoutMs: 2000 })
  const terms: Term[] = []
  const withdraw = group.lead('mail', term => {
    terms.push(term)
    return task(term)
  })
  await cluster.clock.advanceAsync(100)
  const errors = (): string[] =>
    cluster.log.lines.filter(({ level }) => level === 'error').map(({ message }) => message)
  return { cluster, terms, withdraw, errors }
}

const throwsOnAbort: Task = async term => {
  await endless(term)
  term.signal.throwIfAborted()
}

it.each([
  ['returns', endless],
  ['throws', throwsOnAbort],
])('a stall aborts a task that then %s, and the next term has a higher token', async (_, task) => {
  const { cluster, terms, errors } = await leading(task)
  cluster.clock.freeze(2500)
  expect(terms.map(({ signal }) => signal.aborted)).toEqual([true])
  await cluster.clock.advanceAsync(1500)
  expect(terms.map(({ signal }) => signal.aborted)).toEqual([true, false])
  expect(terms[1]?.token).toBeGreaterThan(terms[0]?.token ?? Number.POSITIVE_INFINITY)
  expect(errors()).toEqual([expect.stringContaining('stallTimeoutMs')])
})

it('a stall below the timeout changes nothing, and withdrawing still aborts the task', async () => {
  const { cluster, terms, withdraw, errors } = await leading()
  cluster.clock.freeze(1999)
  await cluster.clock.advanceAsync(1500)
  expect(terms.map(({ signal }) => signal.aborted)).toEqual([false])
  await cluster.run(withdraw())
  expect(terms.map(({ signal }) => signal.aborted)).toEqual([true])
  expect(errors()).toEqual([])
})

it('a stall does not restart a completed task', async () => {
  const { cluster, terms } = await leading(async () => {})
  cluster.clock.freeze(2500)
  await cluster.clock.advanceAsync(1500)
  expect(terms).toHaveLength(1)
})

it('still reports the failure of a task', async () => {
  const { errors } = await leading(() => Promise.reject(new Error('no mail server')))
  expect(errors()).toEqual([expect.stringContaining('task failed')])
})

it.each([0, 60, -1, Number.NaN, Number.POSITIVE_INFINITY, '60000'])(
  'rejects stallTimeoutMs: %o',
  async ms => {
    const joining = new MemoryGroups().join('n1', { stallTimeoutMs: ms as number })
    await expect(joining).rejects.toThrow(/^stallTimeoutMs must be between 100 and/)
    await expect(joining).rejects.toBeInstanceOf(TypeError)
  },
)
