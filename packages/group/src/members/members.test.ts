import { expect, it } from 'vitest'
import type { Group } from '../group.ts'
import { endless, MemoryGroups } from '../test-support/memory-groups.ts'

it('replicates member data before emitting member:join', async () => {
  const cluster = new MemoryGroups()
  const a = await cluster.join('n1', { data: { http: 8080, zone: 'a' } })
  const events: unknown[] = []
  a.on('member:join', member => events.push(['join', member]))
  a.on('member:leave', member => events.push(['leave', member]))
  const b = await cluster.join('n2', { data: { http: 8081, zone: 'b' } })
  const members = [
    { name: 'n1', address: '10.0.0.1:7947', data: { http: 8080, zone: 'a' } },
    { name: 'n2', address: '10.0.0.2:7947', data: { http: 8081, zone: 'b' } },
  ]
  expect(b.members).toEqual(members)
  await cluster.clock.advanceAsync(100)
  expect(a.members).toEqual(members)
  await cluster.run(b.leave())
  expect(events).toEqual([
    ['join', members[1]],
    ['leave', members[1]],
  ])
})

it.each([0, 2000, 20_000])(
  'detects within a second a member that rejoins after %i ms with new data and a new address',
  async awayMs => {
    const cluster = new MemoryGroups()
    const groups = await cluster.joinAll(4, { data: { http: 1 } })
    await cluster.clock.advanceAsync(3000)
    cluster.network.remove('n4')
    await cluster.clock.advanceAsync(awayMs)
    await cluster.join('n4', { data: { http: 2 } })
    await cluster.clock.advanceAsync(1000)
    for (const group of groups.slice(0, 3))
      expect(group.members[3]).toEqual({ name: 'n4', address: '10.0.0.5:7947', data: { http: 2 } })
  },
)

it.each([
  ['whom the others find by its address', ['10.0.0.1', '10.0.0.2', '10.0.0.3']],
  ['that has found the others', ['10.0.0.1', '10.0.0.2']],
])('another program that reuses the address of a dead member %s stays in its own group', async (_, peers) => {
  const cluster = new MemoryGroups()
  const shop = await cluster.joinAll(3, { peers })
  await cluster.clock.advanceAsync(3000)
  cluster.network.remove('n3')
  // Simulates a crash: peers get no leave message.
  await cluster.run(shop[2]?.leave() ?? Promise.resolve())
  const mail = await cluster.join('mail-1', { peers: ['10.0.0.4'] })
  const network = cluster.network.host('a new host', '10.0.0.3')
  const bind = { address: '10.0.0.3', port: 7947 }
  await cluster.join('mail-2', { peers: ['10.0.0.4'], network, bind })
  await cluster.clock.advanceAsync(60_000)
  expect(shop[0]?.members.map(({ name }) => name)).toEqual(['n1', 'n2'])
  expect(mail.members.map(({ name }) => name)).toEqual(['mail-1', 'mail-2'])
})

it.each([1, 230, 250, 100_000])('replicates member data of %i characters', async length => {
  const cluster = new MemoryGroups()
  const data = { text: '"'.repeat(length) }
  const [, b] = await cluster.joinAll(2, { data })
  await cluster.clock.advanceAsync(500)
  expect(b?.members.map(member => member.data)).toEqual([data, data])
})

it('replicates member data despite packet loss', async () => {
  const cluster = new MemoryGroups()
  cluster.network.setDefaultPath({ delayMs: 0.3, loss: 0.3 })
  const groups = await cluster.joinAll(5, { data: { http: 8080 }, profile: 'lan' })
  await cluster.clock.advanceAsync(20_000)
  for (const group of groups) {
    expect(group.members).toHaveLength(5)
    for (const { data } of group.members) expect(data).toEqual({ http: 8080 })
  }
})

it('emits leader:changed, also on a member that only called leader()', async () => {
  const cluster = new MemoryGroups()
  const groups = (await cluster.joinAll(3)) as [Group, Group, Group]
  const [a, b, c] = groups
  const told: unknown[] = []
  expect(c.leader('mail')).toBeUndefined()
  c.on('leader:changed', (task, leader) => told.push([task, leader]))
  a.lead('mail', endless)
  await cluster.clock.advanceAsync(2000)
  b.lead('mail', endless)
  await cluster.clock.advanceAsync(500)
  await cluster.run(a.leave())
  await cluster.clock.advanceAsync(2000)
  await cluster.run(b.leave())
  expect(told.filter(one => JSON.stringify(one) !== '["mail",null]')).toEqual([
    ['mail', 'n1'],
    ['mail', 'n2'],
  ])
  expect(told.at(-1)).toEqual(['mail', undefined])
})

it('elects one leader each for 3,000 tasks, and fails them over when a member fails', async () => {
  const cluster = new MemoryGroups()
  const groups = await cluster.joinAll(3)
  const names = Array.from({ length: 3000 }, (_, i) => `part-${i}`)
  const running = new Map<string, Set<string>>(names.map(name => [name, new Set()]))
  for (const group of groups)
    for (const name of names)
      group.lead(name, async ({ signal }) => {
        running.get(name)?.add(group.name)
        await new Promise(resolve => signal.addEventListener('abort', resolve))
        running.get(name)?.delete(group.name)
      })
  await cluster.clock.advanceAsync(3000)
  expect([...running.values()].filter(({ size }) => size !== 1)).toEqual([])
  const ofFirst = names.filter(name => running.get(name)?.has('n1'))
  expect(ofFirst.length).toBeGreaterThan(900)
  expect(groups[1]?.leader(ofFirst.at(-1) as string)).toBe('n1')

  cluster.network.partition(['n1'])
  await cluster.clock.advanceAsync(3000)
  for (const name of ofFirst) expect(running.get(name)?.size).toBe(2)
  cluster.network.heal()
  await cluster.clock.advanceAsync(5000)
  expect([...running.values()].filter(({ size }) => size !== 1)).toEqual([])
})
