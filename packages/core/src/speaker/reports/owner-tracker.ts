import type { Plan, ServicePlan, SilenceReason } from '@carillon/model'
import type { Clock } from '@carillon/runtime'
import { Interner } from '@carillon/runtime/unstable'
import type { SpeakerEvent } from '../speaker-event.ts'
import { editCause, moveCause, type PlanChange } from './move-cause.ts'
import type { VipMove } from './move-lines.ts'
import { ownerFailure, type PreviousOwner } from './owner-failure.ts'

interface Ownership {
  readonly owner: string
  readonly since: Date
}

interface UpdateContext extends Partial<Pick<PlanChange, 'isEdited' | 'hasLeft'>> {
  /** Whether every Service is known to have kept its VIPs. */
  readonly hasSameVips?: boolean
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
  /** By address. A Service that gets another VIP can change its owner although no VIP moves. */
  readonly #vipOwners = new Map<string, string>()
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

  /** Returns the moves since the previous plan. */
  update(
    plan: Plan,
    { isEdited = false, hasSameVips = false, hasLeft = () => false }: UpdateContext = {},
  ): readonly VipMove[] {
    // `plan.changed` is relative to the planner's previous plan, which may be a warm-up plan that was never
    // passed here.
    const previous = this.#plan
    if (plan === previous) return []
    this.#plan = plan
    const changed = previous ? plan.changed : plan.services.keys()
    this.#groupFailures.clear()
    const since = this.#clock.date()
    const ownerships = new Interner<Ownership>()
    const change: PlanChange = { nodesBefore: previous?.nodes, nodes: plan.nodes, isEdited, hasLeft }
    // All VIPs of a node that is not alive have one cause.
    const nodeCauses = new Map<string | undefined, string | undefined>()
    const moves: VipMove[] = []
    for (const service of changed) {
      const planned = plan.services.get(service)
      const old = planned && hasSameVips ? undefined : previous?.services.get(service)
      // A Service that is gone has the name that it had in the previous plan.
      const named = planned ?? old
      const placements = planned?.placements ?? []
      const places = Math.max(placements.length, this.#placementCounts.get(service) ?? 1)
      if (placements.length > 1) this.#placementCounts.set(service, placements.length)
      else this.#placementCounts.delete(service)
      for (let place = 0; place < places; place++) {
        const key = keyOf(service, place)
        const before = this.#owners.get(key)?.owner
        const { owner, addresses = [] } = placements[place] ?? {}
        // The event of a Service that has lost its VIPs names the lost VIPs.
        const subjects = addresses.length > 0 ? addresses : (old?.placements[place]?.addresses ?? [])
        const event =
          owner === before || !named
            ? undefined
            : this.#eventOf(plan, planned, named, { before, owner, addresses: subjects })
        if (owner !== before) {
          if (owner === undefined) this.#owners.delete(key)
          else this.#owners.set(key, ownerships.of(owner, { owner, since }))
        }
        if (!named) continue
        if (event) this.#report(event)
        for (const address of addresses) {
          // Another Service may share the VIP.
          const to = owner ?? plan.addresses.get(address)?.node
          const from = this.#replaceOwner(address, to)
          if (from === to) continue
          const move =
            event && from === before && to === owner
              ? event
              : this.#eventOf(plan, planned, named, { before: from, owner: to, addresses })
          const cause = nodeCauses.get(from) ?? moveCause(move, addresses, change)
          if (move.because === 'notAlive') nodeCauses.set(from, cause)
          moves.push({ address, from, to, cause })
        }
      }
      for (const address of old?.addresses ?? []) {
        if (planned?.addresses.includes(address) || plan.addresses.get(address)?.node !== undefined) continue
        const from = this.#replaceOwner(address, undefined)
        if (from !== undefined) moves.push({ address, from, to: undefined, cause: editCause })
      }
    }
    return moves
  }

  /** Returns the previous owner of the VIP. */
  #replaceOwner(address: string, owner: string | undefined): string | undefined {
    const before = this.#vipOwners.get(address)
    if (owner === undefined) this.#vipOwners.delete(address)
    else this.#vipOwners.set(address, owner)
    return before
  }

  #eventOf(
    plan: Plan,
    planned: ServicePlan | undefined,
    named: ServicePlan,
    { before, owner, addresses }: Move,
  ): Omit<SpeakerEvent, 'at'> {
    const [address] = addresses
    const { displayName, entryKey, key } = named
    const subject =
      address === undefined || address === displayName ? displayName : `${displayName} (${address})`
    const why = because(planned, before)
    const gapMs = why === 'notAlive' && before !== undefined ? this.#silentMs(before) : undefined
    const facts = before === undefined ? undefined : plan.nodes.get(before)
    const previous = { because: why, facts, gapMs }
    const syncGroup = planned?.syncGroup
    return {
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
    }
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
