import { readFileSync } from 'node:fs'
import { type Clock, systemClock } from '../clock.ts'

/** Shortest interval between two samples. */
const sampleMs = 500
/** A shorter wait for a CPU is normal. */
const toleranceMs = 10
/** A shorter shortage is a burst, such as a failover, which should run at full speed. */
const lastingMs = 3000

/** The kernel's statistics of the main thread: CPU time and waiting time in nanoseconds, and the number of time slices. */
function readSchedstat(): string {
  try {
    return readFileSync('/proc/self/schedstat', 'latin1')
  } catch {
    return ''
  }
}

/**
 * Measures how long the main thread waits for a CPU. A real-time thread uses this to notice a shortage of CPU time,
 * which its own timers do not show. A main thread that is busy or blocked does not wait, and so does not count.
 * Samples on demand, so that an idle process needs no timer. All results are 0 if the kernel has no such statistics.
 */
export class RunQueueDelay {
  readonly #clock: Pick<Clock, 'now'>
  readonly #read: () => string
  #sampledAt = Number.NEGATIVE_INFINITY
  #totalMs = 0
  #slices = 0
  #latestMs = 0
  /** Time of the first of the consecutive samples above the tolerance. */
  #highSince: number | undefined

  constructor(clock: Pick<Clock, 'now'> = systemClock, read: () => string = readSchedstat) {
    this.#clock = clock
    this.#read = read
  }

  /** The mean wait per time slice in milliseconds. It is 0 unless the waits have been long for some seconds. */
  get ms(): number {
    this.#sample()
    return this.#latestMs
  }

  /** The sum of all waits since the process started, in milliseconds. */
  get totalMs(): number {
    this.#sample()
    return this.#totalMs
  }

  #sample(): void {
    const now = this.#clock.now()
    if (now - this.#sampledAt < sampleMs) return
    this.#sampledAt = now
    const [, totalNs = 0, slices = 0] = this.#read().split(' ').map(Number)
    // The kernel counts a wait when it ends. Until then, the last result stays valid.
    if (slices <= this.#slices) return
    const ms = (totalNs / 1e6 - this.#totalMs) / (slices - this.#slices)
    this.#highSince = ms < toleranceMs ? undefined : (this.#highSince ?? now)
    this.#latestMs = now - (this.#highSince ?? now) >= lastingMs ? ms : 0
    this.#totalMs = totalNs / 1e6
    this.#slices = slices
  }
}
