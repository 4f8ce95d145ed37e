import type { Clock } from '@carillon/runtime'
import type { Check } from './check.ts'

/** A backend that is silent for this long counts as failed, even if no other host can take over. */
const silenceMs = 5000

/**
 * Adapts a check with the default timing to a leased VIP, whose failover resets every session. An answer decides at once. Silence
 * fails the check only after seconds, or after the usual timeout if the check of another host passes.
 */
export function leasedVipCheck(check: Check, clock: Clock, passesElsewhere: () => boolean): Check {
  const ask = (usualMs: number): Promise<string | undefined> =>
    new Promise((resolve, reject) => {
      const poll = (): void => {
        if (passesElsewhere()) resolve('the backend does not answer, and the check passes on another host')
        else cancel = clock.after(1000 * check.periodSeconds, poll)
      }
      let cancel = clock.after(usualMs, poll)
      check
        .ask(Math.max(usualMs, silenceMs))
        .then(resolve, reject)
        .finally(() => cancel())
    })
  return { ...check, ask, failureThreshold: 1, successThreshold: 1, isExact: true }
}
