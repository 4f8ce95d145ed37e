import { uptime } from 'node:os'
import { type Clock, systemClock } from '@carillon/runtime'

/** Smaller differences between clocks are rounding: the uptime has a resolution of 10 ms. */
const resolutionMs = 20

/**
 * Adds the time for which the host was suspended, which the monotonic clock omits. The uptime (CLOCK_BOOTTIME) includes that
 * time, but is slow to read. So it is read only after the wall clock has jumped, to tell a suspend from a clock step.
 */
export function countSuspends(clock: Clock, uptimeMs: () => number): Clock {
  let wallOffset = clock.date().getTime() - clock.now()
  let bootOffset = uptimeMs() - clock.now()
  let suspendedMs = 0
  return {
    date: () => clock.date(),
    after: (ms, run) => clock.after(ms, run),
    now() {
      const jumpMs = clock.date().getTime() - clock.now() - wallOffset
      if (Math.abs(jumpMs) > resolutionMs) {
        const gainMs = uptimeMs() - clock.now() - bootOffset
        wallOffset += jumpMs
        bootOffset += gainMs
        if (gainMs > resolutionMs) suspendedMs += gainMs
      }
      return clock.now() + suspendedMs
    },
  }
}

/** The clock by which a leader measures its lease. */
export const quorumLeaseClock = (clock: Clock): Clock =>
  clock === systemClock ? countSuspends(clock, () => 1000 * uptime()) : clock
