import type { Speaker } from '@carillon/core'
import type { Clock, Logger } from '@carillon/runtime'
import { within } from '@carillon/runtime/unstable'
import { HookFaults, type HookProblem } from './hook-faults.ts'
import { HookGroups } from './hook-groups.ts'
import { type HookKind, HookOrder } from './hook-order.ts'
import { MoveHook, type MoveNotifier } from './move-hook.ts'
import { ReleaseHook, type ReleaseNotifier } from './release-hook.ts'

/** The hooks of `--on-move` and `--on-release`. */
export interface Notifiers {
  readonly onMove: readonly MoveNotifier[]
  readonly onRelease: readonly ReleaseNotifier[]
  /** Calls each hook once for a sync group, instead of once for each of its VIPs. */
  readonly perGroup?: boolean | undefined
}

interface HookContext {
  readonly clock: Clock
  readonly log: Logger
}

/** With the rest of the shutdown, this fits into the five seconds that the systemd unit and the DaemonSet allow. */
const releaseTimeoutMs = 3000

/** Runs the move hooks and release hooks for the VIPs of a speaker. Disposing stops only the move hooks. */
export class VipHooks implements Disposable {
  /** The longest time that `releaseAll` takes. */
  readonly releaseTimeoutMs: number
  readonly #context: HookContext
  readonly #faults: HookFaults[] = []
  #moves: readonly MoveHook[]
  #releases: readonly ReleaseHook[]

  constructor(
    speaker: Pick<Speaker, 'events' | 'node'> & Partial<Pick<Speaker, 'withholds' | 'faults'>>,
    { onMove, onRelease, perGroup }: Notifiers,
    context: HookContext,
  ) {
    const common = { ...context, node: speaker.node, order: new HookOrder() }
    this.#context = context
    const groups = new HookGroups()
    const optionsOf = <Event extends { readonly address: string }>(
      kind: HookKind,
      notify: ((event: Event, signal: AbortSignal) => Promise<void>) & { readonly problem?: HookProblem },
    ) => {
      const faults = new HookFaults(kind, notify.problem, { ...common, faults: speaker.faults })
      this.#faults.push(faults)
      const tell: typeof notify = (event, signal) =>
        notify(perGroup ? { ...event, addresses: groups.membersOf(event.address) } : event, signal)
      return { ...common, tell, onResult: faults.onResult }
    }
    this.#moves = onMove.map(notify => new MoveHook(optionsOf('move', notify)))
    this.#releases = onRelease.map(notify => new ReleaseHook(optionsOf('release', notify)))
    this.releaseTimeoutMs = onRelease.length > 0 ? releaseTimeoutMs : 0
    const isWithheld = (address: string): boolean =>
      groups.membersOf(address).some(member => speaker.withholds?.(member))
    speaker.events.on('plan:changed', plan => {
      const reduced = perGroup ? groups.reduce(plan) : plan
      const [first] = plan.addresses.keys()
      for (const hook of [...this.#moves, ...this.#releases]) hook.update(reduced, isWithheld)
      for (const faults of this.#faults) if (first !== undefined) faults.check(first)
    })
    speaker.events.on('addresses:affirmed', addresses => {
      for (const hook of this.#moves) hook.affirm(addresses && groups.withFirst(addresses))
    })
  }

  /** At shutdown, calls the release hooks for all remaining VIPs. Cancels the calls after `releaseTimeoutMs`. */
  async releaseAll(): Promise<void> {
    this[Symbol.dispose]()
    const { clock, log } = this.#context
    const releases = this.#releases
    this.#releases = []
    if (!(await within(clock, releaseTimeoutMs, Promise.all(releases.map(hook => hook.releaseAll())))))
      log.warn({ timeoutMs: releaseTimeoutMs }, 'the release hook did not succeed in time; stopping anyway')
    for (const hook of releases) hook[Symbol.dispose]()
  }

  [Symbol.dispose](): void {
    for (const part of [...this.#moves, ...this.#faults]) part[Symbol.dispose]()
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
