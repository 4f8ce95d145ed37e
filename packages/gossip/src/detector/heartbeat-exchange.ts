import type { Clock } from '@carillon/runtime'
import { sameList } from '@carillon/runtime/unstable'
import type { WatchSettings } from '../profile.ts'
import type { MemberRecord } from '../swim/member-record.ts'
import type { Swim } from '../swim/swim.ts'
import type { MemberHeartbeats } from '../transport/transport.ts'
import { HeartbeatSchedule, heartbeat } from './heartbeat.ts'
import type { WatchList } from './watch-list.ts'
import type { WatchedMember } from './watched-member.ts'

/** A timer that fires more than this many milliseconds late indicates a process stall. */
export const stallThresholdMs = 3

/** Heartbeats that the socket sends and counts in native code, without waking JavaScript. */
interface Offload {
  readonly running: MemberHeartbeats
  /** The members whose heartbeats the socket counts, in the order of `seen().heard`. */
  readonly targets: readonly WatchedMember[]
  /** The values from which the offload was derived. It restarts when one of them changes. */
  readonly inputs: readonly unknown[]
  /** Number of heartbeats sent before the offload started. */
  readonly sent: number
}

interface HeartbeatExchangeOptions {
  readonly swim: Swim
  readonly list: WatchList
  readonly settings: WatchSettings
  readonly clock: Clock
  readonly isIsolated: () => boolean
  /** Reports when the socket last ran on time, and when it last counted a heartbeat. */
  readonly synced: (ranAt: number, heardAt: number) => void
  /** The offload sends with an outdated key, so `update` must be called. */
  readonly outdated: () => void
  /** The socket ended the offload `lateMs` ago, because a member is silent or the process was paused. */
  readonly ended: (lateMs: number) => void
}

/**
 * Sends this node's heartbeats. If the socket supports it, sending them and counting those of healthy members is
 * offloaded, so that a busy process stays audible and an idle process needs no timer. During an offload, the
 * timestamps of the watched members are stale until `sync` is called.
 */
export class HeartbeatExchange {
  readonly #options: HeartbeatExchangeOptions
  readonly #schedule: HeartbeatSchedule
  #offload: Offload | undefined

  constructor(options: HeartbeatExchangeOptions) {
    this.#options = options
    this.#schedule = new HeartbeatSchedule(options.settings.intervalMs, options.clock.now())
  }

  /** When to call `sendIfDue`. Infinity during an offload. */
  get dueAt(): number {
    return this.#offload ? Number.POSITIVE_INFINITY : this.#schedule.dueAt
  }

  /** Whether the socket watches for the silence of this member. */
  isOffloaded(target: WatchedMember): boolean {
    return this.#offload?.targets.includes(target) ?? false
  }

  sendIfDue(now: number): void {
    if (now < this.dueAt) return
    const [next] = this.#schedule.rotate(this.#receivers())
    this.#schedule.sent(now)
    if (next) this.#options.swim.options.transport.repeat(next, heartbeat)
  }

  /** See `HeartbeatSchedule.align`. */
  align(receivedAt: number): void {
    this.#schedule.align(receivedAt)
  }

  /** Updates timestamps and counters with the heartbeats that the socket has sent and received. */
  sync(): void {
    if (!this.#offload) return
    const { clock, list, synced, outdated } = this.#options
    const { running, targets, sent: before } = this.#offload
    const now = clock.now()
    if (running.isOutdated()) outdated()
    const { ranMs, dueMs, sent, heard } = running.seen()
    this.#schedule.resumeFrom(now - dueMs, before + sent)
    let heardAt = Number.NEGATIVE_INFINITY
    targets.forEach((target, i) => {
      const { ms = 0, count = 0 } = heard[i] ?? {}
      if (count === 0) return
      target.onOffloadedHeartbeat(now - ms, list.quietMs)
      heardAt = Math.max(heardAt, now - ms)
    })
    synced(now - ranMs, heardAt)
  }

  stopOffload(): void {
    // Stop before syncing, so that no heartbeat goes uncounted.
    this.#offload?.running.stop()
    this.sync()
    this.#offload = undefined
  }

  /**
   * Starts an offload, unless one with the same members is running.
   * @param countsHeartbeats false while the detector must see every packet
   */
  update(now: number, countsHeartbeats: boolean): void {
    const { swim, list, settings, ended } = this.#options
    const { intervalMs, alarmMs } = settings
    // Without peers, no silence would end the offload, and the detector must keep running to report an isolation.
    if (list.size === 0) {
      this.stopOffload()
      return
    }
    const from = [...list.all()].flatMap(target => {
      const { name, heartbeat: packet } = target
      const at = swim.members.get(name)
      const silence = target.silence(now)
      const isHealthy =
        countsHeartbeats && at?.liveness === 'alive' && silence < alarmMs && target.isTrusted(now)
      return isHealthy && packet ? [{ target, at, packet, heardMs: silence + list.quietMs }] : []
    })
    const receivers = this.#receivers()
    const inputs = [
      list.quietMs,
      ...receivers,
      ...from.flatMap(({ target, at, packet }) => [target, at, packet]),
    ]
    if (this.#offload && sameList(this.#offload.inputs, inputs) && !this.#offload.running.isOutdated()) return
    this.stopOffload()
    const running: MemberHeartbeats | undefined = swim.options.transport.heartbeats?.(
      {
        message: heartbeat,
        to: this.#schedule.rotate(receivers),
        from,
        intervalMs,
        dueMs: this.#schedule.dueAt - now,
        silenceMs: alarmMs + list.quietMs,
        lateMs: stallThresholdMs,
      },
      () => {
        this.stopOffload()
        ended(running?.seen().lateMs ?? 0)
      },
    )
    const targets = from.map(({ target }) => target)
    if (running) this.#offload = { running, targets, inputs, sent: this.#schedule.count }
  }

  #receivers(): readonly MemberRecord[] {
    const { swim, list, isIsolated } = this.#options
    return swim.own.isParticipating && !isIsolated()
      ? list.ownWatchers.flatMap(name => swim.members.get(name) ?? [])
      : []
  }
}
