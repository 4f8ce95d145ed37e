import type { AddressConflict, AnnouncementStatus, Plan } from '@carillon/model'
import type { Clock, Link, Member, Membership } from '@carillon/runtime'
import { type AnnouncerRunner, layer2Runner } from '../../announcers/announcer-runner.ts'
import type { ConflictDiagnoser } from '../conflict-diagnoser.ts'
import { AnnouncementFaults } from './announcement-faults.ts'
import { BgpSessionFaults } from './bgp-session-faults.ts'
import type { Faults } from './faults.ts'
import { MisplacedAddresses } from './misplaced-addresses.ts'
import { UnannouncedAddresses } from './unannounced-addresses.ts'

export interface FaultDetectorOptions {
  readonly node: string
  readonly clock: Clock
  readonly membership: Membership | undefined
  readonly faults: Faults
  /** Whether a member runs Carillon, and so reports faults. MetalLB speakers do not. */
  readonly isReader: (member: Member) => boolean
  readonly runners: readonly AnnouncerRunner[]
  readonly links: () => readonly Link[]
  readonly diagnoser: Pick<ConflictDiagnoser, 'diagnose'>
}

/**
 * Conflicts are ignored for this long after a membership change: both sides of a healed partition may still
 * announce an address. Conflicts with a member that is still down are reported.
 */
const convergenceMs = 5000

/** Detects the faults that need no probing, by passing plans and announcer events to one detector per kind of fault. */
export class FaultDetector {
  readonly #clock: Clock
  readonly #membership: Membership | undefined
  readonly #runners: readonly AnnouncerRunner[]
  readonly #announcements: AnnouncementFaults
  readonly #unannounced: UnannouncedAddresses
  readonly #bgpSessions: BgpSessionFaults
  readonly #misplaced: MisplacedAddresses
  #plan: Plan | undefined
  /** Time of the last membership change. */
  #membersChangedAt: number
  #isClosed = false

  constructor(options: FaultDetectorOptions) {
    const { clock, membership, runners } = options
    this.#clock = clock
    this.#membership = membership
    this.#runners = runners
    this.#membersChangedAt = clock.now()
    membership?.events.on('membership:changed', this.#membersChanged)
    this.#announcements = new AnnouncementFaults({ ...options, plan: () => this.#plan })
    this.#unannounced = new UnannouncedAddresses(options)
    this.#bgpSessions = new BgpSessionFaults(options)
    const isExclusive = (address: string): boolean => layer2Runner(runners, address) !== undefined
    this.#misplaced = new MisplacedAddresses({ ...options, isExclusive })
  }

  readonly #membersChanged = (): void => {
    this.#membersChangedAt = this.#clock.now()
    const alive = this.#membership?.alive()
    this.#announcements.membersRejoined(name => alive?.has(name) === true)
  }

  /** Call with every plan, after it has been applied to the announcers. */
  update(plan: Plan): void {
    if (this.#isClosed) return
    this.#plan = plan
    this.#announcements.update(this.#runners)
    this.#bgpSessions.update()
    this.#unannounced.update(plan)
    this.#misplaced.update(plan)
  }

  /** Call when this node's interfaces have changed. */
  linksChanged(): void {
    if (!this.#isClosed) this.#misplaced.update()
  }

  /** Call when an announcer reports a state change of an advertisement. */
  changed(runner: AnnouncerRunner, status: AnnouncementStatus): void {
    if (this.#isClosed) return
    this.#announcements.changed(runner, status)
    this.#bgpSessions.changed(runner, status)
  }

  /** Call when an announcer detects a conflict. Announcers repeat the event while the conflict lasts. */
  conflict(conflict: AddressConflict): void {
    const isConverging =
      this.#membership !== undefined && this.#clock.now() - this.#membersChangedAt < convergenceMs
    const isDown = (name: string | undefined): boolean =>
      name !== undefined && this.#membership?.alive()?.has(name) === false
    if (!this.#isClosed) void this.#announcements.conflict(conflict, host => !isConverging || isDown(host))
  }

  /** Call when the fault report of any node has changed. */
  faultsChanged(): void {
    if (!this.#isClosed) this.#unannounced.peersChanged()
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#membership?.events.off('membership:changed', this.#membersChanged)
    this.#announcements[Symbol.dispose]()
    this.#unannounced[Symbol.dispose]()
    this.#bgpSessions[Symbol.dispose]()
    this.#misplaced[Symbol.dispose]()
  }
}
