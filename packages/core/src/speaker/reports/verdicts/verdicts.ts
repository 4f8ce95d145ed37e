import type { Plan } from '@carillon/model'
import { type Clock, type Metrics, noMetrics } from '@carillon/runtime'
import { Debounce, sameList, VersionedMap } from '@carillon/runtime/unstable'
import type { AddressFault } from '../../fault-message.ts'
import type { LeasedVips } from '../../leased-vips.ts'
import { replannedAddresses } from '../replanned-addresses.ts'
import { VerdictMetrics } from './verdict-metrics.ts'
import { findingsFor, type Observations } from './vip-findings.ts'
import { type VipFindings, type VipVerdict, verdictOf, withQuorum } from './vip-verdict.ts'

export interface VipVerdictsOptions
  extends Pick<Observations, 'node' | 'messages' | 'outcomes' | 'hasSingleOwner' | 'downMembers'> {
  readonly clock: Clock
  readonly metrics: Metrics
  readonly faults: () => readonly AddressFault[]
  readonly isUnconfirmed: () => boolean
  /** Changes with the owners among the nodes that have another configuration. */
  readonly rivals: () => unknown
  /** Returns `Observations.probeOf` for this moment. */
  readonly probes: () => Observations['probeOf']
  /** Changes if the labels of a node may have changed a verdict. */
  readonly selection: () => unknown
  readonly leasedVips?: (() => LeasedVips | undefined) | undefined
}

/** The metrics follow after this time, so that they do not slow down a failover. */
const metricsDelayMs = 1000

/** What all verdicts depend on, apart from the labels of the nodes. */
const conditionsIn = ({ nodes }: Plan): readonly unknown[] =>
  [...nodes.values()].flatMap(({ name, alive, inability, apart, excluded, leaving, networkUnavailable }) => [
    name,
    alive,
    inability,
    apart,
    excluded,
    leaving,
    networkUnavailable,
  ])

function byAddress(faults: readonly AddressFault[]): Observations['faults'] {
  const found = new Map<string, readonly AddressFault[]>()
  for (const fault of faults) found.set(fault.address, [...(found.get(fault.address) ?? []), fault])
  return found
}

/** Equal for equal verdicts. `serving` is by far the most frequent, and without a lease has nothing but its nodes. */
const keyOf = (verdict: VipVerdict): string =>
  verdict.state === 'serving' && !verdict.lastNode && !verdict.neededVoters
    ? verdict.nodes.join('\n')
    : JSON.stringify(verdict)

/** Keeps the verdict of each VIP. A verdict is decided again when it is read, if one of its inputs has changed. */
export class VipVerdicts implements Disposable {
  readonly #options: VipVerdictsOptions
  readonly #metrics: VerdictMetrics
  readonly #updates: Debounce
  #verdicts = VersionedMap.empty<VipVerdict>()
  /** Most VIPs have one of a few verdicts. By `keyOf`. */
  #shared = new Map<string, VipVerdict>()
  readonly #stale = new Set<string>()
  #plan: Plan | undefined
  /** The inputs of `#verdicts`. */
  #last:
    | {
        readonly plan: Plan
        readonly faults: readonly AddressFault[]
        readonly conditions: readonly unknown[]
      }
    | undefined
  #isClosed = false

  constructor(options: VipVerdictsOptions) {
    this.#options = options
    this.#metrics = new VerdictMetrics(options.metrics)
    this.#updates = new Debounce(options.clock, () => this.#update())
  }

  /** By address. A new version after each change. */
  get all(): ReadonlyMap<string, VipVerdict> {
    this.#update()
    return this.#verdicts
  }

  setPlan(plan: Plan): void {
    this.#plan = plan
    this.invalidate()
  }

  /** Call when the faults have changed, or the outcomes of these addresses. */
  invalidate(addresses: readonly string[] = []): void {
    for (const address of addresses) this.#stale.add(address)
    if (!this.#isClosed && this.#options.metrics !== noMetrics) this.#updates.within(metricsDelayMs)
  }

  #update(): void {
    const plan = this.#plan
    if (!plan) return
    const { faults, isUnconfirmed, probes } = this.#options
    const stale = this.#takeStale(plan)
    if (stale.size === 0) return
    const observations = {
      ...this.#options,
      plan,
      faults: byAddress(faults()),
      isUnconfirmed: isUnconfirmed(),
      probeOf: probes(),
    }
    const changes = new Map<string, VipVerdict | undefined>()
    for (const address of stale) {
      const findings = findingsFor(address, observations)
      const before = this.#verdicts.get(address)
      const after = findings && this.#intern(this.#decide(address, findings))
      if (before !== after) changes.set(address, after)

      // The metrics also follow an unchanged verdict, because the key of its VIP may have changed.
      const nameOf = (): string =>
        plan.services.get(plan.addresses.get(address)?.services[0] ?? '')?.displayName ?? ''
      this.#metrics.replace(address, before, after, nameOf)
    }
    this.#verdicts = this.#verdicts.with(changes)
    this.#metrics.publish()
  }

  #decide(address: string, findings: VipFindings): VipVerdict {
    const verdict = verdictOf(findings)
    const leased = this.#options.leasedVips?.()
    return leased?.addresses.has(address) ? withQuorum(verdict, findings, leased) : verdict
  }

  #takeStale(plan: Plan): ReadonlySet<string> {
    const { isUnconfirmed, selection, outcomes, rivals } = this.#options
    const last = this.#last
    const faults = this.#options.faults()
    const conditions = [
      isUnconfirmed(),
      outcomes.areExchanged,
      selection(),
      rivals(),
      this.#options.leasedVips?.(),
      ...conditionsIn(plan),
    ]
    this.#last = { plan, faults, conditions }
    const stale = new Set([...this.#stale, ...replannedAddresses(last?.plan, plan)])
    this.#stale.clear()
    if (!last || !sameList(conditions, last.conditions)) {
      for (const address of plan.addresses.keys()) stale.add(address)
      return stale
    }
    if (faults !== last.faults) for (const { address } of [...last.faults, ...faults]) stale.add(address)
    return stale
  }

  #intern(verdict: VipVerdict): VipVerdict {
    // Messages may name their VIP, so unused verdicts can pile up.
    if (this.#shared.size > 2 * (this.#plan?.addresses.size ?? 0) + 1000)
      this.#shared = new Map(Array.from(new Set(this.#verdicts.values()), known => [keyOf(known), known]))
    const key = keyOf(verdict)
    const shared = this.#shared.get(key)
    if (shared) return shared
    this.#shared.set(key, verdict)
    return verdict
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#updates.cancel()
  }
}
