import type { StandbyAddress } from '@carillon/model'
import { roleOf } from '@carillon/model/unstable'
import type { Clock } from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'
import type { AnnouncerRunner } from './announcer-runner.ts'

/** Minimum interval between updates, because the announcers compare whole lists. */
const intervalMs = 250

interface StandbyNotifierContext {
  readonly clock: Clock
  readonly runners: readonly AnnouncerRunner[]
  /** Returns the addresses for which this node is the standby. */
  readonly standbyAddresses: () => readonly StandbyAddress[]
  /** Returns the part of those addresses that the announcers may take over. @default all */
  readonly restrict?: (all: readonly StandbyAddress[]) => readonly StandbyAddress[]
  /** Receives the unrestricted lists. Undefined if owner monitoring is off. */
  readonly onStandby: ((standbyAddresses: readonly StandbyAddress[]) => void) | undefined
}

/**
 * Notifies layer 2 announcers and the `OwnerMonitor` of the addresses for which this node is the standby,
 * meaning next in the failover order. An announcer can then take over without waiting for a new plan.
 */
export class StandbyNotifier implements Disposable {
  readonly #context: StandbyNotifierContext
  readonly #updates: Debounce
  #isPaused = false

  constructor(context: StandbyNotifierContext) {
    this.#context = context
    this.#updates = new Debounce(context.clock, () => this.#notify())
  }

  /**
   * Call after each plan has been applied. A paused node is the standby for no address.
   *
   * The update is immediate unless the last one was within the interval. A timer would fire late on a busy node, which is
   * where a failover without a new plan matters most.
   */
  update(isPaused: boolean): void {
    this.#isPaused = isPaused
    this.#updates.throttle(isPaused ? 0 : intervalMs)
  }

  #notify(): void {
    const { runners, standbyAddresses, restrict, onStandby } = this.#context
    const listening = runners.filter(
      ({ announcer }) => announcer.standBy && roleOf(announcer).advertises === 'layer2',
    )
    if (listening.length === 0 && !onStandby) return
    const next = this.#isPaused ? [] : standbyAddresses()
    const allowed = restrict?.(next) ?? next
    for (const runner of listening) runner.standBy(allowed)
    onStandby?.(next)
  }

  [Symbol.dispose](): void {
    this.#updates.cancel()
  }
}
