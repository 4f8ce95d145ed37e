import type { AddressConflict } from '@carillon/model'
import type { Clock } from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'
import type { OwnedAddress } from '../owned.ts'

/** Minimum interval between reports, and between defences, of an address: DEFEND_INTERVAL of RFC 5227 section 1.1. */
export const DEFEND_INTERVAL_MS = 10_000

/**
 * Delay between the first claim and the first defence. In a failover, the old owner learns from the cluster
 * within this time that it must withdraw the address, and so never defends it.
 */
export const DEFEND_AFTER_MS = 500

/** A host that claimed an address repeatedly is considered to have stopped after this long without a claim. */
const STOPPED_MS = 3000

/** Delay before the probe is repeated, in case the probe or its reply was lost. */
const PROBE_RETRY_MS = 1000

/** A claim within this time after a probe counts as the reply. */
const REPLY_MS = 100

/** A conflict is over after this long without a claim. */
export const CONFLICT_OVER_MS = 60_000

interface Conflict {
  mac: string
  interface: string
  lastSeen: number
  /** Time of the latest probe. Undefined during a grace period. */
  probedAt: number | undefined
  /** Time of the latest report. Undefined until a claim after the grace period confirms the conflict. */
  reportedAt: number | undefined
  cancel: () => void
  /** Undefined until the first defence. */
  defendedAt: number | undefined
  readonly defence: Debounce
}

/** The actions and notifications of a `ConflictTracker`. */
export interface ConflictListener {
  /** Sends a probe for the address on the named interface. */
  probe(owned: OwnedAddress, interfaceName: string): void
  /**
   * Announces the address again on the named interface, since neighbours may have cached the other host's MAC
   * address. Called shortly after the first claim, then at most every `DEFEND_INTERVAL_MS`.
   */
  defend(owned: OwnedAddress, interfaceName: string): void
  /** Reports a new conflict, or an ongoing conflict at most every `DEFEND_INTERVAL_MS`. */
  reported(owned: OwnedAddress, conflict: AddressConflict, isNew: boolean): void
  /** A reported conflict has ended. */
  ended(owned: OwnedAddress): void
}

/**
 * Decides which foreign claims are address conflicts (RFC 5227 section 2.4), and rate-limits reports
 * and defences.
 *
 * The first claim starts a grace period, after which the address is probed. A reply confirms the conflict, which
 * is then reported. A later claim does so after another grace period. An unconfirmed claim is forgotten after
 * `DEFEND_INTERVAL_MS`: it came from a former owner, such as a node that rejoined the cluster. A confirmed conflict
 * ends after `CONFLICT_OVER_MS` without a claim, or by `recheck`. Defences run on their own timer and do not wait for confirmation.
 */
export class ConflictTracker {
  readonly #clock: Clock
  readonly #graceMs: number
  readonly #listener: ConflictListener
  readonly #ongoing = new Map<OwnedAddress, Conflict>()

  constructor(clock: Clock, graceMs: number, listener: ConflictListener) {
    this.#clock = clock
    this.#graceMs = graceMs
    this.#listener = listener
  }

  /** The confirmed conflict of an address, if any. */
  of(owned: OwnedAddress): AddressConflict | undefined {
    const conflict = this.#ongoing.get(owned)
    if (conflict?.reportedAt === undefined) return undefined
    return { address: owned.text, interface: conflict.interface, mac: conflict.mac }
  }

