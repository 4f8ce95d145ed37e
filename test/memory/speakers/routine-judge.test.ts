import { describe, expect, it } from 'vitest'
import { isWorse } from '../../support/simulator/routine/comparison.ts'
import { changesOf } from '../../support/simulator/routine/deadlines.ts'
import type { Change, Observation } from '../../support/simulator/routine/history.ts'
import type { Finding, Rule } from '../../support/simulator/routine/judge/finding.ts'
import { judge } from '../../support/simulator/routine/judge/judge.ts'
import type { Entry, Scenario, Step } from '../../support/simulator/routine/scenario.ts'
import { apply, initialWorld } from '../../support/simulator/routine/world.ts'

const vip = '10.9.1.1'
const entry: Entry = { key: 'web', addresses: [vip], check: 'http' }
const otherEntry: Entry = { key: 'db', addresses: ['10.9.1.2'], check: 'sql' }
const resolvedAt = 20_000

const acquire = (at: number, node: string, key = 'web'): Observation[] => [
  { at, node, kind: 'acquired', key },
  { at, node, kind: 'announces' },
  { at, node, kind: 'accepts' },
]
const release = (at: number, node: string): Observation[] => [{ at, node, kind: 'released', key: 'web' }]
const move = (at: number, from: string, to: string): Observation[] => [
  ...release(at, from),
  ...acquire(at, to),
]
const fail = (node: string): Step => ({ kind: 'fail', node, check: 'http' })

/** Judges a history in which a holds the VIP at first, and all steps begin at 1,000 ms. Returns the broken rules. */
function verdict(
  steps: readonly Step[],
  events: readonly Observation[][],
  options: Partial<Scenario> = {},
): string[] {
  const scenario: Scenario = { seed: 1, nodes: ['a', 'b', 'c'], entries: [entry], steps, ...options }
  const changes: Change[] = []
  let world = initialWorld(scenario)
  for (const step of steps) {
    changes.push(...changesOf(step, 1000, world, scenario))
    world = apply(world, step)
  }
  changes.sort((a, b) => a.from - b.from)

  const observed = [...acquire(-1000, 'a'), ...events.flat()]
  const cached = observed.findLast(({ kind }) => kind === 'accepts') as Observation
  observed.push({ at: resolvedAt, node: cached.node, kind: 'replies' })

  const findings = judge({
    scenario,
    changes,
    observations: new Map([[vip, observed]]),
    resolvedAt,
    endedAt: resolvedAt + 300,
  })
  return findings.map(({ rule, allowance }) => (allowance ? `${rule} (${allowance})` : rule))
}

