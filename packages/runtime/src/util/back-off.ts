/** Options of an exponential back-off. */
export interface BackOffOptions {
  /** The first interval, in milliseconds. */
  readonly firstMs: number
  /** The maximum interval, in milliseconds. */
  readonly maxMs: number
  /** 0 <= x < 1. Reduces the interval to 50 to 100 %, so that clients do not retry all at once. */
  readonly random?: () => number
}

/** The usual back-off for a failed local operation, such as opening a socket. */
export const retryBackOff: BackOffOptions = { firstMs: 1000, maxMs: 30_000 }

/** Exponential back-off: the interval before the next attempt, after `failures` (1 or more) in a row. */
export function backOffMs({ firstMs, maxMs, random }: BackOffOptions, failures: number): number {
  // The limit keeps the power finite.
  const full = Math.min(maxMs, firstMs * 2 ** Math.min(30, Math.max(0, failures - 1)))
  return random ? full * (0.5 + random() / 2) : full
}
