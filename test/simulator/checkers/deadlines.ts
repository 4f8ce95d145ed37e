import type { ProfileName } from '@carillon/gossip'
import type { Cluster } from '../cluster.ts'
import { exceptions } from './exceptions.ts'
import type { Situation } from './situation.ts'

/** The time after the last start or end of a fault by which all invariants must hold. */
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
  /** When each exception ended; infinite while it applies. */
  readonly #exceptedUntil = new Map<string, number>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    this.boundMs = boundsMs[cluster.scenario.profile ?? 'fast']
    this.changedAt = cluster.site.clock.now()
  }

  setSituation(situation: Situation): void {
    const now = this.#cluster.site.clock.now()
    for (const [name, { applies }] of Object.entries(exceptions)) {
      const before = Math.min(now, this.#exceptedUntil.get(name) ?? Number.NEGATIVE_INFINITY)
      this.#exceptedUntil.set(name, applies(situation, this.#cluster) ? Number.POSITIVE_INFINITY : before)
    }
  }

  /** Reports a condition that began at `since`, as a violation or as a documented exception. */
  violate(invariant: string, message: string, since: number): void {
    const [exception] =
      Object.entries(exceptions).find(([name, { during, after }]) => {
        const until = this.#exceptedUntil.get(name) ?? Number.NEGATIVE_INFINITY
        return after?.includes(invariant)
          ? until + this.boundMs > since
          : during?.includes(invariant) && until === Number.POSITIVE_INFINITY
      }) ?? []
    const { trace } = this.#cluster
    if (exception) trace.except(exception, `${invariant}: ${message}`)
    else trace.violate(invariant, message)
  }

  /** Whether a condition holds that may yet become a violation, or is one. */
  get isPending(): boolean {
    return [...this.#since.values()].some(({ size }) => size > 0)
  }

  /**
   * Returns a function that records whether a condition holds for this subject. Invariants with the same `key` share a deadline.
   * `causedAt` is for a condition whose cause is older than the condition itself.
   */
  for(
    subject: string,
    describe: () => string,
  ): (invariant: string, isViolated: unknown, limitMs?: number, key?: string, causedAt?: number) => void {
    const { site } = this.#cluster
    const open = new Map<string, number>()
    this.#since.set(subject, open)
    return (invariant, isViolated, limitMs = this.boundMs, key = invariant, causedAt = undefined) => {
      if (!isViolated) {
        if (open.size > 0) open.delete(key)
        return
      }
      const now = site.clock.now()
      const since = open.get(key) ?? now
      open.set(key, since)
      if (now - Math.max(since, this.changedAt) >= limitMs)
        this.violate(invariant, `${subject}: ${describe()}`, causedAt ?? since)
    }
  }
}
