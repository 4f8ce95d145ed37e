import { expect, it } from 'vitest'
import type { Group } from '../group.ts'
import { endless, MemoryGroups } from '../test-support/memory-groups.ts'

const counts = [2, 3, 4, 5, 8]

it.each(counts)('the last survivor of %i members becomes the leader within three seconds', async count => {
  for (const seed of [1, 2, 3]) {
    const cluster = new MemoryGroups(seed)
    const groups = await cluster.joinAll(count)
    for (const group of groups) group.lead('mail', endless)
    await cluster.clock.advanceAsync(2000)
    const last = groups.find(group => group.leader('mail') !== group.name) as Group
    const standings: string[] = []
    last.on('standing:changed', standing => standings.push(standing))
    cluster.network.partition([last.name])
    await cluster.clock.advanceAsync(3000)
    expect(last.leader('mail')).toBe(last.name)
    expect(last.members.map(({ name }) => name)).toEqual([last.name])
    expect(last.owner('customer-42')).toBe(last.name)
    expect([last.standing, ...standings]).toEqual(['isolated', 'isolated'])

    cluster.network.heal()
    await cluster.clock.advanceAsync(10_000)
    expect(last.standing).toBe('confirmed')
    expect(last.members).toHaveLength(count)
    expect(new Set(groups.map(group => group.leader('mail'))).size).toBe(1)
  }
})

it('a short network outage changes nothing', async () => {
  const cluster = new MemoryGroups()
  const groups = (await cluster.joinAll(2)) as [Group, Group]
  const changes: unknown[] = []
  groups[0].on('members:changed', members => changes.push(members))
  cluster.network.partition(['n1'])
  await cluster.clock.advanceAsync(60)
  cluster.network.heal()
  await cluster.clock.advanceAsync(5000)
  expect(changes).toEqual([])
})
