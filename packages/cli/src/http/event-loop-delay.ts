import { createHistogram, type Histogram } from 'node:perf_hooks'
import { msUntilAligned, setAlignedInterval } from '@carillon/runtime/unstable'

/** Sampling interval in milliseconds. */
const intervalMs = 5000

/**
 * A replacement for Node's `monitorEventLoopDelay` that samples every five seconds. Node samples a hundred
 * times per second, which costs more than everything else an idle speaker does.
 */
export function eventLoopDelay(): Histogram {
  const histogram = createHistogram()
  const next = (now: number): number => now + msUntilAligned(intervalMs, now)
  let dueAt = next(performance.now())
  setAlignedInterval(intervalMs, () => {
    const now = performance.now()
    histogram.record(Math.max(1, Math.round(1e6 * (now - dueAt))))
    dueAt = next(now)
  })
  return histogram
}
