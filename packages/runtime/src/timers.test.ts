import { expect, it } from 'vitest'
import { FakeClock } from './testing/fake-clock.ts'
import { Timers } from './timers.ts'

it('replaces and cancels only the timer of the given key', async () => {
  const clock = new FakeClock()
  const timers = new Timers(clock)
  const runs: string[] = []
  const set = (key: string, ms: number) => timers.set(key, ms, () => runs.push(`${key} at ${clock.now()}`))
  for (const key of ['kept', 'replaced', 'cancelled']) set(key, 10)
  set('replaced', 30)
  timers.cancel('cancelled')
  await clock.run(20)
  expect([...timers.pending.keys()]).toEqual(['replaced'])
  await clock.run(20)
  expect(runs).toEqual(['kept at 10', 'replaced at 30'])
})

it('can cancel a timer that its own callback has set again', async () => {
  const clock = new FakeClock()
  const timers = new Timers(clock)
  let calls = 0
  const tick = () => {
    calls++
    timers.set('tick', 10, tick)
  }
  tick()
  await clock.run(25)
  timers.cancelAll()
  await clock.run(100)
  expect(calls).toBe(3)
})
