import { describe, expect, it } from 'vitest'
import { Placement } from '../members/placement.ts'
import { MemoryGroups } from '../test-support/memory-groups.ts'
import { ranked, TermLog } from '../test-support/term-log.ts'
import { checkElectionOptions, checkHandOverOptions, checkLeadOptions } from './election-options.ts'

it.each([
  [checkElectionOptions, { quorum: 0 }, 'quorum must be'],
  [checkElectionOptions, { quorum: '2' }, 'quorum must be'],
  [checkElectionOptions, { quorum: [] }, 'quorum must be'],
  [checkElectionOptions, { quorum: ['a', 'a', 'b'] }, 'distinct member names'],
  [checkElectionOptions, { quorum: 2, leases: {} }, 'choose one'],
  [checkElectionOptions, { quorum: 2, quorumLeaseMs: 5 }, 'from 100'],
  [checkElectionOptions, { quorumLeaseMs: 500 }, 'requires the option quorum'],
  [checkLeadOptions, { weight: 1 }, 'lead: unknown option "weight"; the options are sticky, priority'],
  [checkLeadOptions, { stiky: true }, 'did you mean "sticky"?'],
  [checkLeadOptions, true, 'lead takes the options { sticky, priority, healthCheck, healthCheckIntervalMs }'],
  [checkLeadOptions, { sticky: 1 }, 'true or false'],
  [checkLeadOptions, { priority: -1 }, 'priority must be'],
  [checkHandOverOptions, 'b', 'handOver takes the options { to }'],
  [checkHandOverOptions, { to: 1 }, 'a member name'],
])('rejects invalid options (%#)', (check, options, message) => {
  expect(() => check(options as never)).toThrow(message)
})

describe.each([undefined, 2])('with quorum %s', quorum => {
  it('a sticky task fails over once when the first-ranked member restarts', async () => {
    const cluster = new MemoryGroups()
    const terms = new TermLog()
    const [first, second, third] = ranked(await cluster.joinAll(3, { quorum }))
    for (const group of [first, second, third]) terms.lead(group, { sticky: true })
    await cluster.clock.advanceAsync(2000)
    await cluster.run(first.leave())
    cluster.network.remove(first.name)
    terms.lead(await cluster.join(first.name, { quorum }), { sticky: true })
    await cluster.clock.advanceAsync(7000)
    expect(terms.lines).toEqual([`+${first.name}`, `-${first.name}`, `+${second.name}`])
  })

  it('the highest priority is elected, and a higher one takes over after the preemption delay', async () => {
    const cluster = new MemoryGroups()
    const terms = new TermLog()
    const [first, second, third] = ranked(await cluster.joinAll(3, { quorum }))
    terms.lead(first)
    terms.lead(second, { priority: 1 })
    await cluster.clock.advanceAsync(2000)
    terms.lead(third, { priority: 2 })
    await cluster.clock.advanceAsync(4500)
    expect(terms.lines).toEqual([`+${second.name}`])
    await cluster.clock.advanceAsync(1000)
    expect(terms.lines).toEqual([`+${second.name}`, `-${second.name}`, `+${third.name}`])
  })

  it('handOver passes a task on at once, and the task does not come back', async () => {
    const cluster = new MemoryGroups()
    const terms = new TermLog()
    const [first, second, third] = ranked(await cluster.joinAll(3, { quorum }))
    for (const group of [first, second, third]) terms.lead(group)
    await cluster.clock.advanceAsync(2000)
    const seen: unknown[] = []
    second.on('leader:changed', (_, leader) => seen.push(leader))
    await expect(second.handOver('db')).rejects.toMatchObject({ code: 'NOT_LEADER' })
    for (const to of ['nobody', first.name])
      await expect(first.handOver('db', { to })).rejects.toMatchObject({ code: 'NO_SUCCESSOR' })
    await first.handOver('db', { to: third.name })
    expect(terms.lines).toEqual([`+${first.name}`, `-${first.name}`])
    await cluster.clock.advanceAsync(300)
    expect(terms.lines.slice(2)).toEqual([`+${third.name}`])
    await cluster.clock.advanceAsync(6000)
    expect(seen.at(-1)).toBe(third.name)
    await third.handOver('db')
    await cluster.clock.advanceAsync(300)
    expect(terms.lines.slice(3)).toEqual([`-${third.name}`, `+${first.name}`])
  })
})

const _ranksLast = (name: string): boolean =>
  new Placement(['n1', 'n2', name].map(member => ({ name: member, protocolVersion: 0 }))).order('db')[2] ===
  name
