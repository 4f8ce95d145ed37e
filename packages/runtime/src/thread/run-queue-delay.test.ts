import { expect, it } from 'vitest'
import { FakeClock } from '../testing/fake-clock.ts'
import { RunQueueDelay } from './run-queue-delay.ts'

function setUp() {
  const clock = new FakeClock()
  const kernel = { waitedNs: 0, slices: 0, reads: 0 }
  const delay = new RunQueueDelay(clock, () => {
    kernel.reads++
    return `123 ${kernel.waitedNs} ${kernel.slices}\n`
  })
  /** Passes a second in which the main thread gets `slices` time slices, and returns the result. */
  const second = (waitMs: number, slices = 2) => {
    kernel.waitedNs += waitMs * slices * 1e6
    kernel.slices += slices
    clock.advance(1000)
    return delay.ms
  }
  return { delay, kernel, second }
}

it('reports the wait per time slice once it has been long for three seconds, until it is short again', () => {
  const { delay, second } = setUp()
  expect([2, 200, 200, 200, 300, 2].map(ms => second(ms))).toEqual([0, 0, 0, 0, 300, 0])
  expect(delay.totalMs).toBe(1808)
})

it('ignores bursts', () => {
  const { second } = setUp()
  expect([400, 400, 1, 400, 400, 400, 1].map(ms => second(ms))).toEqual([0, 0, 0, 0, 0, 0, 0])
})

it('keeps the result while the main thread gets no CPU at all', () => {
  const { second } = setUp()
  for (let i = 0; i < 4; i++) second(250)
  expect([second(0, 0), second(0, 0), second(2000, 1)]).toEqual([250, 250, 2000])
})

it('reads the statistics once for many calls', () => {
  const { delay, kernel } = setUp()
  expect(Array.from({ length: 3 }, () => delay.ms)).toEqual([0, 0, 0])
  expect(kernel.reads).toBe(1)
})

it('reports no delay if the kernel has no statistics', () => {
  const delay = new RunQueueDelay(new FakeClock(), () => '')
  expect([delay.ms, delay.totalMs]).toEqual([0, 0])
})
