/** The time in which a fault lasts or the nodes recover from it, and how much of that time the exceptions cover. */
export interface FaultTime {
  totalMs: number
  /** Covered by any exception. */
  excusedMs: number
  readonly byException: Record<string, number>
}

/** The nodes recover for this long after each start or end of a fault. */
export const recoveryMs = 2000

export const noFaultTime = (): FaultTime => ({ totalMs: 0, excusedMs: 0, byException: {} })

export function addFaultTime(time: FaultTime, ms: number, exceptions: ReadonlySet<string>): void {
  time.totalMs += ms
  if (exceptions.size > 0) time.excusedMs += ms
  for (const name of exceptions) time.byException[name] = (time.byException[name] ?? 0) + ms
}
