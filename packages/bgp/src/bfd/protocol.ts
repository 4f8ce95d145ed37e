import type { Effect, Step, TimerEvent } from '@carillon/runtime/unstable'
import { detectionTime, jittered, transmitInterval } from './intervals.ts'
import { packetOf, remoteOf } from './packets.ts'
import type { Parameters, SessionState } from './session-state.ts'
import { desiredTimers, packetSent, pollAnswered, updateTimers } from './timers.ts'
import { nextState } from './transitions.ts'
import type { ControlPacket } from './wire/control.ts'
import { diagnostics } from './wire/diagnostic.ts'
import type { BfdState } from './wire/state.ts'

/** Events of a session. */
export type BfdEvent =
  | { readonly type: 'start' }
  /** A packet of this session that passed the checks of RFC 5880 section 6.8.6. */
  | { readonly type: 'packet'; readonly packet: ControlPacket }
  /** An echo packet of this session was received back. */
  | { readonly type: 'echo' }
  | { readonly type: 'configure'; readonly parameters: Parameters }
  /** The main thread is blocked. Unlike AdminDown, this makes the peer drop the routes. */
  | { readonly type: 'stall' }
  | { readonly type: 'close' }
  | TimerEvent

/** Why a session changed state. */
export type BfdCause =
  /** The Detection Time expired. */
  | 'silence'
  /** No echo packet came back for its detection time. */
  | 'echo'
  /** The peer signalled a state change. */
  | 'peer'
  /** The peer signalled AdminDown, which does not indicate a path failure (RFC 5882 section 3.2). */
  | 'peer-admin-down'
  /** The main thread was blocked for the stall timeout. */
  | 'stall'
  /** `close` was called. */
  | 'closed'

/** Outputs of a session. */
export type BfdOutput =
  | { readonly type: 'send'; readonly packet: ControlPacket }
  /** Send an echo packet. */
  | { readonly type: 'echo' }
  | { readonly type: 'changed'; readonly from: BfdState; readonly cause: BfdCause }
  | { readonly type: 'closed' }

type Timer = 'transmit' | 'detect' | 'echo' | 'echo-detect'

/**
 * A closing session sends up to `ADMIN_DOWNS` AdminDown packets, in case some are lost, at most
 * `ADMIN_DOWN_MS` apart (section 6.8.16).
 */
const ADMIN_DOWNS = 3
const ADMIN_DOWN_MS = 300

/**
 * After a host stall, such as a hypervisor pause, all timers have expired but packets may not have been
 * delivered yet. If the detection timer fires `LATE_MS` or more late, it is extended once by up to
 * `GRACE_MS`.
 */
const LATE_MS = 2
const GRACE_MS = 20

/** The initial state of a session. */
export function initialState(parameters: Parameters, discriminator: number): SessionState {
  const advertised = desiredTimers({ parameters, state: 'down' })
  return {
    parameters,
    discriminator,
    state: 'down',
    diagnostic: diagnostics.none,
    remote: undefined,
    advertisedTimers: advertised,
    timersInUse: advertised,
    poll: 'none',
    sentAt: undefined,
    transmitMs: undefined,
    detectAt: undefined,
    echo: 'off',
    echoingDiscriminator: undefined,
    adminDownsLeft: undefined,
  }
}

/**
 * Prepares the state from an exited worker thread for resumption. Its timers are gone, and its timestamps may
 * come from a different clock.
 */
export const resumedState = (session: SessionState): SessionState => ({
  ...session,
  sentAt: undefined,
  transmitMs: undefined,
  detectAt: undefined,
  echo: 'off',
})

/**
 * The state machine of one session, as a step function without I/O: RFC 5880 section 6.8 without
 * authentication. This side never requests Demand mode but honours the peer's. `random` supplies the jitter.
 */
export function bfdProtocol(
  random: () => number,
): (session: SessionState, event: BfdEvent, now: number) => Step<SessionState, BfdOutput> {
  return (session, event, now) => {
    const builder = new StepBuilder(session, now, random)
    switch (event.type) {
      case 'start':
        builder.start()
        break
      case 'packet':
        builder.receive(event.packet)
        break
      case 'echo':
        builder.echoReturned()
        break
      case 'configure':
        builder.configure(event.parameters)
        break
      case 'stall':
        builder.stall()
        break
      case 'close':
        builder.close()
        break
      case 'timer':
        builder.timerExpired(event.timer as Timer)
    }
    return builder.done()
  }
}

