import type { LocalLag } from '../local-lag.ts'
import type { WatchSettings } from '../profile.ts'
import { isLive, type MemberRecord } from '../swim/member-record.ts'
import { compareAddresses, sameBytes } from '../swim/node-address.ts'
import type { Swim } from '../swim/swim.ts'
import { startupMs } from '../timeouts.ts'
import { Ring } from './ring.ts'
import type { SuspicionReports } from './suspicion-reports.ts'
import type { SuspicionTimeouts } from './suspicion-timeouts.ts'
import { WatchedMember } from './watched-member.ts'

/** Maximum number of members that one node watches. Matters only if few members can act as watchers. */
const maxWatched = 8

interface WatchListOptions {
  readonly swim: Swim
  readonly settings: WatchSettings
  readonly lag: LocalLag
  readonly reports: SuspicionReports
  readonly timeouts: SuspicionTimeouts
  /** Whether this node is isolated. */
  readonly isIsolated: () => boolean
}

/** Tracks the members that this node watches and the members that watch this node. Both are derived from the member table. */
export class WatchList {
  readonly #options: WatchListOptions
  readonly #watched = new Map<string, WatchedMember>()
  readonly #ring: Ring
  /** Members that this node suspected and that were then declared dead or left. Kept to measure their silence if they rejoin. */
  readonly #failed = new Map<string, WatchedMember>()
  /** Names of members whose state has changed since the last `refresh`. */
  readonly #changed = new Set<string>()
  /** The record of each member at its last change. */
  readonly #records = new Map<string, MemberRecord>()
  #ownWatchers: readonly string[] = []

  constructor(options: WatchListOptions) {
    this.#options = options
    this.#ring = new Ring(options.settings.watchers)
  }

  /** Whether this node has ever had a peer. */
  hadPeers = false

  get size(): number {
    return this.#watched.size
  }

  all(): IterableIterator<WatchedMember> {
    return this.#watched.values()
  }

  get(name: string): WatchedMember | undefined {
    return this.#watched.get(name)
  }

  watchersOf(name: string): readonly string[] {
    return this.#ring.watchersOf(name)
  }

  /** The watchers of a member, and the members that replace these watchers if they fail too. */
  successorsOf(name: string): readonly string[] {
    return this.#ring.watchersOf(name, 2 * this.#options.settings.watchers)
  }

  /** Names of the members that expect this node's heartbeats. */
  get ownWatchers(): readonly string[] {
    return this.#ownWatchers
  }

  /** Expected silence after a heartbeat, in milliseconds, while the sender serves its other watchers. */
  get quietMs(): number {
    return Math.max(0, this.#ownWatchers.length - 1) * this.#options.settings.intervalMs
  }

  /** Marks a member for the next `refresh`. Returns false if only its metadata or incarnation has changed. */
  changed(name: string): boolean {
    const [before, now] = [this.#records.get(name), this.#options.swim.members.get(name)]
    if (now) this.#records.set(name, now)
    else this.#records.delete(name)
    const isSame =
      before &&
      now?.liveness === before.liveness &&
      compareAddresses(now, before) === 0 &&
      sameBytes(now.vsn, before.vsn)
    if (!isSame) this.#changed.add(name)
    return !isSame
  }

  /** Applies the pending member changes to the ring and to the set of watched members. Returns false if there were none. */
  refresh(now: number): boolean {
    if (this.#changed.size === 0) return false
    const { swim } = this.#options
    for (const name of this.#changed) this.#updateRing(name, swim.members.get(name))
    this.#changed.clear()
    if (this.#ring.size > 1) this.hadPeers = true
    this.#ownWatchers = this.#ring.watchersOf(swim.name)
    const wanted = this.#ring.watchedBy(swim.name).slice(0, maxWatched)
    for (const name of this.#watched.keys()) if (!wanted.includes(name)) this.#watched.delete(name)
    for (const name of wanted) if (!this.#watched.has(name)) this.#watch(name, now)
    if (!swim.own.leaving) swim.dissemination.setRetransmitFactor(1 + this.#extraBroadcasts(wanted))
    return true
  }

  #updateRing(name: string, record: MemberRecord | undefined): void {
    const { swim, reports, timeouts, isIsolated } = this.#options
    if (record && isLive(record)) {
      // A suspect cannot act as a watcher.
      const watches = name === swim.name || (record.liveness === 'alive' && this.#hasDetector(record))
      this.#ring.set(name, watches)
      return
    }
    this.#ring.delete(name)
    reports.forget(name)
    const target = this.#watched.get(name)
    if (record && target?.suspected && !isIsolated()) this.#failed.set(name, target)
    if (record) return
    this.#failed.delete(name)
    timeouts.forget(name)
  }

  #watch(name: string, now: number): void {
    const { swim, settings, timeouts, lag } = this.#options
    const failed = this.#failed.get(name)
    if (failed) timeouts.silenceEnded(failed, now)
    this.#failed.delete(name)
    // Pings to different members are spread over the interval.
    const silentSince = this.#silentSince(name, now)
    const pingedAt = Math.min(silentSince, now - swim.options.random() * settings.intervalMs)
    this.#watched.set(name, new WatchedMember(name, Math.min(now, silentSince), pingedAt, silentSince, lag))
  }

  /**
   * When the silence of a newly watched member starts. A member that has just joined may be slow to respond. Any
   * other member is pinged at once unless this node lags, because it may have failed with its previous watchers. A
   * suspect has been silent already.
   */
  #silentSince(name: string, now: number): number {
    const { swim, settings, lag } = this.#options
    const { liveness, since = 0 } = swim.members.get(name) ?? {}
    if (liveness === 'suspect') return now - settings.alarmMs
    return (
      now +
      Math.max(
        Math.min(0, lag.ms - settings.intervalMs),
        since + lag.stretch(startupMs) - swim.options.clock.now(),
      )
    )
  }

  /** Whether a member runs the fast failure detector, which it advertises by the same delegate version range as this node. */
  #hasDetector({ vsn }: MemberRecord): boolean {
    const localVsn = this.#options.swim.options.vsn
    return vsn[3] === localVsn[3] && vsn[4] === localVsn[4]
  }

  /**
   * Extra retransmissions that this node takes on, as an addend to the retransmit factor. Plain memberlist
   * nodes piggyback broadcasts on their acks. Since watchers ping them often, they spend most of their
   * transmissions on their watchers, which have to make up for that.
   */
  #extraBroadcasts(watched: readonly string[]): number {
    let share = 0
    for (const name of watched) {
      const record = this.#options.swim.members.get(name)
      if (record && !this.#hasDetector(record)) share += 1 / this.#ring.watchersOf(name).length
    }
    return share
  }
}