  /** Records a claim by another host. `mac` is a function so that a flood of claims does not format a MAC address each time. */
  recordForeignClaim(owned: OwnedAddress, interfaceName: string, mac: () => string): void {
    const now = this.#clock.now()
    const known = this.#ongoing.get(owned)
    if (!known) {
      // Grace period: during a failover, the new owner announces the address before the old owner has
      // withdrawn it.
      const cancel = this.#clock.after(this.#graceMs, () => this.#probe(owned, conflict))
      const conflict: Conflict = {
        mac: mac(),
        interface: interfaceName,
        lastSeen: now,
        probedAt: undefined,
        reportedAt: undefined,
        cancel,
        defendedAt: undefined,
        defence: new Debounce(this.#clock, () => this.#defendIfStopped(owned, conflict)),
      }
      this.#ongoing.set(owned, conflict)
      conflict.defence.within(Math.min(this.#graceMs, DEFEND_AFTER_MS))
      return
    }
    known.lastSeen = now
    this.#defendAgain(owned, known)
    const { probedAt, reportedAt } = known
    if (probedAt === undefined) return
    if (reportedAt !== undefined && now - reportedAt < DEFEND_INTERVAL_MS) return
    known.mac = mac()
    known.interface = interfaceName
    known.cancel()
    if (reportedAt !== undefined || now - probedAt < REPLY_MS) {
      this.#report(owned, known)
      return
    }
    // This claim is no reply to a probe. The rejoined node may be taking the address back.
    known.probedAt = undefined
    known.cancel = this.#clock.after(this.#graceMs, () => {
      known.probedAt = probedAt
      this.#report(owned, known)
    })
  }

  /** Ends a conflict whose cause has probably ended, and starts a new grace period. If the probe then gets a reply, the conflict is reported again. */
  recheck(owned: OwnedAddress): void {
    const conflict = this.#ongoing.get(owned)
    if (!conflict) return

    // The peer's last announcement may have crossed that of this node, and the peer is about to stop accepting the traffic.
    const isUndefended = conflict.defendedAt === undefined || conflict.defendedAt < conflict.lastSeen
    if (isUndefended) this.#defend(owned, conflict)

    const wasReported = conflict.reportedAt !== undefined
    // A probe is already testing this claim, and only another claim can lead to a report.
    if (!wasReported && conflict.probedAt !== undefined) return

    conflict.cancel()
    conflict.probedAt = undefined
    conflict.reportedAt = undefined
    conflict.cancel = this.#clock.after(this.#graceMs, () => this.#probe(owned, conflict))
    if (wasReported) this.#listener.ended(owned)
  }

  /** Forgets an address that this node no longer owns. */
  release(owned: OwnedAddress): void {
    const conflict = this.#ongoing.get(owned)
    conflict?.cancel()
    conflict?.defence.cancel()
    this.#ongoing.delete(owned)
  }

  #defendIfStopped(owned: OwnedAddress, conflict: Conflict): void {
    const leftMs = conflict.lastSeen + STOPPED_MS - this.#clock.now()
    if (conflict.defendedAt !== undefined && leftMs > 0) conflict.defence.within(leftMs)
    else this.#defend(owned, conflict)
  }

  /**
   * Handles a repeated claim. If a defence is not allowed yet, schedules it, so that the last claim is always
   * followed by a defence.
   */
  #defendAgain(owned: OwnedAddress, conflict: Conflict): void {
    if (conflict.defendedAt === undefined) return
    const remainingMs = conflict.defendedAt + DEFEND_INTERVAL_MS - this.#clock.now()
    if (remainingMs <= 0) this.#defend(owned, conflict)
    else conflict.defence.within(remainingMs)
  }

  #defend(owned: OwnedAddress, conflict: Conflict): void {
    conflict.defence.cancel()
    conflict.defendedAt = this.#clock.now()
    this.#listener.defend(owned, conflict.interface)
  }

  #probe(owned: OwnedAddress, conflict: Conflict, isRetry = false): void {
    conflict.probedAt = this.#clock.now()
    this.#listener.probe(owned, conflict.interface)
    conflict.cancel = isRetry
      ? this.#clock.after(DEFEND_INTERVAL_MS - PROBE_RETRY_MS, () => this.#ongoing.delete(owned))
      : this.#clock.after(PROBE_RETRY_MS, () => this.#probe(owned, conflict, true))
  }

  #report(owned: OwnedAddress, conflict: Conflict): void {
    const isNew = conflict.reportedAt === undefined
    conflict.reportedAt = this.#clock.now()
    this.#scheduleEnd(owned, conflict)
    const { mac, interface: name } = conflict
    this.#listener.reported(owned, { address: owned.text, interface: name, mac }, isNew)
  }

  /** Schedules the end of the conflict. Halfway there, probes once, because a silent host may still hold the address. */
  #scheduleEnd(owned: OwnedAddress, conflict: Conflict): void {
    const quietMs = (): number => this.#clock.now() - conflict.lastSeen
    const probeMs = CONFLICT_OVER_MS / 2
    const dueMs = quietMs() < probeMs ? probeMs : CONFLICT_OVER_MS
    conflict.cancel = this.#clock.after(Math.ceil(dueMs - quietMs()), () => {
      if (quietMs() >= CONFLICT_OVER_MS) {
        this.#ongoing.delete(owned)
        this.#listener.ended(owned)
        return
      }
      if (quietMs() >= probeMs) this.#listener.probe(owned, conflict.interface)
      this.#scheduleEnd(owned, conflict)
    })
  }
}
