import type { Plan, ServicePlan, SilenceReason } from '@carillon/model'
import type { Clock } from '@carillon/runtime'
import { Interner } from '@carillon/runtime/unstable'
import type { SpeakerEvent } from '../speaker-event.ts'
import { ownerFailure, type PreviousOwner } from './owner-failure.ts'

interface Ownership {
  readonly owner: string
  readonly since: Date
}

interface Move {
  readonly before: string | undefined
  readonly owner: string | undefined
  readonly addresses: readonly string[]
}

/** Returns why the previous owner of a Service no longer announces it. */
function because(service: ServicePlan | undefined, before: string | undefined): SilenceReason | undefined {
  if (!service || before === undefined) return undefined
  const nodeVerdict = service.verdict(before)
  return nodeVerdict.speak ? undefined : nodeVerdict.because
}

/** The first placement is keyed by the plain Service key, because most Services have only one placement. */
const keyOf = (service: string, place: number): string => (place === 0 ? service : `${service} ${place}`)

/** Records when each Service's owner was elected, and emits an `ownerChanged` event for each change. */
export class OwnerTracker {
  readonly #clock: Clock
  readonly #report: (event: Omit<SpeakerEvent, 'at'>) => void
  readonly #silentMs: (node: string) => number | undefined
  readonly #owners = new Map<string, Ownership>()
  /** Number of placements of each Service that has more than one. */
  readonly #placementCounts = new Map<string, number>()
  /** The failure of each sync group's previous owner, for the current plan. */
  readonly #groupFailures = new Map<string, ReturnType<typeof ownerFailure>>()
  #plan: Plan | undefined

  /** @param silentMs returns how long a failed node had been unreachable; see `Membership` */
  constructor(
    clock: Clock,
    report: (event: Omit<SpeakerEvent, 'at'>) => void,
    silentMs: (node: string) => number | undefined = () => undefined,
  ) {
    this.#clock = clock
    this.#report = report
    this.#silentMs = silentMs
  }

  /**
   * Returns when this node saw the current owner elected.
   *
   * @param place index into the Service's `placements`
   */
  since(service: string, place = 0): Date | undefined {
    return this.#owners.get(keyOf(service, place))?.since
  }

  update(plan: Plan): void {
    // `plan.changed` is relative to the planner's previous plan, which may be a warm-up plan that was never
    // passed here.
    const previous = this.#plan
    if (plan === previous) return
    this.#plan = plan
    const changed = previous ? plan.changed : plan.services.keys()
    this.#groupFailures.clear()
    const since = this.#clock.date()
    const ownerships = new Interner<Ownership>()
    for (const service of changed) {
      const planned = plan.services.get(service)
      const placements = planned?.placements ?? []
      const places = Math.max(placements.length, this.#placementCounts.get(service) ?? 1)
      if (placements.length > 1) this.#placementCounts.set(service, placements.length)
      else this.#placementCounts.delete(service)
      for (let place = 0; place < places; place++) {
        const key = keyOf(service, place)
        const before = this.#owners.get(key)?.owner
        const { owner, addresses = [] } = placements[place] ?? {}
        if (owner === before) continue
        if (owner === undefined) this.#owners.delete(key)
        else this.#owners.set(key, ownerships.of(owner, { owner, since }))
        // A Service that is gone has the name that it had in the previous plan.
        const named = planned ?? previous?.services.get(service)
        if (named) this.#reportMove(plan, planned, named, { before, owner, addresses })
      }
    }
  }

  #reportMove(
    plan: Plan,
    planned: ServicePlan | undefined,
    named: ServicePlan,
    { before, owner, addresses }: Move,
  ): void {
    const [address] = addresses
    const { displayName, entryKey, key } = named
    const subject =
      address === undefined || address === displayName ? displayName : `${displayName} (${address})`
    const why = because(planned, before)
    const gapMs = why === 'notAlive' && before !== undefined ? this.#silentMs(before) : undefined
    const facts = before === undefined ? undefined : plan.nodes.get(before)
    const previous = { because: why, facts, gapMs }
    const syncGroup = planned?.syncGroup
    this.#report({
      type: 'ownerChanged',
      message: `${subject}: ${before ?? 'nobody'} -> ${owner ?? 'nobody'}`,
      services: [entryKey ?? key],
      ...(address === undefined ? {} : { address }),
      ...(before === undefined ? {} : { from: before }),
      ...(owner === undefined ? {} : { to: owner }),
      ...(why === undefined ? {} : { because: why }),
      ...(gapMs === undefined ? {} : { gapMs }),
      ...(syncGroup === undefined
        ? ownerFailure(previous, addresses)
        : { syncGroup: entryKey ?? syncGroup, ...this.#groupFailure(plan, syncGroup, previous) }),
    })
  }

  #groupFailure(plan: Plan, group: string, previous: PreviousOwner): ReturnType<typeof ownerFailure> {
    const key = `${group} ${previous.facts?.name} ${previous.because}`
    const members = (): readonly string[] =>
      previous.facts?.inability?.lost || previous.facts?.inability?.unserved
        ? [...plan.services.values()].flatMap(service =>
            service.syncGroup === group ? service.addresses : [],
          )
        : []
    const failure = this.#groupFailures.get(key) ?? ownerFailure(previous, members())
    this.#groupFailures.set(key, failure)
    return failure
  }
}
