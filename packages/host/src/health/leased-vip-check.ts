import { isDeclined } from '@carillon/core/unstable'
import type { Clock, Logger } from '@carillon/runtime'
import type { Check } from './check.ts'

/** The timeout of a probe, unless another host can take over. */
const probeTimeoutMs = 5000

/** How long a holder keeps its term without an answer. That is enough for a restart of Patroni. */
const unansweredMs = 30_000

/** A starting Patroni declines until it has read its leader lock, although PostgreSQL stays the primary. */
const startingMs = 3000

/** What the check of a leased VIP needs from the lease. */
export interface CheckedLease {
  /** Whether this host serves the VIP. */
  readonly isHeld: boolean
  /** Calls `listener` once the check of another host passes, at once if it does now. The result cancels that. */
  whenPassingElsewhere(listener: () => void): () => void
  /** The backend declines, and not merely because it is starting. */
  onDemoted(): void
}

/**
 * Adapts a check with the default timing to a leased VIP, whose failover resets every session. An answer
 * decides at once; see `isDeclined`. A probe without an answer fails too, except on the holder: the backend's
 * API may only be restarting, so the holder passes until another host does, or for `unansweredMs`.
 */
export function leasedVipCheck(check: Check, lease: CheckedLease, clock: Clock, log: Logger): Check {
  let hasPassed = false
  /** The start time of the current series of unanswered probes. */
  let unansweredSince: number | undefined
  let declinedSince: number | undefined

  function record(failure: string | undefined): void {
    if (isDeclined(failure)) {
      declinedSince ??= clock.now()
      const mayBeStarting = !hasPassed && clock.now() - declinedSince < startingMs
      if (!mayBeStarting) lease.onDemoted()
    } else declinedSince = undefined
    hasPassed = failure === undefined
  }

  /** Waits beyond the usual timeout only while no other host passes. */
  function probe(usualMs: number): Promise<string | undefined> {
    return new Promise((resolve, reject) => {
      const giveUp = (): void => resolve('the backend does not answer, and the check passes on another host')
      let cancel = clock.after(usualMs, () => {
        cancel = lease.whenPassingElsewhere(giveUp)
      })
      check
        .ask(Math.max(usualMs, probeTimeoutMs))
        .then(resolve, reject)
        .finally(() => cancel())
    })
  }

  async function passesElsewhereWithin(ms: number): Promise<boolean> {
    const cancels: (() => void)[] = []
    const passes = await new Promise<boolean>(resolve => {
      cancels.push(clock.after(ms, () => resolve(false)))
      cancels.push(lease.whenPassingElsewhere(() => resolve(true)))
    })
    for (const cancel of cancels) cancel()
    return passes
  }

  async function ask(usualMs: number): Promise<string | undefined> {
    const startedAt = clock.now()
    const failure = await probe(usualMs)
    record(failure)

    if (hasPassed || isDeclined(failure) || !lease.isHeld) {
      unansweredSince = undefined
      return failure
    }

    if (unansweredSince === undefined) {
      unansweredSince = startedAt
      const message = `the health check gets no answer; keeping the lease for up to ${unansweredMs / 1000} s, unless the check passes on another host`
      log.warn({ address: check.address, failure }, message)
    }
    if (clock.now() - unansweredSince >= unansweredMs) return failure

    // The result is open until the next probe is due, so that a promotion never waits for that probe.
    const untilNextProbeMs = Math.max(0, startedAt + 1000 * check.periodSeconds - clock.now())
    const yields = await passesElsewhereWithin(untilNextProbeMs)
    return yields || !lease.isHeld ? failure : undefined
  }

  return { ...check, ask, failureThreshold: 1, successThreshold: 1, isExact: true }
}
