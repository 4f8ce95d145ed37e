import { readFileSync } from 'node:fs'

/**
 * CPU time of the calling thread in milliseconds. If the kernel does not report it: the active time of the
 * event loop, which includes time that other threads took.
 */
export function threadCpuMs(): number {
  try {
    const nanoseconds = Number(readFileSync('/proc/thread-self/schedstat', 'utf8').split(' ', 1)[0])
    if (nanoseconds > 0) return nanoseconds / 1e6
  } catch {
    // Fall back to the event loop.
  }
  return performance.eventLoopUtilization().active
}
