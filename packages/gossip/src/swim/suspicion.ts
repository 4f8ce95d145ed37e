import type { Clock } from '@carillon/runtime'
import type { Settings } from '../profile.ts'

export interface SuspicionTimes {
  /** Confirmations needed to reach `minMs`. With 0, the timeout is always `minMs`. */
  readonly expectedConfirmations: number
  readonly minMs: number
  readonly maxMs: number
}

/** Timeouts in a cluster of `n` known members, as in memberlist. */
export function suspicionTimes(n: number, settings: Settings): SuspicionTimes {
  const { suspicionMult, suspicionMaxTimeoutMult, probeIntervalMs } = settings
  const scale = Math.floor(1000 * Math.max(1, Math.log10(Math.max(1, n))))
  const minMs = (suspicionMult * scale * probeIntervalMs) / 1000
  const expectedConfirmations = n - 2 < suspicionMult - 2 ? 0 : Math.max(0, suspicionMult - 2)
  return { expectedConfirmations, minMs, maxMs: suspicionMaxTimeoutMult * minMs }
}

/** The suspicion timeout for a number of confirmations, in milliseconds from the start of the suspicion. */
export function suspicionMs(
  confirmations: number,
  { expectedConfirmations, minMs, maxMs }: SuspicionTimes,
): number {
  if (expectedConfirmations === 0) return minMs
  const part = Math.log(confirmations + 1) / Math.log(expectedConfirmations + 1)
  return Math.max(minMs, Math.floor(maxMs - (maxMs - minMs) * part))
}

/** Lifeguard's dynamic suspicion timer, which each independent confirmation shortens. The first sender is not a confirmation. */
export class Suspicion {
  readonly #clock: Clock
  readonly #times: SuspicionTimes
  readonly #expired: () => void
  readonly #senders: Set<string>
  readonly #since: number
  #cancel: () => void

  constructor(clock: Clock, times: SuspicionTimes, from: string, expired: () => void) {
    this.#clock = clock
    this.#times = times
    this.#expired = expired
    this.#senders = new Set([from])
    this.#since = clock.now()
    this.#cancel = clock.after(suspicionMs(0, times), expired)
  }

  /** Registers a confirmation. Returns true if it counted, in which case the message should be gossiped further. */
  confirm(from: string): boolean {
    const { expectedConfirmations } = this.#times
    if (this.#senders.size > expectedConfirmations || this.#senders.has(from)) return false
    this.#senders.add(from)
    const left = suspicionMs(this.#senders.size - 1, this.#times) - (this.#clock.now() - this.#since)
    this.#cancel()
    this.#cancel = this.#clock.after(Math.max(0, left), this.#expired)
    return true
  }

  cancel(): void {
    this.#cancel()
  }
}
