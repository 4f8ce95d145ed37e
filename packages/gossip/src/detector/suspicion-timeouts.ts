import type { LocalLag } from '../local-lag.ts'
import type { WatchSettings } from '../profile.ts'
import { AdaptiveTimeout } from './adaptive-timeout.ts'
import type { WatchedMember } from './watched-member.ts'

/**
 * How long a member may be silent before it is suspected. A host that is down accepts no TCP connection and
 * gets the short `accuseMs`. If the host accepts connections, only the process is stalled, which is common
 * under CPU load, and the member gets the longer `stalledMs`. Only that timeout grows with the local lag: a
 * kernel accepts connections without delay, so a host that is down is detected as fast during an overload.
 */
export class SuspicionTimeouts {
  readonly #hostDown: AdaptiveTimeout
  readonly #processStalled: AdaptiveTimeout
  readonly #lag: LocalLag
  readonly #alarmMs: number
  readonly #accuseMs: number

  constructor({ alarmMs, accuseMs, stalledMs = accuseMs }: WatchSettings, lag: LocalLag) {
    this.#lag = lag
    this.#alarmMs = alarmMs
    this.#accuseMs = accuseMs
    this.#hostDown = new AdaptiveTimeout(accuseMs)
    this.#processStalled = new AdaptiveTimeout(Math.max(accuseMs, stalledMs))
  }

  of(member: WatchedMember, now: number): number {
    // During an overload, a ping and its ack each wait for a CPU, which is no latency of the path.
    const rttMs = member.rttMs - 2 * this.#lag.ms
    const ms = this.#for(member).of(member.name, now, this.#alarmMs + 2 * rttMs)
    // A grace period already allows for a slow or lossy path.
    if (!member.hostResponds) return Math.max(this.#accuseMs, ms - member.graceMs)
    // The process could have responded during the grace period, unless the path has only just recovered.
    return this.#lag.stretch(ms) - Math.min(member.graceMs, (2 * ms) / 3)
  }

  silenceEnded(member: WatchedMember, now: number): void {
    this.#for(member).silenceEnded(member.name, member.silence(now), now)
  }

  forget(name: string): void {
    this.#hostDown.forget(name)
    this.#processStalled.forget(name)
  }

  #for({ hostResponds }: WatchedMember): AdaptiveTimeout {
    return hostResponds ? this.#processStalled : this.#hostDown
  }
}
