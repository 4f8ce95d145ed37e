import { msUntilAligned } from '@carillon/runtime/unstable'
import type { LocalLag } from '../local-lag.ts'
import type { WatchSettings } from '../profile.ts'
import { sameBytes } from '../swim/node-address.ts'
import { oneWayMs, proofIntervalMs, proofTimeoutMs } from '../timeouts.ts'
import { copyOf } from '../wire/copy.ts'

/** Time for which watching is suspended if a member responds only over TCP, in milliseconds. SWIM's probes continue. */
const streamOnlyMs = 1000
/** Consecutive TCP-only responses after which UDP is considered blocked. Fewer may be caused by packet loss. */
const streamAcksNeeded = 3

/** Evidence that a member is alive: a `heartbeat`, a UDP `ack`, an ack over TCP (`stream`), or any `other` packet. */
export type LifeSign = 'heartbeat' | 'ack' | 'stream' | 'other'

/** The state of one watched member: when it was last heard, and how far the escalation has got. Times are in milliseconds. */
export class WatchedMember {
  readonly name: string
  /** Send times of the last direct ping and the last indirect ping. */
  pingedAt: number
  pingedIndirectlyAt: number = Number.NEGATIVE_INFINITY
  /** Number of TCP pings during the current silence. */
  streamPings = 0
  /** The member's host accepted a connection during the current silence, so only the process is stalled. */
  hostResponds = false
  /** Round-trip time of the last routine ping. */
  rttMs = 0
  /** The time that the member got to start, or its path to recover, before the current silence started to count. */
  graceMs: number
  suspected = false
  suspectedAt = 0
  /** A peer's request for an indirect ping started the silence before this node expected the next heartbeat. */
  isReportedSilent = false
  readonly #lag: LocalLag
  #lastSignAt: number
  #respondedAt: number
  /** Start of the silence. Lies in the future after a heartbeat, because the next heartbeats go to the other watchers. */
  #heardAt: number
  #heartbeatAt = Number.NEGATIVE_INFINITY
  /** Silence before this time is ignored, because the member had just started or this node could not receive. */
  #ignoredUntil: number
  /** Silence before this time is ignored, because UDP is blocked but the member responds over TCP. */
  streamOnlyUntil = 0
  #streamAcks = 0
  #proofDueAt = 0
  /** Send time of the first ping since `#proofDueAt`. */
  #challengedAt = Number.POSITIVE_INFINITY
  /** The last raw heartbeat packet. `#isRepeated` is whether the packet before it was identical. */
  #heartbeat: Uint8Array | undefined
  #isRepeated = false

  constructor(name: string, now: number, pingedAt: number, ignoredUntil: number, lag: LocalLag) {
    this.#lag = lag
    this.name = name
    this.pingedAt = pingedAt
    this.#lastSignAt = now
    this.#respondedAt = now
    this.#heardAt = now
    this.#ignoredUntil = ignoredUntil
    this.graceMs = ignoredUntil - now
    this.onProof(now)
  }

