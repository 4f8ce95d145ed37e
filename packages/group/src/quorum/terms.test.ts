import { once } from 'node:events'
import type { Clock } from '@carillon/runtime'
import { beforeEach, describe, expect, it } from 'vitest'
import type { Group } from '../group.ts'
import type { JoinOptions } from '../join-options.ts'
import type { LeaderTerm } from '../tasks/task.ts'
import { MemoryGroups } from '../test-support/memory-groups.ts'
import { TermLog } from '../test-support/term-log.ts'

const quorum = ['n1', 'n2', 'n3']
let cluster: MemoryGroups
let terms: TermLog
let term: LeaderTerm

beforeEach(() => {
  cluster = new MemoryGroups()
  terms = new TermLog()
})

const pass = (ms: number) => cluster.clock.run(ms)
const log = () => cluster.log.lines.map(({ message }) => message).join('\n')

/** n1 is the sticky leader, and takes `stopMs` to stop. n3 has the highest priority. */
async function start(options: JoinOptions = {}, stopMs = 0, own: JoinOptions = {}) {
  const groups: Group[] = []
  for (const name of quorum)
    groups.push(await cluster.join(name, { quorum, ...options, ...(name === 'n1' && own) }))
  const [n1, n2, n3] = groups as [Group, Group, Group]
  const task = async (given: LeaderTerm) => {
    term = given
    await once(given.signal, 'abort')
    await new Promise<void>(resolve => cluster.clock.after(stopMs, resolve))
  }
  n1.lead('db', task, { sticky: true })
  await pass(1000 + (options.quorumLeaseMs ?? 1500))
  terms.lead(n2, { sticky: true, priority: 1 })
  terms.lead(n3, { sticky: true, priority: 2 })
  await pass(1100)
  expect(term.isValid()).toBe(true)
  return [n1, n2, n3] as const
}

async function outage(ms: number) {
  const heal = cluster.network.impair({ cut: true }, () => true)
  await pass(ms)
  heal()
  await pass(4000)
}

describe('a term', () => {
  it('is invalid as soon as the clock has passed its lease, before any timer runs', async () => {
    let blockedMs = 0
    const clock: Clock = {
      now: () => cluster.clock.now() + blockedMs,
      date: () => cluster.clock.date(),
      after: (ms, run) => cluster.clock.after(ms, run),
    }
    const [n1] = await start({}, 0, { clock })
    blockedMs = 1400
    expect([term.isValid(), term.lease?.remainingMs(), n1.leader('db')]).toEqual([false, 0, undefined])
    expect(term.signal.reason).toMatchObject({ name: 'AbortError', cause: 'leaseLost' })
    expect(log()).toContain('the lease of db was not renewed in time')
  })

  it('ends a margin before the next term', async () => {
    await start({ quorumLeaseMs: 4000, quorumMarginMs: 3000 })
    cluster.network.partition(['n1'])
    await pass(1000)
    expect(term.signal.aborted).toBe(true)
    await pass(2800)
    expect(terms.lines).toEqual([])
    await pass(500)
    expect(terms.lines).toEqual(['+n3'])
  })

  it('is aborted when its task throws', async () => {
    const [n1] = await start()
    n1.lead('other', async given => {
      term = given
      throw new Error('disk full')
    })
    await pass(1500)
    expect(term.signal.reason.cause).toBe('failed')
  })
})

describe('a task that is slow to stop', () => {
  it('blocks no election after its lease is lost, and is logged', async () => {
    const [n1, , n3] = await start({}, 1e9)
    cluster.network.partition(['n1'])
    await pass(3000)
    cluster.network.heal()
    await pass(4000)
    await cluster.run(n3.leave())
    await pass(300)
    expect([terms.lines, n1.leader('db')]).toEqual([['+n3', '-n3', '+n2'], 'n2'])
    expect(log()).toContain('the task db has not returned')
  })

  it('keeps the lease in leave() until it returns', async () => {
    const [n1] = await start({ stopTimeoutMs: 60_000 }, 12_000)
    void n1.leave()
    await pass(11_900)
    expect([terms.lines, term.signal.reason.cause]).toEqual([[], 'withdrawn'])
    await pass(600)
    expect(terms.lines).toEqual(['+n3'])
  })

  it.each([
    ['handOver', (group: Group) => group.handOver('db')],
    ['setReady', (group: Group) => group.setReady(false)],
    ['leave', (group: Group) => group.leave()],
  ])('delays %s only for stopTimeoutMs', async (_, stop) => {
    const [n1] = await start({ stopTimeoutMs: 2000 }, 1e9)
    void stop(n1)
    await pass(1900)
    expect(terms.lines).toEqual([])
    await pass(2000)
    expect(terms.lines).toEqual(['+n3'])
  })
})

