import type { Network } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { FrameBudget, type FrameKind } from './frame-budget.ts'

function setUp(limit: number) {
  const [clock, network, user] = [new FakeClock(), {} as Network, {}]
  const budget = FrameBudget.join(network, 1, clock, user, limit)
  const sent: { kind: FrameKind; at: number }[] = []
  const send = (kind: FrameKind) =>
    budget.run(kind, {}, () => {
      for (let i = 0; i < (kind === 'repeat' ? 3 : 1); i++) {
        budget.count()
        sent.push({ kind, at: clock.now() })
      }
    })
  return { clock, budget, user, sent, send }
}

it('never exceeds its limit in any second, and drops only replies', () => {
  const steps = fc.array(
    fc.tuple(fc.constantFrom<FrameKind>('reply', 'announcement', 'request', 'repeat'), fc.nat(100)),
    { minLength: 60 },
  )
  fc.assert(
    fc.property(fc.integer({ min: 5, max: 20 }), steps, (limit, all) => {
      const { clock, sent, send } = setUp(limit)
      for (const [kind, ms] of all) {
        send(kind)
        clock.advance(ms)
      }
      clock.advance(300_000)
      expect(sent.filter(({ at }, i) => (sent[i + limit]?.at ?? Number.NaN) - at < 1000)).toEqual([])
      expect(sent.filter(({ kind }) => kind === 'repeat')).toHaveLength(
        3 * all.filter(([kind]) => kind === 'repeat').length,
      )
    }),
  )
})

it('sends replies and first announcements before earlier repeats', () => {
  const { clock, sent, send } = setUp(5)
  for (let i = 0; i < 5; i++) send('reply')
  for (const kind of ['repeat', 'request', 'announcement', 'reply'] as const) send(kind)
  clock.advance(5000)
  expect([...new Set(sent.slice(5).map(({ kind }) => kind))]).toEqual([
    'reply',
    'announcement',
    'request',
    'repeat',
  ])
})

it('leaves no timer after its last user', () => {
  const { clock, budget, user, send } = setUp(5)
  for (let i = 0; i < 20; i++) send('request')
  budget.leave(user)
  expect(clock.pending).toBe(0)
})
