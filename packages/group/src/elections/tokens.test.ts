import type { Clock } from '@carillon/runtime'
import { expect, it } from 'vitest'
import type { Group } from '../group.ts'
import type { Task } from '../tasks/task.ts'
import { MemoryGroups } from '../test-support/memory-groups.ts'
import { TokenRefused } from './token-refused.ts'

let tokens: number[]

const noting: Task = ({ signal, token }) => {
  tokens.push(token)
  return new Promise(resolve => signal.addEventListener('abort', resolve))
}

/** A clock that runs ahead by `ms`. */
const ahead = (clock: Clock, ms: number): Clock => ({
  now: () => clock.now(),
  after: (wait, run) => clock.after(wait, run),
  date: () => new Date(clock.date().getTime() + ms),
})

it('tokens increase even if the clock of the first leader was an hour ahead', async () => {
  tokens = []
  const cluster = new MemoryGroups()
  const first = await cluster.join('n1', { clock: ahead(cluster.clock, 3_600_000) })
  first.lead('mail', noting)
  const second = await cluster.join('n2')
  await cluster.run(first.leave())
  second.lead('mail', noting)
  await cluster.clock.advanceAsync(2000)
  const third = await cluster.join('n3')
  third.lead('mail', noting)
  await cluster.run(second.leave())
  await cluster.clock.advanceAsync(2000)
  expect(tokens).toHaveLength(3)
  expect(tokens).toEqual(tokens.toSorted((a, b) => a - b))
  expect(new Set(tokens).size).toBe(3)
})

it('the term after TokenRefused has a higher token than the store has seen', async () => {
  const cluster = new MemoryGroups()
  const groups = (await cluster.joinAll(3)) as [Group, Group, Group]
  let seen = 5_000_000_000_000_000
  let refused = 0
  const written: string[] = []
  for (const group of groups)
    group.lead('mail', async ({ signal, token }) => {
      if (token < seen) {
        refused++
        throw new TokenRefused(seen)
      }
      seen = token
      written.push(group.name)
      await new Promise(resolve => signal.addEventListener('abort', resolve))
    })
  await cluster.clock.advanceAsync(4000)
  expect([refused, written.length]).toEqual([1, 1])
  expect(cluster.log.lines.filter(({ level }) => level === 'error')).toEqual([])

  await cluster.run((groups.find(({ name }) => name === written[0]) as Group).leave())
  await cluster.clock.advanceAsync(2000)
  expect([refused, written.length]).toEqual([1, 2])
})

it('TokenRefused accepts only integers', () => {
  expect(() => new TokenRefused(Number('not a number'))).toThrow('a whole number, not NaN')
})