/** Computes one step: the new state and its effects. */
class StepBuilder {
  #session: SessionState
  readonly #now: number
  readonly #random: () => number
  readonly #effects: Effect<BfdOutput>[] = []
  /** Emitted after all other effects. */
  readonly #lastEffects: Effect<BfdOutput>[] = []

  constructor(session: SessionState, now: number, random: () => number) {
    this.#session = session
    this.#now = now
    this.#random = random
  }

  done(): Step<SessionState, BfdOutput> {
    return [this.#session, ...this.#effects, ...this.#lastEffects]
  }

  start(): void {
    if (this.#session.remote) this.#armDetection()
    if (this.#transmitInterval() !== undefined) this.#sendPeriodic()
    this.#echo()
  }

  receive(packet: ControlPacket): void {
    const before = this.#session
    this.#session = { ...before, remote: remoteOf(packet, before.remote) }
    // In AdminDown, discard the packet only after recording the remote state (section 6.8.6), which shows
    // whether the peer has seen our AdminDown.
    if (before.state === 'admin-down') return
    if (packet.final && before.poll === 'asked') this.#session = pollAnswered(this.#session)
    const state = nextState[before.state][packet.state]
    if (state !== before.state) {
      const diagnostic = { up: diagnostics.none, down: diagnostics.neighborDown, init: before.diagnostic }
      this.#enter(
        state,
        state === 'admin-down' ? before.diagnostic : diagnostic[state],
        packet.state === 'admin-down' ? 'peer-admin-down' : 'peer',
      )
      this.#sendPeriodic(packet.poll)
    } else {
      this.#session = updateTimers(this.#session)
      if (packet.poll) this.#send(true)
    }
    this.#scheduleTransmit()
    this.#armDetection()
    this.#echo()
  }

  echoReturned(): void {
    const { echo, remote } = this.#session
    if (echo === 'off') return
    this.#session = { ...this.#session, echo: 'answered', echoingDiscriminator: remote?.discriminator }
    this.#expectEcho()
  }

  configure(parameters: Parameters): void {
    if (this.#session.state === 'admin-down') return
    this.#session = updateTimers({ ...this.#session, parameters })
    this.#scheduleTransmit()
    this.#echo()
  }

  stall(): void {
    if (this.#session.state !== 'admin-down') this.#lost('stall', diagnostics.pathDown)
  }

  close(): void {
    if (this.#session.state === 'admin-down') return
    const known = this.#session.remote !== undefined
    const spacing = Math.min(ADMIN_DOWN_MS, this.#session.transmitMs ?? ADMIN_DOWN_MS)
    this.#disarm('detect')
    this.#enter('admin-down', diagnostics.adminDown, 'closed')
    this.#session = { ...this.#session, adminDownsLeft: known ? ADMIN_DOWNS : 0, transmitMs: spacing }
    this.#echo()
    this.#sendAdminDown()
  }

  timerExpired(timer: Timer): void {
    switch (timer) {
      case 'transmit':
        if (this.#session.adminDownsLeft !== undefined) this.#repeatAdminDown()
        else if (this.#transmitInterval() !== undefined) this.#sendPeriodic()
        break
      case 'detect':
        if (this.#grantGrace()) break
        this.#lost('silence', diagnostics.detectionTimeExpired)
        // After a detection time without packets the peer's discriminator is forgotten (section 6.8.1).
        this.#session = { ...this.#session, remote: undefined }
        this.#scheduleTransmit()
        break
      case 'echo':
        this.#emit({ type: 'echo' })
        this.#arm('echo', this.#jitter(this.#echoInterval()))
        break
      case 'echo-detect':
        this.#lost('echo', diagnostics.echoFailed)
    }
  }

  /** Extends the detection timer once if it fired late. Returns whether it did. */
  #grantGrace(): boolean {
    const { timersInUse, remote, detectAt } = this.#session
    if (!remote || detectAt === undefined || this.#now - detectAt < LATE_MS) return false
    this.#session = { ...this.#session, detectAt: undefined }
    this.#arm('detect', Math.min(GRACE_MS, detectionTime(timersInUse, remote, 1)))
    return true
  }

  #lost(cause: BfdCause, diagnostic: number): void {
    if (this.#session.state === 'down') return
    this.#enter('down', diagnostic, cause)
    this.#sendPeriodic()
    this.#echo()
  }

  #enter(state: BfdState, diagnostic: number, cause: BfdCause): void {
    const from = this.#session.state
    this.#session = updateTimers({ ...this.#session, state, diagnostic })
    this.#lastEffects.push({ do: 'emit', output: { type: 'changed', from, cause } })
  }

  /** Sends a packet in place of the next periodic one. */
  #sendPeriodic(final = false): void {
    this.#send(final)
    this.#session = {
      ...(final ? this.#session : packetSent(this.#session)),
      sentAt: this.#now,
      transmitMs: undefined,
    }
    this.#scheduleTransmit()
  }

  #sendAdminDown(): void {
    const { adminDownsLeft = 0, remote, transmitMs = ADMIN_DOWN_MS } = this.#session
    if (adminDownsLeft > 0) this.#send(false)
    this.#session = {
      ...this.#session,
      adminDownsLeft: adminDownsLeft - 1,
      remote: remote && { ...remote, state: 'down' },
    }
    if (adminDownsLeft > 1) this.#arm('transmit', transmitMs)
    else this.#end()
  }

  /**
   * Repeats AdminDown only while the peer still reports Up or Init. A peer such as BIRD may have removed its
   * session and would log each packet.
   */
  #repeatAdminDown(): void {
    const { remote } = this.#session
    if (remote?.state === 'up' || remote?.state === 'init') this.#sendAdminDown()
    else this.#end()
  }

  #end(): void {
    this.#disarm('transmit')
    this.#lastEffects.push({ do: 'emit', output: { type: 'closed' } })
  }

  /** Reschedules the next periodic packet if the interval has changed (section 6.8.3). */
  #scheduleTransmit(): void {
    const { sentAt, transmitMs } = this.#session
    const interval = this.#transmitInterval()
    if (interval === transmitMs) return
    this.#session = { ...this.#session, transmitMs: interval }
    if (interval === undefined) this.#disarm('transmit')
    else {
      const due = sentAt === undefined ? this.#now : sentAt + this.#jitter(interval)
      this.#arm('transmit', Math.max(0, due - this.#now))
    }
  }

  /** The transmit interval; undefined when no periodic packets are sent (section 6.8.7). */
  #transmitInterval(): number | undefined {
    const { timersInUse, parameters, poll, remote, state } = this.#session
    if (parameters.passive && remote === undefined) return undefined
    const released = remote?.demand && remote.state === 'up' && state === 'up' && poll === 'none'
    return released ? undefined : transmitInterval(timersInUse, remote)
  }

  /** Restarts the detection timer (section 6.8.4). */
  #armDetection(): void {
    const { timersInUse, remote } = this.#session
    if (!remote) return
    const ms = detectionTime(timersInUse, remote, remote.detectMultiplier)
    this.#session = { ...this.#session, detectAt: this.#now + ms }
    this.#arm('detect', ms)
  }

