import type { Speaker } from '@carillon/core'
import type { Plan } from '@carillon/model'
import type { Clock, Logger } from '@carillon/runtime'
import { within } from '@carillon/runtime/unstable'
import { selects, type VipSelector } from '../vip-selector.ts'
import { HookFaults, type HookProblem } from './hook-faults.ts'
import { HookGroups } from './hook-groups.ts'
import { type HookKind, HookOrder } from './hook-order.ts'
import { type Move, MoveHook, type MoveNotifier } from './move-hook.ts'
import { ReleaseHook, type ReleaseNotifier } from './release-hook.ts'
import { RoleLog, type RoleStore } from './role-log.ts'

/** Optional properties of a notifier. */
export interface HookDetails {
  /** Hooks with the same ID are equal, and a reload keeps their state. */
  readonly id?: string
  readonly selector?: VipSelector
  readonly problem?: HookProblem
  /** The flag or field that sets the hook, for messages. @default '--on-move' or '--on-release' */
  readonly setting?: string
}

/** The hooks of `--on-move` and `--on-release`. */
export interface Notifiers {
  readonly onMove: readonly (MoveNotifier & HookDetails)[]
  readonly onRelease: readonly (ReleaseNotifier & HookDetails)[]
  /** Calls each hook once for a sync group, instead of once for each of its VIPs. */
  readonly perGroup?: boolean | undefined
  /** @default no limit */
  readonly maxRetries?: number | undefined
}

interface HookContext {
  readonly clock: Clock
  readonly log: Logger
  /** Absent: the roles are forgotten with the process. */
  readonly roles?: RoleStore | undefined
  readonly isHandover?: (from: string) => boolean
  /** A move hook waits for it, because the script may start a server that binds to the VIP. */
  readonly delivery?: { settled(address: string, signal: AbortSignal): Promise<void> } | undefined
}

type HookedSpeaker = Pick<Speaker, 'events' | 'node'> &
  Partial<Pick<Speaker, 'withholds' | 'faults' | 'claims'>>

interface Running<Hook> {
  readonly details: HookDetails
  readonly hook: Hook
  readonly faults: HookFaults
}

/** With the rest of the shutdown, this fits into the five seconds that the systemd unit and the DaemonSet allow. */
const releaseTimeoutMs = 3000

/** A release hook that a reload has removed gets the time of one call to finish. */
const removedHookMs = 30_000

const idOf = (details: HookDetails): unknown => details.id ?? details

/**
 * Runs the move hooks and release hooks for the VIPs of a speaker, so that the last call for each VIP matches
 * the role of this host; see "Roles" in docs/hosts/checks-and-hooks.md. Disposing stops only the move hooks.
 */
export class VipHooks implements Disposable {
  readonly #speaker: HookedSpeaker
  readonly #context: HookContext
  readonly #order = new HookOrder()
  readonly #groups: HookGroups
  readonly #roles: RoleLog
  #notifiers: Notifiers
  #moves: readonly Running<MoveHook>[]
  #releases: readonly Running<ReleaseHook>[]
  /** The last plan, with one VIP for each sync group if hooks are called per group. */
  #plan: Pick<Plan, 'addresses'> | undefined
  #allAddresses: Plan['addresses'] = new Map()
  #held: ReadonlySet<string> = new Set()
  #state: 'running' | 'releasing' | 'stopped' = 'running'

