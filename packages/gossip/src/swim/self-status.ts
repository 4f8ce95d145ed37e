import type { Clock, MembershipState } from '@carillon/runtime'
import { sleep } from '@carillon/runtime/unstable'
import type { LivenessCheck } from './own-liveness.ts'

/** Delay between liveness checks, in milliseconds. */
const retryMs = 50
/** Number of unanswered checks after which this node is isolated. */
const maxUnanswered = 4

interface SelfStatusOptions {
  readonly clock: Clock
  /** A clock whose timers are stretched during an overload. */
  readonly slowClock: Clock
  /** Longest process pause that needs no liveness check, in milliseconds. */
  readonly toleratedMs: () => number
  /** Pause after which peers can have declared this node dead, in milliseconds. */
  readonly failoverMs: () => number
  /** Whether the member table or the join list has any peer. */
  readonly hasPeers: () => boolean
  readonly check: () => Promise<LivenessCheck>
  /** Whether peers send packets, but no heartbeats or responses. */
  readonly isMute?: () => boolean
  readonly changed: (state: MembershipState, before: MembershipState) => void
}

/**
 * Tracks this node's membership state, that is, whether it can trust that peers consider it alive.
 *
 * - `confirmed` is the normal state. After a process pause longer than `toleratedMs`, this node stays
 *   confirmed while it runs liveness checks against its peers.
 * - `paused` is entered when the pause plus the time spent verifying reaches `failoverMs`, or when a peer
 *   turns out to have declared this node dead. Its VIPs may have failed over. A successful check returns to
 *   `confirmed`.
 * - `isolated` is set by a detector, or after `maxUnanswered` unanswered checks. It ends the checks
 *   that a pause has started. A packet from a peer triggers a new check, whose success returns to `confirmed`.
 *
 * A check is outdated once a long pause has interrupted it, or once a mute node gets responses again. A new check
 * then starts at once, and the result of the old one is ignored.
 */
export class SelfStatus {
  readonly #options: SelfStatusOptions
  #state: MembershipState = 'confirmed'
  /** Last time at which this process is known to have been running. */
  #ranAt: number | undefined
  /** A process pause was detected, and no liveness check has settled it yet. */
  #isVerifying = false
  #resumedAt = Number.NEGATIVE_INFINITY
  /** The value of `#epoch` when the running checks started. */
  #checkingSince: number | undefined
  /** A peer was heard since the last check started. */
  #peerHeard = false
  /** This node was mute when the last check started, so that check probably waits for a lost TCP handshake. */
  #wasMute = false
  /** Incremented when the running check becomes outdated. */
  #epoch = 0
  #cancel: (() => void) | undefined
  #stopped = false

  constructor(options: SelfStatusOptions) {
    this.#options = options
  }

  get state(): MembershipState {
    return this.#state
  }

  /** Whether this node is verifying its membership after a process pause. */
  get isVerifying(): boolean {
    return this.#isVerifying
  }

  /** End of the latest pause that needed a liveness check. */
  get resumedAt(): number {
    return this.#resumedAt
  }

  /** Whether a peer may have taken over. Correct even if the end of a pause has not been detected yet. */
  get mayBeReplaced(): boolean {
    return (
      this.#state === 'paused' || (this.#silentMs() >= this.#options.failoverMs() && this.#options.hasPeers())
    )
  }

  #silentMs(): number {
    return this.#ranAt === undefined ? 0 : this.#options.clock.now() - this.#ranAt
  }

  stop(): void {
    this.#stopped = true
    this.#cancel?.()
  }

  setState(state: MembershipState): void {
    if (state !== 'paused') this.#isVerifying = false
    const before = this.#state
    if (state === before) return
    this.#state = state
    this.#options.changed(state, before)
  }

  /** Records that the process is running. Must be called periodically, since a gap counts as a pause. */
  noteRunning(): void {
    const silentMs = this.#silentMs()
    this.#ranAt = this.#options.clock.now()
    if (silentMs > this.#options.toleratedMs() && this.#options.hasPeers()) this.#startVerifying(silentMs)
  }

  /** Records that the process ran without a pause until `at`. */
  ranUntil(at: number): void {
    this.#ranAt = Math.max(at, this.#ranAt ?? at)
  }

  /** Stays `paused` until a new liveness check succeeds. Called when this node rejoins after a stall of the main thread. */
  reconfirm(): void {
    this.#startVerifying(Number.POSITIVE_INFINITY)
  }

  /** Called when a peer has declared this node dead, or has had the time to do so. */
  declaredDead(): void {
    if (this.#isVerifying) this.setState('paused')
  }

  #startVerifying(silentMs: number): void {
    const { clock, slowClock, failoverMs } = this.#options
    const leftMs = failoverMs() - silentMs
    // An isolated node cannot reach its peers anyway.
    if (leftMs > 0 && this.#state === 'isolated') return
    this.#isVerifying = true
    this.#resumedAt = clock.now()
    this.#cancel?.()
    if (leftMs > 0) this.#cancel = slowClock.after(leftMs, () => this.declaredDead())
    else {
      this.#epoch++
      this.setState('paused')
    }
    void this.#poll()
  }

  /** Called when a peer is heard during an isolation. Starts the checks that can end the isolation. */
  onPeerHeard(): void {
    this.#peerHeard = true
    if (this.#wasMute && !this.#options.isMute?.()) this.#epoch++
    void this.#poll()
  }

  get #needsCheck(): boolean {
    return !this.#stopped && (this.#isVerifying || (this.#peerHeard && this.#state === 'isolated'))
  }

  /** Repeats the liveness check until this node is confirmed or `maxUnanswered` checks have gone unanswered. */
  async #poll(): Promise<void> {
    const { slowClock } = this.#options
    const epoch = this.#epoch
    if (this.#checkingSince === epoch) return
    this.#checkingSince = epoch
    try {
      for (let unanswered = 0; this.#needsCheck; ) {
        this.#peerHeard = false
        this.#wasMute = this.#options.isMute?.() ?? false
        const result = await this.#options.check()
        if (this.#stopped || epoch !== this.#epoch) return
        if (result === 'unanswered') unanswered++
        if (result === 'refuted') this.#peerHeard = true
        if (result === 'confirmed') this.setState('confirmed')
        else if (unanswered >= maxUnanswered) this.#onUnanswered()
        if (this.#needsCheck) await sleep(slowClock, retryMs)
      }
    } finally {
      if (this.#checkingSince === epoch) this.#checkingSince = undefined
    }
  }

  #onUnanswered(): void {
    if (this.#state !== 'isolated') this.setState('isolated')
    // If only UDP gets through, push/pull never succeeds, and responses throughout a check have to suffice.
    else if (this.#peerHeard && !this.#wasMute && !this.#options.isMute?.()) this.setState('confirmed')
  }
}
