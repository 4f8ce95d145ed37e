import type { Clock, MembershipState } from '@carillon/runtime'
import { sleep } from '@carillon/runtime/unstable'
import { checkTimeoutMs, type LivenessCheck } from './own-liveness.ts'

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
  /** Whether at most one peer counts as alive. */
  readonly hasOnePeer?: () => boolean
  readonly check: () => Promise<LivenessCheck>
  /** How long a check of an isolated node runs before another may start. */
  readonly overlapMs: () => number
  /** Whether peers send packets, but no heartbeats or responses. */
  readonly isMute?: () => boolean
  /** Called after a pause that needs a liveness check, with its length. */
  readonly resumed?: (pausedMs: number) => void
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
 * - `isolated` is set by a detector, or after unanswered checks. It ends the checks
 *   that a pause has started. A packet from a peer triggers a new check, whose success returns to `confirmed`.
 *
 * A check is outdated once a long pause has interrupted it, or another check has succeeded. Its result is then ignored.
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
  /** This node was mute when the last check started. */
  #wasMute = false
  #checkedAt = 0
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
    if (silentMs <= this.#options.toleratedMs() || !this.#options.hasPeers()) return
    this.#startVerifying(silentMs)
    this.#options.resumed?.(silentMs)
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

  /** Called when a peer is heard during an isolation. Checks may overlap, because TCP repeats a lost handshake only after a second. */
  onPeerHeard(): void {
    const { clock, overlapMs, isMute } = this.#options
    this.#peerHeard = true
    void this.#poll()
    if (this.#needsCheck && clock.now() - this.#checkedAt >= overlapMs() && !isMute?.()) void this.#check()
  }

  async #check(): Promise<LivenessCheck> {
    const epoch = this.#epoch
    this.#checkedAt = this.#options.clock.now()
    const result = await this.#options.check()
    if (result !== 'confirmed' || this.#stopped || epoch !== this.#epoch) return result
    this.#epoch++
    this.setState('confirmed')
    return result
  }

  get #needsCheck(): boolean {
    return !this.#stopped && (this.#isVerifying || (this.#peerHeard && this.#state === 'isolated'))
  }

  /** Repeats the liveness check until this node is confirmed or too many checks have gone unanswered. */
  async #poll(): Promise<void> {
    const { slowClock } = this.#options
    const epoch = this.#epoch
    if (this.#checkingSince === epoch) return
    this.#checkingSince = epoch
    try {
      for (let unanswered = 0; this.#needsCheck && epoch === this.#epoch;) {
        this.#peerHeard = false
        this.#wasMute = this.#options.isMute?.() ?? false
        const result = await this.#check()
        if (this.#stopped || epoch !== this.#epoch) return
        if (result === 'unanswered') unanswered++
        if (result === 'refuted') this.#peerHeard = true
        if (unanswered >= this.#allowedUnanswered) this.#onUnanswered()
        if (this.#needsCheck) await sleep(slowClock, retryMs)
      }
    } finally {
      if (this.#checkingSince === epoch) this.#checkingSince = undefined
    }
  }

  get #allowedUnanswered(): number {
    // A paused node serves no VIP, and peers that receive its heartbeats do not take over.
    // A check that fails at once proves less: the network may still be resuming.
    const hasTimedOut = this.#options.clock.now() - this.#checkedAt > checkTimeoutMs / 2
    if (this.#state === 'paused' && hasTimedOut) return 1
    // A further check would only query the same peer again, while a `silent` node holds no VIP.
    if (this.#state === 'isolated' && this.#options.hasOnePeer?.()) return 1
    return maxUnanswered
  }

  #onUnanswered(): void {
    if (this.#state !== 'isolated') this.setState('isolated')
    // If only UDP gets through, push/pull never succeeds, and responses throughout a check have to suffice.
    else if (this.#peerHeard && !this.#wasMute && !this.#options.isMute?.()) this.setState('confirmed')
  }
}