  constructor(speaker: HookedSpeaker, notifiers: Notifiers, context: HookContext) {
    this.#speaker = speaker
    this.#context = context
    this.#notifiers = notifiers
    this.#roles = new RoleLog(context.roles, context.log)
    this.#groups = new HookGroups(
      speaker.node,
      this.#roles.all().map(({ address }) => address),
    )
    this.#moves = notifiers.onMove.map(notify => this.#startMove(notify))
    this.#releases = notifiers.onRelease.map(notify => this.#startRelease(notify))
    speaker.events.on('plan:changed', plan => this.#update(plan))
    speaker.events.on('addresses:affirmed', addresses => {
      for (const { hook } of this.#moves) hook.affirm(addresses && this.#groups.withFirst(addresses))
    })
  }

  /** The longest time that `releaseAll` takes. */
  get releaseTimeoutMs(): number {
    return this.#notifiers.onRelease.length > 0 ? releaseTimeoutMs : 0
  }

  get selectors(): readonly VipSelector[] {
    return [...this.#moves, ...this.#releases].flatMap(({ details }) => details.selector ?? [])
  }

  /** The options that a move hook and a release hook have in common, and the faults that its failures become. */
  #optionsOf<Event extends { readonly address: string }>(
    kind: HookKind,
    notify: ((event: Event, signal: AbortSignal) => Promise<void>) & HookDetails,
  ) {
    const { clock, log } = this.#context
    const { node } = this.#speaker
    const { problem, setting = `--on-${kind}` } = notify
    const faults = new HookFaults(kind, problem, { node, clock, log, setting, faults: this.#speaker.faults })

    const tell: typeof notify = (event, signal) =>
      notify(
        this.#notifiers.perGroup ? { ...event, addresses: this.#groups.membersOf(event.address) } : event,
        signal,
      )
    const onResult = (address: string, failure?: string): void => {
      faults.onResult(address, failure)
      // A release hook also reports cancelled calls, in the middle of its update. Its pending calls are known only afterwards.
      if (kind === 'release') queueMicrotask(() => this.#noteReleased(address))
    }
    const maxRetries = (): number | undefined => this.#notifiers.maxRetries
    return { faults, options: { node, clock, log, order: this.#order, tell, onResult, maxRetries } }
  }

  #startMove(notify: Notifiers['onMove'][number]): Running<MoveHook> {
    const { faults, options } = this.#optionsOf('move', notify)
    const tell: MoveNotifier = (move, signal) => this.#callMoveHook(move, signal, options.tell)
    return {
      details: notify,
      faults,
      hook: new MoveHook({ ...options, tell, isHandover: this.#context.isHandover }),
    }
  }

  /** Records the call before it begins, so that a crash cannot hide it from this host or from its peers. */
  async #callMoveHook(move: Move, signal: AbortSignal, tell: MoveNotifier): Promise<void> {
    const { delivery } = this.#context
    const addresses = this.#groups.membersOf(move.address)
    if (delivery) for (const address of addresses) await delivery.settled(address, signal)
    if (signal.aborted) return

    const ends = addresses.map(address => this.#speaker.claims?.begin(address))
    const record = (): void =>
      this.#roles.set(move.address, { claimedAt: this.#context.clock.date().getTime() })
    try {
      record()
      if (this.#context.roles) await this.#roles.saved
      if (!signal.aborted) await tell(move, signal)
    } finally {
      record()
      for (const end of ends) end?.()
    }
  }

  #startRelease(notify: Notifiers['onRelease'][number]): Running<ReleaseHook> {
    const { faults, options } = this.#optionsOf('release', notify)

    // A hook that starts with the process releases what an earlier process left. One that a reload adds finds that done already.
    const unreleased = this.#plan ? [] : this.#roles.all().filter(({ needsRelease }) => needsRelease)
    const own = unreleased.filter(({ address, service }) =>
      selects(notify.selector ?? {}, { address, services: [service] }),
    )
    const held = new Map(own.map(({ address, service }) => [address, service]))
    return { details: notify, faults, hook: new ReleaseHook({ ...options, held }) }
  }

  readonly #isWithheld = (address: string): boolean =>
    this.#groups.membersOf(address).some(member => this.#speaker.withholds?.(member))

  /** The part of the plan that a hook is called for. A selector of any VIP of a sync group selects the group. */
  #planFor({ selector = {} }: HookDetails): Pick<Plan, 'addresses'> {
    const addresses: Plan['addresses'] = this.#plan?.addresses ?? new Map()
    if (selector.address === undefined && selector.service === undefined) return { addresses }
    if (selector.address !== undefined && selector.service === undefined) {
      // A lookup, because each VIP may have hooks of its own, and a search for each would take quadratic time.
      const first = addresses.get(this.#groups.firstOf(selector.address))
      return { addresses: new Map(first ? [[first.address, first]] : []) }
    }

    const isSelected = (address: string): boolean =>
      selects(selector, this.#allAddresses.get(address) ?? { address, services: [] })
    return {
      addresses: new Map(
        [...addresses].filter(([address]) => this.#groups.membersOf(address).some(isSelected)),
      ),
    }
  }

  #update(plan: Plan): void {
    if (this.#state !== 'running') return
    this.#allAddresses = plan.addresses
    this.#plan = this.#notifiers.perGroup ? this.#reduce(plan) : plan
    const running = [...this.#moves, ...this.#releases]
    if (running.length === 0) return

    this.#noteHeld(this.#plan)
    for (const { details, hook, faults } of running) {
      const own = this.#planFor(details)
      // The hook may belong to a VIP that has left the group. This host still holds the group, so no release is due.
      if (this.#notifiers.perGroup && hook instanceof ReleaseHook)
        hook.forget(address => this.#held.has(address))
      hook.update(own, this.#isWithheld)

      // A hook that cannot run is a fault before its first call. One of its VIPs shows it.
      const [first] = own.addresses.keys()
      if (first !== undefined) faults.check(first)
    }

    for (const { address } of this.#roles.all()) this.#noteReleased(address)
  }

  /** A sync group keeps its role when its first VIP changes. */
  #reduce(plan: Plan): Pick<Plan, 'addresses'> {
    const reduced = this.#groups.reduce(plan)
    for (const [from, to] of reduced.successors) {
      this.#roles.rename(from, to)
      for (const { hook } of [...this.#moves, ...this.#releases]) hook.rename(from, to)
    }
    return reduced
  }

  /** Records that each newly held VIP needs a release, which the next process makes up for after a crash. */
  #noteHeld({ addresses }: Pick<Plan, 'addresses'>): void {
    const held = new Set<string>()
    for (const { address, node, services } of addresses.values()) {
      if (node !== this.#speaker.node || this.#isWithheld(address)) continue
      held.add(address)
      if (!this.#held.has(address))
        this.#roles.set(address, { service: services[0] ?? '', needsRelease: true })
    }
    this.#held = held
  }

  /** Clears that record, once this host no longer holds the VIP and no release hook has a call pending for it. */
  #noteReleased(address: string): void {
    const isOpen = this.#held.has(address) || this.#releases.some(({ hook }) => hook.isPending(address))
    if (isOpen || this.#state === 'stopped') return
    if (this.#allAddresses.has(address)) this.#roles.set(address, { needsRelease: false })
    else this.#roles.delete(address)
  }

  /**
   * Starts the hooks that do not run yet, without calling them for the present roles. The returned function stops the others. The
   * VIPs change in between, so that a new VIP gets its move hook, and a removed VIP its release hook.
   */
  replace(notifiers: Notifiers): () => void {
    const isIn = (list: readonly HookDetails[], details: HookDetails): boolean =>
      list.some(other => idOf(other) === idOf(details))
    const isNew = (running: readonly Running<unknown>[]) => (details: HookDetails) =>
      !isIn(
        running.map(each => each.details),
        details,
      )
    if (this.#state !== 'running') return () => {}

    const moves = notifiers.onMove.filter(isNew(this.#moves)).map(notify => this.#startMove(notify))
    const releases = notifiers.onRelease
      .filter(isNew(this.#releases))
      .map(notify => this.#startRelease(notify))
    for (const { details, hook } of [...moves, ...releases])
      hook.update(this.#planFor(details), this.#isWithheld, true)
    this.#notifiers = { ...notifiers, perGroup: this.#notifiers.perGroup }
    this.#moves = [...this.#moves, ...moves]
    this.#releases = [...this.#releases, ...releases]

    return () => {
      const stop = ({ hook, faults }: Running<Disposable>): void => {
        hook[Symbol.dispose]()
        faults.resolveAll()
      }
      for (const each of this.#moves) if (!isIn(notifiers.onMove, each.details)) stop(each)
      for (const each of this.#releases)
        if (!isIn(notifiers.onRelease, each.details))
          void within(this.#context.clock, removedHookMs, each.hook.finished()).then(() => stop(each))
      this.#moves = this.#moves.filter(({ details }) => isIn(notifiers.onMove, details))
      this.#releases = this.#releases.filter(({ details }) => isIn(notifiers.onRelease, details))
    }
  }

  /** At shutdown, calls the release hooks for all remaining VIPs. Cancels the calls after `releaseTimeoutMs`. */
  async releaseAll(): Promise<void> {
    if (this.#state !== 'running') return
    this[Symbol.dispose]()
    const { clock, log } = this.#context
    this.#state = 'releasing'
    this.#held = new Set()

    const released = Promise.all(this.#releases.map(({ hook }) => hook.releaseAll()))
    const isInTime = await within(clock, releaseTimeoutMs, released)
    if (!isInTime)
      log.warn({ timeoutMs: releaseTimeoutMs }, 'the release hook did not succeed in time; stopping anyway')

    // Without a plan or a release hook, nothing was released, and the records must stay for the next process.
    if (this.#plan && this.#releases.length > 0)
      for (const { address } of this.#roles.all()) this.#noteReleased(address)

    this.#state = 'stopped'
    for (const { hook } of this.#releases) hook[Symbol.dispose]()
    await this.#roles.saved
  }

  [Symbol.dispose](): void {
    for (const { hook } of this.#moves) hook[Symbol.dispose]()
    for (const { faults } of [...this.#moves, ...this.#releases]) faults[Symbol.dispose]()
    this.#moves = []
  }
}

/** Calls each hook for every VIP that the speaker acquires, until the result is disposed of. */
export function notifyMoves(
  speaker: Pick<Speaker, 'events' | 'node'> & Partial<Pick<Speaker, 'withholds'>>,
  hooks: readonly MoveNotifier[],
  { clock, log }: HookContext,
): Disposable {
  return new VipHooks(speaker, { onMove: hooks, onRelease: [] }, { clock, log })
}
