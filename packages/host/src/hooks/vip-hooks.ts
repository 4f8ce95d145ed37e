import type { Speaker } from '@carillon/core'
import type { Clock, Logger } from '@carillon/runtime'
import { HookOrder } from './hook-order.ts'
import { MoveHook, type MoveNotifier } from './move-hook.ts'
import { ReleaseHook, type ReleaseNotifier } from './release-hook.ts'

/** The hooks of `--on-move` and `--on-release`. */
export interface Notifiers {
  readonly onMove: readonly MoveNotifier[]
  readonly onRelease: readonly ReleaseNotifier[]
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
  #moves: readonly MoveHook[]
  #releases: readonly ReleaseHook[]

  constructor(
    speaker: Pick<Speaker, 'events' | 'node'> & Partial<Pick<Speaker, 'withholds'>>,
    { onMove, onRelease }: Notifiers,
    context: HookContext,
  ) {
    const common = { ...context, node: speaker.node, order: new HookOrder() }
    this.#context = context
    this.#moves = onMove.map(tell => new MoveHook({ ...common, tell }))
    this.#releases = onRelease.map(tell => new ReleaseHook({ ...common, tell }))
    this.releaseTimeoutMs = onRelease.length > 0 ? releaseTimeoutMs : 0
    speaker.events.on('plan:changed', plan => {
      for (const hook of [...this.#moves, ...this.#releases])
        hook.update(plan, address => speaker.withholds?.(address) ?? false)
    })
    speaker.events.on('addresses:affirmed', addresses => {
      for (const hook of this.#moves) hook.affirm(addresses)
    })
  }

  /** At shutdown, calls the release hooks for all remaining VIPs. Cancels the calls after `releaseTimeoutMs`. */
  async releaseAll(): Promise<void> {
    this[Symbol.dispose]()
    const { clock, log } = this.#context
    const releases = this.#releases
    this.#releases = []
    await new Promise<void>(resolve => {
      const cancel = clock.after(releaseTimeoutMs, () => {
        log.warn({ timeoutMs: releaseTimeoutMs }, 'the release hook did not succeed in time; stopping anyway')
        resolve()
      })
      void Promise.all(releases.map(hook => hook.releaseAll())).then(() => {
        cancel()
        resolve()
      })
    })
    for (const hook of releases) hook[Symbol.dispose]()
  }

  [Symbol.dispose](): void {
    for (const hook of this.#moves) hook[Symbol.dispose]()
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
