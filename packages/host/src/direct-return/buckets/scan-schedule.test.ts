import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { ScanSchedule } from './scan-schedule.ts'

/** Requests scans continuously, and returns the start times in seconds. */
function scanning(
  clock: FakeClock,
  durationMs: number,
  entries = 0,
): { schedule: ScanSchedule; starts: number[] } {
  const [from, starts] = [clock.now(), [] as number[]]
  const scan = async (): Promise<number> => {
    starts.push((clock.now() - from) / 1000)
    if (durationMs > 0) await new Promise<void>(resolve => clock.after(durationMs, resolve))
    return entries
  }
  const schedule: ScanSchedule = new ScanSchedule(clock, scan, () => schedule.request(false))
  schedule.request(true)
  return { schedule, starts }
}

it('doubles the interval up to 16 s, and starts over after a table change', async () => {
  const clock = new FakeClock()
  const { schedule, starts } = scanning(clock, 0)
  await clock.advanceAsync(50_000)
  schedule.request(true)
  await clock.advanceAsync(4000)
  expect(starts).toEqual([1, 3, 7, 15, 31, 47, 51, 53])
})

it('pauses for a long time after scanning a large table', async () => {
  const clock = new FakeClock()
  const { starts } = scanning(clock, 2000, 150_000)
  await clock.advanceAsync(50_000)
  expect(starts).toEqual([1, 48])
})

it('does not pause after a scan of a small table that a busy node has delayed', async () => {
  const clock = new FakeClock()
  const { starts } = scanning(clock, 2000, 100)
  await clock.advanceAsync(12_000)
  expect(starts).toEqual([1, 5, 11])
})
