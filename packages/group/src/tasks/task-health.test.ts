import { silentLogger } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { ReadinessGate } from './readiness-gate.ts'

it('keeps a task out of its election until its check passes, and withdraws it after two failures or timeouts', async () => {
  const clock = new FakeClock()
  let result: unknown = false
  let isCandidate = false
  const enter = () => {
    isCandidate = true
    return async () => {
      isCandidate = false
    }
  }
  new ReadinessGate(true, silentLogger, clock).add('primary', enter, { healthCheck: () => result })
  const seen: boolean[] = []
  for (const [next, ms] of [
    [false, 500],
    [true, 2000],
    [false, 1000],
    [false, 1000],
    [true, 2000],
    [new Promise(() => {}), 5000],
  ] as const) {
    result = next
    await clock.advanceAsync(ms)
    seen.push(isCandidate)
  }
  expect(seen).toEqual([false, true, true, false, true, false])
})
