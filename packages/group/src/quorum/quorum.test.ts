import type { Clock } from '@carillon/runtime'
import { beforeEach, expect, it } from 'vitest'
import type { Group } from '../group.ts'
import { taskKey } from '../task-claims/task-claims.ts'
import { endless, MemoryGroups } from '../test-support/memory-groups.ts'
import { ranked, TermLog } from '../test-support/term-log.ts'

let cluster: MemoryGroups
let terms: TermLog

beforeEach(() => {
  cluster = new MemoryGroups()
  terms = new TermLog()
})

const logged = (level: string): string[] =>
  cluster.log.lines.filter(line => line.level === level).map(({ message }) => message)

it('an isolated member never leads, and does not depose the leader on its return', async () => {
  const [first, second, third] = ranked(await cluster.joinAll(3, { quorum: 2 }))
  for (const group of [first, second, third]) terms.lead(group)
  await cluster.clock.advanceAsync(2000)
  cluster.network.partition([second.name])
  await cluster.clock.advanceAsync(4000)
  expect(second.leader('db')).toBeUndefined()
  expect(logged('warn')).toContainEqual(expect.stringMatching(/quorum lost.*missing voters: n\d, n\d/))
  cluster.network.heal()
  await cluster.clock.advanceAsync(3000)
  expect([terms.lines, second.leader('db')]).toEqual([[`+${first.name}`], first.name])
})

it('named voters without tasks are witnesses, and an isolated leader stops before its successor starts', async () => {
  const groups = await cluster.joinAll(3, { quorum: ['n1'] })
  const [first, second] = ranked(groups).filter(({ name }) => name !== 'n1') as [Group, Group]
  for (const group of [first, second]) terms.lead(group)
  await cluster.clock.advanceAsync(2000)
  cluster.network.partition([first.name])
  await cluster.clock.advanceAsync(2000)
  expect(terms.lines).toEqual([`+${first.name}`, `-${first.name}`, `+${second.name}`])
  expect(groups[0]?.leader('db')).toBe(second.name)
})

it.each([
  [1000, ['+n1']],
  [2000, ['+n1', '-n1', '+n1']],
])('after all event loops were blocked for %i ms, the terms are %j', async (ms, expected) => {
  const [leader] = (await cluster.joinAll(3, { quorum: 2 })) as [Group]
  terms.lead(leader)
  await cluster.clock.advanceAsync(2000)
  cluster.clock.freeze(ms)
  await cluster.clock.advanceAsync(2000)
  expect(terms.lines).toEqual(expected)
})

it('a leader that leaves releases more tasks than fit into a datagram at once', async () => {
  const [leader, standby] = (await cluster.joinAll(3, { quorum: 2 })) as [Group, Group]
  const tasks = Array.from({ length: 100 }, (_, i) => `task-${i}`)
  for (const task of tasks) leader.lead(task, endless, { priority: 1 })
  for (const task of tasks) standby.lead(task, endless)
  await cluster.clock.advanceAsync(2000)
  expect(new Set(tasks.map(task => standby.leader(task)))).toEqual(new Set(['n1']))
  void leader.leave()
  await cluster.clock.advanceAsync(500)
  expect(new Set(tasks.map(task => standby.leader(task)))).toEqual(new Set(['n2']))
})

it('a leader relies on a vote only for as long as the voter keeps it', async () => {
  await cluster.join('n1', { quorum: ['n1'], quorumLeaseMs: 1000 })
  terms.lead(await cluster.join('n2', { quorum: ['n1'], quorumLeaseMs: 4000 }))
  await cluster.clock.advanceAsync(1100)
  cluster.network.partition(['n2'])
  await cluster.clock.advanceAsync(1000)
  expect(terms.lines).toEqual(['+n2', '-n2'])
})

