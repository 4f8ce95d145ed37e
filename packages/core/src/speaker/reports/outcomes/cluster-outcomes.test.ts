import type { AnnouncementStatus } from '@carillon/model'
import type { Membership } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { EventEmitter } from 'eventemitter3'
import { expect, it } from 'vitest'
import { markFailedRepeat } from '../../announcers/failed-repeat-mark.ts'
import { ClusterOutcomes } from './cluster-outcomes.ts'
import { withoutFailedRepeats } from './local-outcome.ts'

it('keeps the flag of a failed repeat out of the JSON of an outcome, and out of the messages to peers', async () => {
  const address = '10.0.0.1'
  const clock = new FakeClock()
  const sent: string[] = []
  const membership: Partial<Membership> = {
    events: new EventEmitter(),
    alive: () => new Set(['a', 'b']),
    send: async (_, message) => sent.push(Buffer.from(message).toString()) > 0,
  }
  let status: AnnouncementStatus = { address, state: 'failed', via: [] }
  const advertisement = { address, services: ['default/web'], options: {} }
  using outcomes = new ClusterOutcomes({
    node: 'a',
    clock,
    membership: membership as Membership,
    maxMembers: 10,
    finderFor: () => () => [{ advertisement, status, announcer: 'api' }],
    isDelivery: () => false,
    isThreaded: () => false,
    sessions: () => [],
    changed() {},
    released() {},
  })
  async function read() {
    outcomes.invalidate([address])
    await clock.advanceAsync(200)
    const own = outcomes.own.get(address)
    return { json: JSON.stringify(own), sent: [...sent], counted: withoutFailedRepeats(own)?.state }
  }

  const before = await read()
  expect([before.counted, before.sent.at(-1)]).toEqual(['failed', expect.stringContaining('failed')])

  status = { ...status }
  markFailedRepeat(status)
  expect(await read()).toEqual({ ...before, counted: 'announced' })
})