describe('a move', () => {
  const twoMoves = [move(1100, 'a', 'b'), move(1200, 'b', 'c')]

  it("is harmless after the owner's check has failed", () => {
    expect(verdict([fail('a')], [move(2500, 'a', 'b')])).toEqual([])
  })

  it("is needless after a standby's check has failed", () => {
    expect(verdict([fail('c')], [move(2500, 'a', 'b')])).toEqual(['needlessMove'])
  })

  it('is needless if the check fails everywhere', () => {
    expect(verdict([fail('a')], [move(2500, 'a', 'b')], { failing: ['http@b', 'http@c'] })).toEqual([
      'needlessMove',
    ])
  })

  it('to an unhealthy node that joins is needless, unless the owner has never been healthy either', () => {
    const join: Step = { kind: 'start', node: 'b' }
    const moves = [move(2500, 'a', 'b')]
    expect(verdict([fail('a'), join], moves, { nodes: ['a'], failing: ['http@b'] })).toEqual(['needlessMove'])
    expect(verdict([join], moves, { nodes: ['a'], failing: ['http@a', 'http@b'] })).toEqual([])
  })

  it('may follow a join, except with sticky', () => {
    const join: Step = { kind: 'start', node: 'd' }
    expect(verdict([join], [move(1200, 'a', 'd')])).toEqual([])
    expect(verdict([join], [move(1200, 'a', 'd')], { sticky: true })).toEqual(['needlessMove'])
  })

  it('needs a cause of its own', () => {
    expect(verdict([fail('a')], twoMoves)).toEqual(['needlessMove'])
    expect(verdict([fail('a'), fail('b')], twoMoves)).toEqual([])
  })

  it('may follow a change of another entry only with spread, and only once', () => {
    const add: Step = { kind: 'add', entry: otherEntry }
    expect(verdict([add], [move(1100, 'a', 'b')])).toEqual(['bystander'])
    expect(verdict([add], twoMoves, { spread: true })).toEqual(['bystander (rebalancing)', 'movesTwice'])
  })

  it('may repeat with spread while the health of a new entry differs', () => {
    const rules = verdict([{ kind: 'add', entry: otherEntry }], twoMoves, {
      spread: true,
      failing: ['sql@a'],
    })
    expect(rules).toEqual(['bystander (rebalancing)', 'movesTwice (spreadWithUnknownHealth)'])
  })

  it("may repeat while the entry's check is replaced by a check with other results", () => {
    const edit: Step = { kind: 'edit', entry: { ...entry, check: 'tcp' } }
    expect(verdict([edit], twoMoves, { failing: ['tcp@a'] })).toEqual(['needlessMove (replacedCheck)'])
    expect(verdict([edit], twoMoves)).toEqual(['needlessMove', 'needlessMove'])
  })

  it('includes the return to a settled owner, but not the end of an overlap of two moves', () => {
    const add: Step = { kind: 'add', entry: otherEntry }
    expect(verdict([add], [acquire(1100, 'b'), release(1110, 'b')], { spread: true })).toContain('movesTwice')

    const overlapping = [move(1100, 'a', 'b'), acquire(1101, 'c'), release(1110, 'c')]
    expect(verdict([add], overlapping, { spread: true })).toContain('movesTwice')
    expect(verdict([add, fail('a')], overlapping, { spread: true })).not.toContain('movesTwice')
  })

  it('includes a release for a millisecond', () => {
    expect(verdict([], [release(500, 'a'), acquire(501, 'a')])).toEqual(['bystander'])
  })

  it('does not include the events of a renamed key', () => {
    const rename: Step = { kind: 'rename', entry: { ...entry, key: 'www' } }
    expect(verdict([rename], [release(1000, 'a'), acquire(1000, 'a', 'www')])).toEqual([])
    expect(verdict([rename], [release(1000, 'a'), acquire(1000, 'b', 'www')])).toEqual(['needlessMove'])
  })
})

describe('an owner', () => {
  it('must be eligible under the key that it acquires', () => {
    const replace: Step = { kind: 'replace', entry: { ...entry, key: 'new', nodes: ['b'] } }
    const events = [
      release(1000, 'a'),
      acquire(1000, 'a', 'new'),
      release(1010, 'a'),
      acquire(1010, 'b', 'new'),
    ]
    expect(verdict([replace], events)).toEqual(['ineligible'])
  })

  it('must yield to a healthy node during the hold-down of that node', () => {
    const steps: Step[] = [{ kind: 'start', node: 'b' }, fail('a')]
    const options = { nodes: ['a'], holdDownMs: 8000 }
    expect(verdict(steps, [move(3000, 'a', 'b')], options)).toEqual([])
    expect(verdict(steps, [move(9100, 'a', 'b')], options)).toContain('wrongOwner')
  })

  it('must yield to a preferred node', () => {
    expect(verdict([], [], { entries: [{ ...entry, preferredNodes: ['b'] }] })).toEqual(['wrongOwner'])
  })
})