it('a quorum that is too small for the group becomes a majority, with a warning', async () => {
  const [leader] = (await cluster.joinAll(3, { quorum: 1, profile: 'lan' })) as [Group]
  terms.lead(leader)
  await cluster.clock.advanceAsync(2500)
  expect(logged('warn')).toContainEqual(expect.stringContaining('quorum 1 is not a majority of 2 members'))
  cluster.network.partition(['n1'])
  await cluster.clock.advanceAsync(1500)
  expect(terms.lines).toEqual(['+n1', '-n1'])
})

it('respects and reports a leader without the quorum option, and sends it no votes', async () => {
  const { heard } = await cluster.joinRaw('old', new Map([[taskKey('db'), { leads: true, token: 1 }]]))
  for (const name of ['n2', 'n3']) terms.lead(await cluster.join(name, { quorum: 2 }))
  await cluster.clock.advanceAsync(4000)
  expect([terms.lines, heard]).toEqual([[], []])
  expect(logged('error')).toContainEqual(
    expect.stringContaining('old elects leaders without the quorum option'),
  )
})

it('members without the option keep a task running until enough members have it', async () => {
  const early = await cluster.join('n1', { quorum: 2 })
  const late = await cluster.join('n2')
  terms.lead(early, { priority: 1 })
  terms.lead(late)
  await cluster.clock.advanceAsync(2000)
  expect(terms.lines).toEqual(['+n2'])
})

it('voters raise the token of a leader whose clock is behind, even without gossip about earlier terms', async () => {
  const shifted = (ms: number): Clock => ({
    now: () => cluster.clock.now(),
    after: (wait, run) => cluster.clock.after(wait, run),
    date: () => new Date(cluster.clock.date().getTime() + ms),
  })
  await cluster.join('n1', { quorum: ['n1'] })
  const tokens: number[] = []
  for (const [i, ms] of [3_600_000, 0].entries()) {
    const group = await cluster.join(`n${i + 2}`, { quorum: ['n1'], clock: shifted(ms) })
    group.lead('db', async ({ token }) => tokens.push(token))
    await cluster.clock.advanceAsync(1500)
    await cluster.run(group.leave())
  }
  expect(tokens[1]).toBeGreaterThan(tokens[0] as number)
})

it('an unready member votes, but leads only once it is ready', async () => {
  const [first, second] = (await cluster.joinAll(2, { quorum: 2, ready: false })) as [Group, Group]
  for (const group of [first, second]) terms.lead(group, { sticky: true })
  await cluster.clock.advanceAsync(3000)
  expect(terms.lines).toEqual([])
  await second.setReady(true)
  await cluster.clock.advanceAsync(2000)
  expect(terms.lines).toEqual(['+n2'])
  await first.setReady(true)
  await cluster.run(second.setReady(false))
  await cluster.clock.advanceAsync(2000)
  expect(terms.lines).toEqual(['+n2', '-n2', '+n1'])
})

it('a stall beyond stallTimeoutMs ends the term although its lease is valid, and a new term follows', async () => {
  const [leader] = (await cluster.joinAll(3, { quorum: 2, quorumLeaseMs: 5000, stallTimeoutMs: 1000 })) as [
    Group,
  ]
  terms.lead(leader)
  await cluster.clock.advanceAsync(7000)
  cluster.clock.freeze(2000)
  await cluster.clock.advanceAsync(5000)
  expect(terms.lines).toEqual(['+n1', '-n1', '+n1'])
})

it('waitForQuorum resolves once the voters vote, and rejects after leave', async () => {
  const first = await cluster.join('n1', { quorum: 2 })
  const states: (boolean | undefined)[] = []
  void first.waitForQuorum().then(() => states.push(first.quorum?.ready))
  await cluster.clock.advanceAsync(5000)
  expect(states).toEqual([])
  await cluster.join('n2', { quorum: 2 })
  await cluster.clock.advanceAsync(5000)
  expect(states).toEqual([true])
  void first.leave()
  await cluster.clock.advanceAsync(5000)
  await expect(first.waitForQuorum()).rejects.toMatchObject({ name: 'AbortError' })
})
