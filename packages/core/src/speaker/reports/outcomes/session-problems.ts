import type { SessionStatus } from '@carillon/model'

/** What is wrong with the BGP sessions of this node. Each map has a sentence for each affected peer. */
export interface SessionProblems {
  /** The sessions that are down. A session that is only starting is absent. */
  readonly failures: ReadonlyMap<string, string>
  /** The established sessions whose BFD session is not up. */
  readonly withoutBfd: ReadonlyMap<string, string>
  /** Whether the result can change without an event. A failed connection attempt has none. */
  readonly needsPolling: boolean
}

export const noProblems: SessionProblems = { failures: new Map(), withoutBfd: new Map(), needsPolling: false }

/** A BGP or BFD session without an error counts as failed after this time. It may be waiting for a router that never connects. */
const startMs = 10_000

export function sessionProblemsOf(sessions: readonly SessionStatus[], now: Date): SessionProblems {
  const failures = new Map<string, string>()
  const withoutBfd = new Map<string, string>()
  const isRecent = (time: Date): boolean => now.getTime() - time.getTime() < startMs
  let needsPolling = false

  for (const { peer, address = peer, since, downSince, lastError, waiting, bfd } of sessions) {
    if (downSince) {
      needsPolling = true
      if (!lastError && isRecent(downSince)) continue
      const cause = lastError?.message ?? waiting ?? 'the router does not respond'
      failures.set(peer, `the BGP session with ${address} is down: ${cause}`)
    } else if (bfd && bfd.state !== 'up') {
      if (isRecent(since) || isRecent(bfd.since)) needsPolling = true
      else withoutBfd.set(peer, `the BFD session with ${address} is not up: ${bfd.reason ?? bfd.state}`)
    }
  }
  return { failures, withoutBfd, needsPolling }
}
