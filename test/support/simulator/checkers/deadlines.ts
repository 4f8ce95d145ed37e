import type { ProfileName } from '@carillon/gossip'
import type { Cluster } from '../cluster.ts'
import { type Case, cases } from './exceptions.ts'
import { recoveryMs } from './fault-time.ts'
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
  /** The latest period in which each case applied. It ends at infinity while the case still applies. */
  readonly #periods = new Map<Case, { readonly from: number; readonly until: number }>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    this.boundMs = boundsMs[cluster.scenario.profile ?? 'fast']
    this.changedAt = cluster.site.clock.now()
  }

  setSituation(situation: Situation): void {
    const now = this.#cluster.site.clock.now()
    for (const each of cases) {
      const before = this.#periods.get(each)
      if (each.applies(situation, this.#cluster)) {
        const continues = before !== undefined && before.until + this.boundMs > now
        this.#periods.set(each, { from: continues ? before.from : now, until: Number.POSITIVE_INFINITY })
      } else if (before) this.#periods.set(each, { ...before, until: Math.min(now, before.until) })
    }
  }

  /** Reports a condition that has held `since` then, as a violation or as a documented exception. */
  violate(invariant: string, message: string, since: number, causedAt: number = since): void {
    const { trace } = this.#cluster
    const excuse = cases.find(each => this.#excuses(each, invariant, since, causedAt))
    if (excuse) trace.except(excuse.name, `${invariant}: ${message}`)
    else trace.violate(invariant, message)
  }

  #excuses(each: Case, invariant: string, since: number, causedAt: number): boolean {
    const period = this.#periods.get(each)
    if (!period) return false
    const lastedMs = this.#cluster.site.clock.now() - Math.max(since, this.changedAt)
    if (lastedMs > (each.limitMs ?? Number.POSITIVE_INFINITY)) return false
    if (!each.after?.includes(invariant))
      return each.during?.includes(invariant) === true && period.until === Number.POSITIVE_INFINITY
    // The nodes may still have been reacting to an earlier fault when the case began.
    const reactionMs = this.#cluster.scenario.profile ? this.boundMs : recoveryMs
    return since >= period.from - reactionMs && causedAt < period.until + this.boundMs
  }

  /** The exceptions that would excuse some violation that begins now. */
  get excusing(): ReadonlySet<string> {
    const now = this.#cluster.site.clock.now()
    return new Set(
      [...this.#periods].flatMap(([{ name, after }, { until }]) =>
        until + (after ? this.boundMs : 0) > now ? name : [],
      ),
    )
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
        this.violate(invariant, `${subject}: ${describe()}`, since, causedAt)
    }
  }
}