  /** Records an ack for a ping of this node. The due times are aligned, so that all challenges share one wake-up. */
  onProof(now: number): void {
    if (this.pingedAt === this.#challengedAt) this.rttMs = now - this.pingedAt
    this.#proofDueAt = now + msUntilAligned(proofIntervalMs, now)
    this.#challengedAt = Number.POSITIVE_INFINITY
  }

  onPing(now: number): void {
    this.pingedAt = now
    if (now >= this.#proofDueAt) this.#challengedAt = Math.min(this.#challengedAt, now)
  }

  /** Time of the next ping that heartbeats cannot postpone. */
  get challengeDueAt(): number {
    return Math.max(this.#proofDueAt, this.pingedAt + this.#lag.stretch(proofTimeoutMs / 3))
  }

  /** Whether packets from the member's address count as signs of life. */
  isTrusted(now: number, sign?: LifeSign): boolean {
    return (
      now - this.#challengedAt < this.#lag.stretch(proofTimeoutMs) &&
      (sign !== 'other' || now - this.#respondedAt < this.#lag.stretch(oneWayMs))
    )
  }

  get silentSince(): number {
    return Math.max(this.#heardAt, this.#ignoredUntil, this.streamOnlyUntil)
  }

  silence(now: number): number {
    return now - this.silentSince
  }

  /** As `silence`, but a grace period ends with the first sign of life. */
  unheardMs(now: number): number {
    return this.graceMs === 0 && now < this.#ignoredUntil ? now - this.#heardAt : this.silence(now)
  }

  /** Whether the member has recently sent a heartbeat. */
  isHeard(now: number, { accuseMs }: WatchSettings): boolean {
    return now - this.#heartbeatAt < accuseMs
  }

  /**
   * Time of the next routine ping. A heartbeat postpones it until
   * the next heartbeat is overdue. An ack does not, because it may have been delayed.
   */
  pingDueAt({ intervalMs, alarmMs }: WatchSettings): number {
    const overdueAt = Math.max(this.pingedAt + intervalMs, this.#heartbeatAt + alarmMs, this.#heardAt)
    return Math.min(overdueAt, this.challengeDueAt)
  }

  /**
   * The member's raw heartbeat packet. Undefined if the packets differ.
   */
  get heartbeat(): Uint8Array | undefined {
    return this.#isRepeated ? this.#heartbeat : undefined
  }

  /** Records a raw heartbeat packet. `packet` is valid only during the call. */
  onHeartbeat(packet: Uint8Array): void {
    this.#isRepeated = this.#heartbeat !== undefined && sameBytes(this.#heartbeat, packet)
    if (!this.#isRepeated) this.#heartbeat = copyOf(packet)
  }

  /** Records a heartbeat that the socket counted at time `at`. The next heartbeat is not expected for `quietMs`. */
  onOffloadedHeartbeat(at: number, quietMs: number): void {
    if (at > this.#lastSignAt) this.onLifeSign('heartbeat', at, quietMs)
  }

  onLifeSign(sign: LifeSign, now: number, quietMs = 0): void {
    this.#lastSignAt = now
    this.#heardAt = Math.max(this.#heardAt, now + quietMs)
    if (sign !== 'other') this.#respondedAt = now
    if (sign === 'heartbeat') this.#heartbeatAt = Math.max(this.#heartbeatAt, now + quietMs)
    // A member that cannot receive UDP still sends pings and gossip.
    if (sign !== 'other') this.#updateStreamOnly(sign, now)
    this.pingedIndirectlyAt = Number.NEGATIVE_INFINITY
    this.graceMs = 0
    this.streamPings = 0
    this.hostResponds = false
    this.suspected = false
    this.isReportedSilent = false
  }

  #updateStreamOnly(sign: LifeSign, now: number): void {
    // Several TCP pings of one silence may be acknowledged. Count only the first ack.
    const ended = this.streamPings > 0 ? 1 : 0
    this.#streamAcks = sign === 'stream' ? this.#streamAcks + ended : 0
    // UDP is blocked: more pings would not help.
    this.streamOnlyUntil = this.#streamAcks >= streamAcksNeeded ? now + streamOnlyMs : 0
  }

  /** A peer gets no response from the member. Backdates the silence to the last sign of life, by at most `ms`. */
  onSilenceReported(now: number, ms: number): void {
    const since = Math.max(this.#lastSignAt, now - ms)
    if (this.#heardAt > since) this.isReportedSilent = true
    this.#heardAt = Math.min(this.#heardAt, since)
    this.#heartbeatAt = Math.min(this.#heartbeatAt, since)
  }

  /** Shortens the silence by `ms` during which this process could not receive. */
  discount(ms: number, now: number): void {
    this.#heardAt = Math.min(Math.max(now, this.#heardAt), this.#heardAt + ms)
    this.#challengedAt += ms
    this.#respondedAt += ms
  }

  /** Ignores all silence so far, and for another `graceMs`. TCP pings that have failed are repeated. */
  reset(now: number, graceMs = 0): void {
    if (now + graceMs >= this.#ignoredUntil) this.graceMs = graceMs
    this.#ignoredUntil = Math.max(this.#ignoredUntil, now + graceMs)
    if (!this.hostResponds) this.streamPings = 0
  }
}
