import type { ProfileName } from '@carillon/gossip'
import type { Cluster } from '../cluster.ts'
import { vipStateOf } from './exceptions/case.ts'
import { cases } from './exceptions.ts'
import { Excuse } from './excuse.ts'
import { recoveryMs } from './fault-time.ts'
import { RouteExcuses } from './route-excuses.ts'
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
  readonly routes: RouteExcuses
  changedAt: number
  readonly #cluster: Cluster
  readonly #since = new Map<string, Map<string, number>>()
  /** By layer 2 VIP. */
  readonly #excuses = new Map<string, readonly Excuse[]>()
  #situation: Situation | undefined
  #observedAt: number | undefined

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    this.boundMs = boundsMs[cluster.scenario.profile ?? 'fast']
    this.routes = new RouteExcuses(cluster)
    this.changedAt = cluster.site.clock.now()
    const reactionMs = cluster.scenario.profile ? this.boundMs : recoveryMs
    for (const address of cluster.scenario.vips) {
      const excuses = cases.map(each => new Excuse(each, reactionMs))
      this.#excuses.set(address, excuses)
    }
  }

  setSituation(situation: Situation): void {
    this.#situation = situation
    this.#observe()
  }

  /** The cases depend on who holds each VIP, so they can begin and end while the situation stays the same. */
  #observe(): void {
    if (!this.#situation) return
    const now = this.#cluster.site.clock.now()
    this.#observedAt = now
    for (const [address, excuses] of this.#excuses) {
      const vip = vipStateOf(this.#cluster, this.#situation, address)
      for (const excuse of excuses) excuse.observe(vip, now)
    }
  }

  /**
   * Reports a condition that has held `since` then, as a violation or as a documented exception.
   *
   * @param message must name the VIP, or else no exception applies
   */
  violate(invariant: string, message: string, since: number, causedAt: number = since): void {
    const { trace, site, scenario } = this.#cluster
    this.#observe()
    const lastedMs = site.clock.now() - Math.max(since, this.changedAt)
    const excuse = this.#excusesFor(message).find(each => {
      const limitMs = each.case.limitMs?.(scenario) ?? Number.POSITIVE_INFINITY
      return lastedMs <= limitMs && each.covers(invariant, since, causedAt)
    })
    if (excuse) trace.except(excuse.case.name, `${invariant}: ${message}`)
    else trace.violate(invariant, message)
  }

  #excusesFor(message: string): readonly Excuse[] {
    const address = message.split(/:? /).find(word => this.#excuses.has(word))
    if (!address) return []
    // A sync group moves as a unit, so a case of one VIP affects all.
    if (this.#cluster.scenario.syncGroup) return [...this.#excuses.values()].flat()
    return this.#excuses.get(address) ?? []
  }

  /** The exceptions that would excuse some violation that begins now, for any VIP or route. */
  get excusing(): ReadonlySet<string> {
    const now = this.#cluster.site.clock.now()
    const excuses = [...this.#excuses.values()].flat().filter(each => each.coversAny(now))
    return new Set([...excuses.map(each => each.case.name), ...this.routes.excusing])
  }

  /** Whether a condition holds that may yet become a violation, or is one. */
  get isPending(): boolean {
    return [...this.#since.values()].some(({ size }) => size > 0)
  }

  /**
   * Returns a function that records whether a condition holds for this subject. Invariants with the same `key` share a deadline.
   * `causedAt` is for a condition whose cause is older than the condition itself.
   *
   * @param report replaces `violate` for a subject that is no layer 2 VIP
   */
  for(
    subject: string,
    describe: () => string,
    report?: (invariant: string, message: string) => void,
  ): (invariant: string, isViolated: unknown, limitMs?: number, key?: string, causedAt?: number) => void {
    const { site } = this.#cluster
    const open = new Map<string, number>()
    this.#since.set(subject, open)
    return (invariant, isViolated, limitMs = this.boundMs, key = invariant, causedAt = undefined) => {
      const now = site.clock.now()
      if (now !== this.#observedAt) this.#observe()
      if (!isViolated) {
        if (open.size > 0) open.delete(key)
        return
      }
      const since = open.get(key) ?? now
      open.set(key, since)
      if (now - Math.max(since, this.changedAt) < limitMs) return

      const message = `${subject}: ${describe()}`
      if (report) report(invariant, message)
      else this.violate(invariant, message, since, causedAt)
    }
  }
}
