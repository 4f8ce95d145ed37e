import { describe, expect, it } from 'vitest'
import { sleep, within } from './sleep.ts'
import { FakeClock } from './testing/fake-clock.ts'

describe('sleep', () => {
  it('resolves with undefined at its time, and ignores a later wake', async () => {
    const clock = new FakeClock()
    const wait = sleep<string>(clock, 100)
    const endedAt = wait.then(() => clock.now())
    await clock.run(500)
    wait.wake('late')
    expect([await endedAt, await wait]).toEqual([100, undefined])
  })

  it('resolves with the value of an earlier wake, and cancels its timer', async () => {
    const clock = new FakeClock()
    const wait = sleep<string>(clock, 100)
    wait.wake('reply')
    expect([clock.pending, await wait]).toEqual([0, 'reply'])
  })
})

describe('within', () => {
  it('passes on the result or the error, and cancels its timer', async () => {
    const clock = new FakeClock()
    expect(await within(clock, 100, Promise.resolve(7))).toBe(7)
    await expect(within(clock, 100, Promise.reject(new Error('refused')))).rejects.toThrow('refused')
    expect(clock.pending).toBe(0)
  })

  it('resolves with undefined after the timeout, and ignores a later error', async () => {
    const clock = new FakeClock()
    const work = sleep(clock, 200).then(() => Promise.reject(new Error('late')))
    const result = within(clock, 100, work)
    await clock.run(500)
    expect(await result).toBeUndefined()
  })
})
