import type { Clock } from './clock.ts'

/**
 * The end of a lease, in a form that can travel to another thread or the kernel. The earlier limit counts. `timeoutMs` runs from
 * the arrival, so it withstands a step of the wall clock. `notAfter` withstands a delay on the way, and a suspended host.
 */
export interface Deadline {
  readonly timeoutMs: number
  /** Wall-clock time in milliseconds. */
  readonly notAfter: number
}

/** Starts the timeout of a deadline. Returns a function for the time left, which is not positive once the deadline has passed. */
export function countDown({ timeoutMs, notAfter }: Deadline, clock: Clock): () => number {
  const end = clock.now() + timeoutMs
  return () => Math.min(end - clock.now(), notAfter - clock.date().getTime())
}

/** How long a fence drops traffic after its deadline. That far exceeds the lifetime of the addresses on lo. */
export const fencedMs = 30_000

/** Kernel rules that pass the traffic of some local addresses only until a deadline. */
export interface Fence {
  /** Replaces the deadline before it returns, once the first call has resolved. The promise reports a failure, after which the previous deadline applies. */
  set(deadline: Deadline): Promise<void>
  /** Call once the addresses are off this host. */
  remove(): Promise<void>
}