describe('a sticky leader', () => {
  const outages = [500, 1500].flatMap(ms => [0.7, 0.8, 0.9, 1, 1.2, 2, 8].map(leases => [ms, leases * ms]))
  it.each(outages)(
    'with a lease of %i ms stays after a switch outage of %i ms',
    async (quorumLeaseMs, ms) => {
      await start({ quorumLeaseMs }, 300)
      await outage(ms)
      expect([terms.lines, term.isValid()]).toEqual([[], true])
    },
  )

  it('has no advantage after a later term', async () => {
    await start()
    cluster.network.partition(['n1'])
    await pass(3000)
    cluster.network.heal()
    await outage(3000)
    expect(terms.lines).toEqual(['+n3', '-n3', '+n3'])
  })

  it('stays while its followers restart one after the other', async () => {
    const [, ...followers] = await start()
    const first = term
    for (const follower of followers) {
      await cluster.run(follower.leave())
      await pass(300)
      const restarted = await cluster.join(follower.name, { quorum })
      expect(restarted.quorum?.ready).toBe(false)
      await pass(50)
    }
    await pass(3000)
    expect(first.isValid()).toBe(true)
  })

  it('is succeeded according to the current priorities, which outlast a change of readiness', async () => {
    const [n1, n2] = await start()
    n2.setPriority('db', 3)
    await n2.setReady(false)
    await n2.setReady(true)
    await pass(6000)
    expect(terms.lines).toEqual([])
    await cluster.run(n1.handOver('db'))
    await pass(500)
    n1.setPriority('db', 4)
    await pass(500)
    await cluster.run(n2.leave())
    await pass(500)
    expect([terms.lines, term.isValid()]).toEqual([['+n2', '-n2'], true])
    expect(() => n1.setPriority('other', 1)).toThrow('not a candidate')
    expect(() => n1.setPriority('db', -1)).toThrow('priority must be an integer')
  })
})

describe('voter sets', () => {
  it.each([[quorum], [['n2', 'n3']], [2]])(
    "%j elects no second leader beside ['n1'], until n1 leaves",
    async other => {
      const n1 = await cluster.join('n1', { quorum: ['n1'] })
      terms.lead(n1, { sticky: true })
      await pass(2000)
      const added = [await cluster.join('n2', { quorum: other }), await cluster.join('n3', { quorum: other })]
      for (const group of added) terms.lead(group)
      await pass(6000)
      expect(terms.lines).toEqual(['+n1'])
      expect(added[0]?.quorum).toMatchObject({ ready: false, conflicts: ['n1'] })
      expect(log()).toContain('n1 has other voters')
      await cluster.run(n1.leave())
      await pass(2000)
      expect(terms.lines).toEqual(['+n1', '-n1', expect.stringMatching(/\+n[23]/)])
    },
  )

  it('stay in conflict with a voter that becomes unreachable', async () => {
    await start()
    const stray = await cluster.join('n4', { quorum: ['n4'] })
    const other = await cluster.join('n5', { quorum: [...quorum, 'n4'] })
    await pass(1000)
    cluster.network.partition([stray.name])
    await pass(3000)
    expect([other.quorum?.conflicts, term.isValid()]).toEqual([['n4'], true])
  })

  it('may differ by one voter', async () => {
    const [n1, n2] = await start({}, 0, { quorum: [...quorum, 'n4'] })
    expect(n1.quorum).toEqual({ ready: true, needed: 3, missingVoters: ['n4'], conflicts: [] })
    expect(n2.quorum).toEqual({ ready: true, needed: 2, missingVoters: [], conflicts: [] })
  })

  it('that match no member name are logged', async () => {
    await cluster.join('n1.example.com', { quorum })
    await pass(6000)
    expect(log()).toContain(
      'no quorum: this member, n1.example.com, leads no task until it reaches 2 voters; missing voters: n1, n2, n3',
    )
  })

  it.each([[quorum], [2]])('%j does not silently elect a second leader among replacements', async voters => {
    await start({ quorum: voters })
    cluster.network.impair({ cut: true }, ({ from, to }) => from < 'n3' !== to < 'n3')
    await pass(60_000)
    for (const name of ['n4', 'n5']) terms.lead(await cluster.join(name, { quorum: voters }))
    await pass(8000)
    if (voters === 2) expect(log()).toContain('new members replace n1, n2')
    else expect([terms.lines, term.isValid()]).toEqual([[], true])
  })
})
