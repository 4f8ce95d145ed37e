import type { ProfileName } from '@carillon/gossip'
import type { Cluster } from '../cluster.ts'

/** The time after the last start or end of a fault by which the client must be served. */
const boundsMs: Readonly<Record<ProfileName, number>> = {
  fast: 5000,
  fastest: 5000,
  // An unconfirmed suspicion lasts six times the minimum, and Lifeguard slows the probes down eightfold.
  local: 40_000,
  lan: 50_000,
  wan: 300_000,
}

/** Turns conditions that outlast their limit into violations. Each start or end of a fault restarts all limits. */
export class Deadlines {
  readonly boundMs: number
  changedAt: number
  readonly #cluster: Cluster
  readonly #since = new Map<string, Map<string, number>>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    this.boundMs = boundsMs[cluster.scenario.profile ?? 'fast']
    this.changedAt = cluster.site.clock.now()
  }

  /** Whether a condition holds that may yet become a violation, or is one. */
  get isPending(): boolean {
    return [...this.#since.values()].some(({ size }) => size > 0)
  }

  /** Returns a function that records whether a condition holds for this subject. */
  for(
    subject: string,
    describe: () => string,
  ): (invariant: string, isViolated: unknown, limitMs?: number) => void {
    const { site, trace } = this.#cluster
    const open = new Map<string, number>()
    this.#since.set(subject, open)
    return (invariant, isViolated, limitMs = this.boundMs) => {
      if (!isViolated) {
        if (open.size > 0) open.delete(invariant)
        return
      }
      const now = site.clock.now()
      const since = open.get(invariant) ?? now
      open.set(invariant, since)
      if (now - Math.max(since, this.changedAt) >= limitMs)
        trace.violate(invariant, `${subject}: ${describe()}`)
    }
  }
}
