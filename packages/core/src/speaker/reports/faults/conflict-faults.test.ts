import type { Membership } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { EventEmitter } from 'eventemitter3'
import { expect, it } from 'vitest'
import { loneFaults } from '../../../test-support/lone-faults.ts'
import { operatorMessages } from '../../messages.ts'
import { AnnouncementFaults } from './announcement-faults.ts'

it('ignores a conflict just after a membership change, and reports it if it persists', async () => {
  const clock = new FakeClock()
  const membership: Membership = {
    events: new EventEmitter(),
    members: () => [],
    alive: () => new Set(['a', 'b']),
    standing: () => 'confirmed',
  }
  const faults = loneFaults('a', clock)
  const diagnoser = { diagnose: async () => ({ message: 'it is taken', advice: 'look for it' }) }
  const detector = new AnnouncementFaults({
    messages: operatorMessages(true),
    node: 'a',
    clock,
    membership,
    faults,
    diagnoser,
    plan: () => undefined,
  })
  const conflict = { address: '192.0.2.1', interface: 'eth0', mac: '02:00:00:00:00:09' }
  const codes = (): readonly string[] => faults.all().map(({ code }) => code)
  clock.advance(60_000)
  membership.events.emit('membership:changed')
  clock.advance(1000)
  await detector.conflict(conflict)
  expect(codes()).toEqual([])
  clock.advance(10_000)
  await detector.conflict(conflict)
  expect(codes()).toEqual(['conflict'])
})
