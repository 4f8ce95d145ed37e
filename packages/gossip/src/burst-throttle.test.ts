import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { BurstThrottle } from './burst-throttle.ts'
import { LocalLag } from './local-lag.ts'

function setUp(members: number) {
  const clock = new FakeClock()
  const start = clock.now()
  const runs: number[] = []
  const run = (): void => void runs.push(clock.now() - start)
  const throttle = new BurstThrottle({ clock, freeRuns: 2, members: () => members, run })
  const requestEachMs = (ms: number, isFailure = false): void => {
    for (let i = 0; i < ms; i++) {
      throttle.request(isFailure)
      clock.advance(1)
    }
  }
  return { clock, runs, requestEachMs }
}

it('doubles the gap between runs during a burst, and runs after the last request', () => {
  const { clock, runs, requestEachMs } = setUp(100)
  requestEachMs(400)
  clock.advance(1000)
  expect(runs).toEqual([0, 1, 21, 61, 141, 301, 461])
})

it('keeps the gaps short for failures', () => {
  const { runs, requestEachMs } = setUp(100)
  requestEachMs(200, true)
  expect(runs).toEqual([0, 1, 21, 61, 101, 141, 181])
})

it('still batches requests that an overload has spread out', () => {
  const clock = new FakeClock()
  const lag = new LocalLag(
    clock,
    () => 100,
    () => 90,
  )
  const start = clock.now()
  const runs: number[] = []
  const throttle = new BurstThrottle({
    clock: lag.stretched(clock),
    slowdown: () => lag.stretch(1),
    freeRuns: 1,
    members: () => 100,
    run: () => runs.push(clock.now() - start),
  })
  for (let i = 0; i < 12; i++) {
    throttle.request(true)
    clock.advance(90)
  }
  expect(runs).toEqual([0, 200, 600, 1000])
})

it('keeps the gaps short in a small cluster', () => {
  const { runs, requestEachMs } = setUp(3)
  requestEachMs(20)
  expect(runs).toEqual([0, 1, 7, 13, 19])
})

it('runs immediately again after a quiet time', () => {
  const { clock, runs, requestEachMs } = setUp(100)
  requestEachMs(10)
  clock.advance(990)
  requestEachMs(2)
  expect(runs).toEqual([0, 1, 21, 1000, 1001])
})
