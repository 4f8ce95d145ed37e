import type { AddressConflict, Advertisement, AnnouncementStatus, Plan } from '@carillon/model'
import type { Clock, Membership } from '@carillon/runtime'
import { Debounce, Timers } from '@carillon/runtime/unstable'
import { addressesBehind } from '../../announcers/announcement.ts'
import type { Messages } from '../../messages.ts'
import type { ConflictDiagnoser } from './conflict-diagnoser.ts'
import type { Faults } from './faults.ts'

export interface AnnouncementFaultsOptions {
  readonly node: string
  readonly clock: Clock
  readonly membership?: Membership | undefined
  readonly faults: Faults
  readonly messages: Messages
  readonly plan: () => Plan | undefined
  readonly diagnoser: Pick<ConflictDiagnoser, 'diagnose'>
}

/** How long a failure must last before it is reported: the address may be about to move, or a session to come up. */
const graceMs = 2000

/** A conflict expires after this long without a new event. Announcers repeat the event while the conflict lasts. */
const conflictMs = 75_000

/**
 * Conflicts are ignored for this long after a membership change: both sides of a healed partition may still
 * announce an address. Conflicts with a member that is still down are reported.
 */
const convergenceMs = 5000

/** An announcer with its current desired advertisements. */
export interface RunningAnnouncer {
  readonly announcer: { readonly name: string }
  readonly desired: readonly Advertisement[]
}

interface Failure {
  readonly message: string
  readonly since: number
}

/**
 * Reports `failed` faults for addresses that a local announcer cannot announce, and `conflict` faults for
 * addresses that another device uses too.
 */
export class AnnouncementFaults {
  readonly #options: AnnouncementFaultsOptions
  /** By announcer, then by advertised address or prefix. */
  readonly #failures = new Map<RunningAnnouncer, Map<string, Failure>>()
  /** By address, the conflict's expiry timer. */
  readonly #conflicts: Timers
  readonly #checks: Debounce
  #reported: ReadonlySet<string> = new Set()
  #membersChangedAt: number

  constructor(options: AnnouncementFaultsOptions) {
    this.#options = options
    this.#conflicts = new Timers(options.clock)
    this.#checks = new Debounce(options.clock, () => this.#check())
    this.#membersChangedAt = options.clock.now()
    options.membership?.events.on('membership:changed', this.#membersChanged)
  }

  /** Handles a state change of an advertisement. */
  changed(runner: RunningAnnouncer, { address, state, error }: AnnouncementStatus): void {
    if (state === 'announced' && !error) this.#resolveConflict(address)
    const failures = this.#failures.get(runner) ?? new Map<string, Failure>()
    if (state === 'failed') {
      const since = failures.get(address)?.since ?? this.#options.clock.now()
      failures.set(address, { message: error?.message ?? 'the announcer reported no reason', since })
      this.#failures.set(runner, failures)
      this.#checks.within(graceMs)
    } else if (failures.delete(address)) this.#checks.within(0)
  }

  /** Reports that another device uses an address that this node announces. */
  async conflict(conflict: AddressConflict): Promise<void> {
    const { node, clock, membership, faults, diagnoser } = this.#options
    const isConverging = membership !== undefined && clock.now() - this.#membersChangedAt < convergenceMs
    const { address } = conflict
    this.#conflicts.set(address, conflictMs, () => this.#resolveConflict(address))
    const report = await diagnoser.diagnose(conflict, node)
    const isDown = report.on !== undefined && membership?.alive()?.has(report.on) === false
    if (!this.#conflicts.pending.has(address) || (isConverging && !isDown)) return
    faults.report({ address, code: 'conflict', node, ...report }, this)
  }

  /** Resolves the conflicts of VIPs that a peer has released. */
  peerReleased(addresses: readonly string[]): void {
    for (const address of addresses) if (this.#conflicts.pending.has(address)) this.#resolveConflict(address)
  }

  readonly #membersChanged = (): void => {
    this.#membersChangedAt = this.#options.clock.now()
  }

  #resolveConflict(address: string): void {
    this.#conflicts.cancel(address)
    this.#options.faults.resolve(address, 'conflict', this)
  }

  /** Call when the announcers' desired advertisements have changed. */
  update(announcers: readonly RunningAnnouncer[]): void {
    if (this.#failures.size > 0) this.#checks.within(0)
    if (this.#conflicts.pending.size === 0) return
    const desired = new Set(announcers.flatMap(runner => runner.desired.map(({ address }) => address)))
    for (const address of this.#conflicts.pending.keys())
      if (!desired.has(address)) this.#resolveConflict(address)
  }

  /** Reports failures that have outlasted `graceMs`, and resolves failures that have ended. */
  #check(): void {
    const { faults } = this.#options
    const before = this.#reported
    const after = new Set<string>()
    for (const [runner, failures] of this.#failures) {
      const desired = new Set<string>()
      for (const advertisement of runner.desired) {
        const failure = failures.get(advertisement.address)
        if (!failure) continue
        desired.add(advertisement.address)
        this.#report(advertisement, failure, after)
      }
      for (const address of failures.keys()) if (!desired.has(address)) failures.delete(address)
      if (failures.size === 0) this.#failures.delete(runner)
    }
    this.#reported = after
    for (const address of before) if (!after.has(address)) faults.resolve(address, 'failed')
  }

  #report(advertisement: Advertisement, { message, since }: Failure, reported: Set<string>): void {
    const { node, clock, faults, plan, messages } = this.#options
    const remainingMs = since + graceMs - clock.now()
    if (remainingMs > 0) {
      this.#checks.within(remainingMs)
      return
    }
    for (const address of addressesBehind(advertisement, plan())) {
      if (reported.has(address)) continue
      reported.add(address)
      faults.report({
        address,
        code: 'failed',
        node,
        message: `node "${node}" cannot announce ${address}: ${message}`,
        advice: messages.advice.announcerFailed(node),
      })
    }
  }

  [Symbol.dispose](): void {
    this.#options.membership?.events.off('membership:changed', this.#membersChanged)
    this.#checks.cancel()
    this.#conflicts.cancelAll()
  }
}
