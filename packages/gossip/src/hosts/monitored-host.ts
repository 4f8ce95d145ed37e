import type { Endpoint } from '@carillon/runtime'

/** Base ack timeout in milliseconds, to which `slackMs` is added. */
const ackTimeoutMs = 25
/** Cap on round-trip samples, in milliseconds. Longer samples indicate a stall, not latency. */
const maxRttMs = 250
/** Decay of the peak round-trip time per ack. */
const rttDecay = 0.97

/** Progress of the probing of a silent host. */
export interface HostProbe {
  readonly since: number
  /** How long the silence must last before the host is declared dead, in milliseconds. */
  readonly timeoutMs: number
  /** Number of probe rounds so far. */
  rounds: number
  /** Time of the last TCP connection attempt. */
  connectedAt: number
}

/** The state of one monitored host. Times are in milliseconds. */
export class MonitoredHost {
  readonly name: string
  /** The gossip endpoint of the host's speaker. */
  readonly at: Endpoint
  /** Set if the host has no running speaker, or if the speaker's acks carry broadcasts, which frequent pings would use up. */
  isPingedSlowly = true
  /** The host's speaker notifies the monitor when a peer falls silent. */
  reportsSilentPeers = false
  /** The silence that the speaker's gossip profile tolerates. Undefined until it acknowledges a direct ping. */
  toleratedSilenceMs: number | undefined
  /** Another speaker has reported this host as silent. */
  isReportedSilent = false
  /** Set while the host is silent. */
  probe: HostProbe | undefined
  isDead = false
  /** When the host last responded again after it was declared dead. */
  recoveredAt: number = Number.NEGATIVE_INFINITY
  /** Whether the speaker has acknowledged a ping since the host was last declared dead. */
  hasSpeaker = false
  /** Whether the host has ever responded. */
  isKnown = false
  /** Send time of the newest probe that the host has responded to. */
  #lastAckedSentAt = Number.NEGATIVE_INFINITY
  #pingedAt = Number.NEGATIVE_INFINITY
  /** Send time of the oldest ping that is still pending. */
  #pendingSince: number | undefined
  #peakRttMs = 0

  constructor(name: string, at: Endpoint) {
    this.name = name
    this.at = at
  }

  get pingedAt(): number {
    return this.#pingedAt
  }

  /** Whether an ack is pending. */
  get isAckPending(): boolean {
    return this.#pendingSince !== undefined
  }

  /** Extra time allowed for a response: twice the recent peak round-trip time. */
  get slackMs(): number {
    return 2 * this.#peakRttMs
  }

  onPingSent(now: number): void {
    this.#pingedAt = now
    this.#pendingSince ??= now
  }

  /** Records the ack of a direct or indirect ping. */
  onAck(pingedAt: number, now: number): void {
    this.hasSpeaker = true
    this.#peakRttMs = Math.max(Math.min(now - pingedAt, maxRttMs), this.#peakRttMs * rttDecay)
    this.onResponse(pingedAt)
    if (this.#pingedAt > pingedAt) this.#pendingSince = this.#pingedAt
  }

  /** Records any response, including a refused connection. */
  onResponse(pingedAt: number): void {
    this.isKnown = true
    this.isReportedSilent = false
    this.#lastAckedSentAt = Math.max(this.#lastAckedSentAt, pingedAt)
    this.#pendingSince = undefined
  }

  /** Whether an ack is overdue, or another speaker has reported the host as silent. */
  isSilent(now: number): boolean {
    if (this.isReportedSilent) return true
    return this.#pendingSince !== undefined && now - this.#pendingSince >= ackTimeoutMs + this.slackMs
  }

  /** Whether the host is not silent and has responded to a probe sent at or after `time`. */
  hasRespondedSince(time: number): boolean {
    return !this.probe && this.#lastAckedSentAt >= time
  }
}