  /** Starts or stops the echo function (section 6.8.9). */
  #echo(): void {
    const { echo, parameters, remote, state } = this.#session
    const wanted = state === 'up' && parameters.echoMs > 0 && (remote?.requiredMinEchoRxMs ?? 0) > 0
    if (wanted === (echo !== 'off')) return
    this.#session = { ...this.#session, echo: wanted ? 'unanswered' : 'off' }
    if (wanted) {
      this.#arm('echo', 0)
      if (this.#session.echoingDiscriminator === remote?.discriminator) this.#expectEcho()
    } else {
      this.#disarm('echo')
      this.#disarm('echo-detect')
    }
  }

  /** Restarts the detection timer of the echo function (section 6.8.5). */
  #expectEcho(): void {
    this.#arm('echo-detect', this.#session.parameters.detectMultiplier * this.#echoInterval())
  }

  #echoInterval(): number {
    const { parameters, remote } = this.#session
    return Math.max(parameters.echoMs, remote?.requiredMinEchoRxMs ?? 0)
  }

  #jitter(ms: number): number {
    return jittered(ms, this.#session.parameters.detectMultiplier, this.#random())
  }

  #send(final: boolean): void {
    this.#emit({ type: 'send', packet: packetOf(this.#session, final) })
  }

  #emit(output: BfdOutput): void {
    this.#effects.push({ do: 'emit', output })
  }

  #arm(timer: Timer, ms: number): void {
    this.#effects.push({ do: 'arm', timer, ms })
  }

  #disarm(timer: Timer): void {
    this.#effects.push({ do: 'disarm', timer })
  }
}
