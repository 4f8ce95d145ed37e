import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { LocalLag } from './local-lag.ts'

function setUp(members: number) {
  const clock = new FakeClock()
  const lag = new LocalLag(clock, () => members)
  const stall = (ms: number, timers = 1): void => {
    clock.advance(ms)
    for (let i = 0; i < timers; i++) lag.record(ms - i)
    clock.advance(1)
  }
  return { clock, lag, stall }
}

it('ignores two pauses, however many timers they delay', () => {
  const { lag, stall } = setUp(100)
  for (let i = 0; i < 2; i++) stall(500, 5)
  expect(lag.stretch(1000)).toBe(1000)
})

it.each([
  [3, 1120],
  [100, 5000],
  [1000, 16_000],
])('with %i members, a repeated lag of 40 ms stretches a second to %i ms', (members, stretchedMs) => {
  const { lag, stall } = setUp(members)
  for (const ms of [300, 40, 90]) stall(ms)
  expect(lag.stretch(1000)).toBeCloseTo(stretchedMs)
})

it('returns to full speed three seconds after an overload', () => {
  const { clock, lag, stall } = setUp(100)
  for (let i = 0; i < 10; i++) stall(50)
  expect(lag.ms).toBe(50)
  clock.advance(3150)
  expect(lag.ms).toBe(0)
})

it('slows down while the main thread waits for a CPU, although all timers are punctual', () => {
  let waitMs = 40
  const lag = new LocalLag(
    new FakeClock(),
    () => 100,
    () => waitMs,
  )
  expect(lag.stretch(1000)).toBe(5000)
  waitMs = 0
  expect(lag.stretch(1000)).toBe(1000)
})
