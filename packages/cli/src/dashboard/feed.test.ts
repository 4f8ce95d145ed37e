import { EventEmitter } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { Feed, type FeedOptions } from './feed.ts'

it('uses new plan versions after a restart, so that dashboards refetch', () => {
  const clock = new FakeClock()
  const firstPlan = (): number => {
    const events = new EventEmitter()
    const speaker = { events, overview: () => ({ events: [] }), statusesAt: () => [] }
    using feed = new Feed({ speaker, clock, epoch: 'a' } as unknown as FeedOptions)
    events.emit('plan:changed')
    return feed.successions([]).plan
  }
  const before = firstPlan()
  clock.advance(1000)
  expect(firstPlan()).not.toBe(before)
})
