import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { SuppressedAddresses } from './suppressed-addresses.ts'

const minute = 60_000
const range = '192.0.2.1-192.0.2.1'

/** Suppresses the range now, and returns the duration of the suppression in minutes. */
function suppressedMinutes(clock: FakeClock, suppressed: SuppressedAddresses): number {
  suppressed.add([range])
  let minutes = 0
  for (; suppressed.ranges.has(range); minutes++) clock.advance(minute)
  return minutes
}

it('doubles the suppression on each recurrence, up to an hour', () => {
  const clock = new FakeClock()
  const suppressed = new SuppressedAddresses(clock, () => {})
  expect([0, 1, 2, 3, 4].map(() => suppressedMinutes(clock, suppressed))).toEqual([10, 20, 40, 60, 60])
  clock.advance(61 * minute)
  expect(suppressedMinutes(clock, suppressed)).toBe(10)
})

it('notifies once per change', () => {
  const clock = new FakeClock()
  let changes = 0
  const suppressed = new SuppressedAddresses(clock, () => changes++)
  suppressed.add([range])
  suppressed.add([range])
  expect(changes).toBe(1)
  clock.advance(30 * minute)
  expect(changes).toBe(2)
  expect(clock.pending).toBe(0)
})
