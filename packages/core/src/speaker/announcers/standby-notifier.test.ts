import type { StandbyAddress } from '@carillon/model'
import { FakeClock } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import { StandbyNotifier } from './standby-notifier.ts'

function setUp() {
  const clock = new FakeClock()
  const owners: string[] = []
  let owner = ''
  const notifier = new StandbyNotifier({
    clock,
    runners: [],
    standbyAddresses: () => [{ after: owner } as StandbyAddress],
    onStandby: ([first]) => owners.push(first?.after ?? 'none'),
  })
  const plan = (next: string, isPaused = false): void => {
    owner = next
    notifier.update(isPaused)
  }
  return { clock, owners, plan }
}

describe('StandbyNotifier', () => {
  it('notifies without a timer after a quiet period, because a busy node runs its timers late', () => {
    const { clock, owners, plan } = setUp()
    plan('a')
    clock.advance(250)
    plan('b')
    expect(owners).toEqual(['a', 'b'])
  })

  it('coalesces a burst of plans into one further update', () => {
    const { clock, owners, plan } = setUp()
    for (const owner of ['a', 'b', 'c']) plan(owner)
    clock.advance(249)
    expect(owners).toEqual(['a'])
    clock.advance(1000)
    expect(owners).toEqual(['a', 'c'])
  })

  it('clears the list at once when the node pauses, and cancels a pending update', () => {
    const { clock, owners, plan } = setUp()
    plan('a')
    plan('b')
    plan('b', true)
    clock.advance(1000)
    expect(owners).toEqual(['a', 'none'])
  })
})