describe('a handover', () => {
  const drain: Step = { kind: 'drain', node: 'a' }

  it('may leave no owner or two for 100 ms', () => {
    expect(verdict([drain], [release(1000, 'a'), acquire(1100, 'b')])).toEqual([])
    expect(verdict([drain], [release(1000, 'a'), acquire(1101, 'b')])).toEqual(['gap'])
    expect(verdict([drain], [acquire(1000, 'b'), release(1101, 'a')])).toEqual(['overlap'])
  })

  it('may take longer only while the lists differ', () => {
    const edit: Step = { kind: 'edit', entry: { ...entry, nodes: ['b'] }, lagMs: { b: 600 } }
    expect(verdict([edit], [release(1000, 'a'), acquire(1610, 'b')])).toEqual(['gap (listsDiffer)'])
    expect(verdict([edit], [release(1000, 'a'), acquire(1750, 'b')])).toEqual(['gap'])
  })

  it('is judged also if no node is eligible both before and after it', () => {
    const edit: Step = { kind: 'edit', entry: { ...entry, nodes: ['b'] } }
    const entries = [{ ...entry, nodes: ['a'] }]
    expect(verdict([edit], [release(1000, 'a'), acquire(1300, 'b')], { entries })).toEqual(['gap'])
  })

  it('may overlap while a speaker stops, but leaves no gap', () => {
    const stop: Step = { kind: 'stop', node: 'a' }
    expect(verdict([stop], [acquire(1000, 'b'), release(1400, 'a')])).toEqual(['overlap (closing)'])
    expect(verdict([stop], [release(1000, 'a'), acquire(1400, 'b')])).toEqual(['gap'])
  })
})

describe('the client', () => {
  it('must reach a host that accepts the VIP', () => {
    expect(verdict([], [[{ at: 500, node: 'a', kind: 'drops' }]])).toEqual(['blackHole'])
  })

  it('must receive frames only from a holder', () => {
    expect(verdict([], [[{ at: 500, node: 'b', kind: 'announces' }]])).toEqual(['strayFrame'])
  })

  it('must learn the new owner', () => {
    const silentMove: Observation[] = [
      ...release(2500, 'a'),
      { at: 2500, node: 'b', kind: 'acquired', key: 'web' },
    ]
    expect(verdict([fail('a')], [silentMove])).toEqual(['staleCache', 'strayFrame', 'unanswered'])
  })
})

describe('the router', () => {
  const selected = ['a', 'b', 'c'].map((node): Observation => ({ at: -1000, node, kind: 'selected' }))
  const deselect = (at: number, node: string): Observation[] => [{ at, node, kind: 'deselected' }]
  const bgp = { bgp: true }

  it('must have no next hop that drops the traffic', () => {
    expect(verdict([], [selected], bgp)).toEqual([])
    expect(verdict([], [selected, [{ at: 500, node: 'b', kind: 'dropsRouted' }]], bgp)).toEqual([
      'routedBlackHole',
    ])
  })

  it('must deselect a node whose check has failed, unless the check fails everywhere', () => {
    expect(verdict([fail('c')], [selected, deselect(3400, 'c')], bgp)).toEqual([])
    expect(verdict([fail('c')], [selected], bgp)).toEqual(['wrongNextHop'])
    expect(verdict([], [selected], { ...bgp, failing: ['http@a', 'http@b', 'http@c'] })).toEqual([])
  })

  it('must deselect a draining node before its route is withdrawn', () => {
    const drain: Step = { kind: 'drain', node: 'c' }
    expect(verdict([drain], [selected, deselect(1400, 'c')], bgp)).toEqual([])
    expect(verdict([drain], [selected, deselect(2900, 'c')], bgp)).toEqual(['wrongNextHop'])
  })

  it('must select every healthy node', () => {
    expect(verdict([], [selected, deselect(500, 'c')], bgp)).toEqual(['missingNextHop'])
  })
})

it('a seed is worse if it breaks another rule, or a rule more than twice as often', () => {
  const harm = (...rules: Rule[]): Finding[] =>
    rules.map(rule => ({ rule, address: vip, at: 0, message: '' }))
  expect(isWorse(harm('gap'), harm('bystander', 'bystander'))).toBe(true)
  expect(isWorse(harm('gap', 'gap', 'gap'), harm('gap'))).toBe(true)
  expect(isWorse(harm('gap', 'gap'), harm('gap'))).toBe(false)
})
