import { CarillonError } from '@carillon/runtime'
import { backOffMs, type Effect, msUntilAligned, type Step } from '@carillon/runtime/unstable'
import { notification } from '../wire/fault.ts'
import { notificationCodes } from '../wire/iana.ts'
import { describeNotification } from '../wire/index.ts'
import type { NotificationMessage, OpenMessage } from '../wire/message.ts'
import { hardResetReason } from '../wire/notification.ts'
import { adviceOn } from './advice.ts'
import { jittered, retryMs } from './back-off.ts'
import type { FsmTimer, OpenParameters } from './event.ts'
import { negotiate, type PeerRestart } from './negotiated.ts'
import { openOf } from './open.ts'
import type { FsmOutput } from './output.ts'
import { type BackOff, type FsmSettings, largeHoldMs, stableMs } from './settings.ts'
import type { Established, FsmState, OpenConfirm } from './state.ts'

/** The inputs of a transition other than the state and the event. */
export interface Context {
  readonly settings: FsmSettings
  /** 0 <= x < 1 */
  readonly random: () => number
  readonly now: number
}

export type FsmStep = Step<FsmState, FsmOutput>
type FsmEffect = Effect<FsmOutput>

export const emit = (output: FsmOutput): FsmEffect => ({ do: 'emit', output })
export const send = (message: Extract<FsmOutput, { type: 'send' }>['message']): FsmEffect =>
  emit({ type: 'send', message })
export const arm = (timer: FsmTimer, ms: number): FsmEffect => ({ do: 'arm', timer, ms })
export const disarm = (...timers: readonly FsmTimer[]): readonly FsmEffect[] =>
  timers.map(timer => ({ do: 'disarm', timer }))

const allTimers = disarm('connectRetry', 'delayOpen', 'hold', 'keepalive', 'idleHold', 'sendHold')

/**
 * A timer that fires more than this late indicates a process stall. Also the time allowed for reading the
 * messages that arrived during the stall.
 */
const stallMs = 250

/** Number of consecutive failures, including the current failure. */
function failuresAfter(state: FsmState, now: number): number {
  const lasted = state.name === 'Established' ? now - state.since : 0
  return lasted >= stableMs ? 1 : state.failures + 1
}

/** To Connect: opens a connection. */
export function dial(context: Context, failures: number): FsmStep {
  return [
    { name: 'Connect', failures },
    ...disarm('idleHold'),
    arm('connectRetry', context.settings.connectTimeoutMs),
    emit({ type: 'connect' }),
  ]
}

/** To Active: the peer may connect until our next attempt. */
export function listen(
  context: Context,
  failures: number,
  backOff: BackOff = context.settings.retry,
): FsmStep {
  const { settings, random } = context
  const active = { name: 'Active', failures } as const
  if (settings.passive) return [active, ...disarm('connectRetry', 'delayOpen', 'idleHold')]
  const { wallTime } = settings
  const isAligned = wallTime !== undefined && backOff !== settings.errorRetry
  const ms = isAligned
    ? msUntilAligned(backOffMs(backOff, failures), wallTime())
    : retryMs(backOff, failures, random)
  return [active, ...disarm('delayOpen', 'idleHold'), arm('connectRetry', ms), emit({ type: 'waiting', ms })]
}

/** After more consecutive failures than this, incoming connections are refused too until the back-off ends. */
const maxQuickFailures = 4

interface RetryOptions {
  readonly notify?: NotificationMessage
  /** The NOTIFICATION received from the peer. */
  readonly received?: NotificationMessage
  readonly backOff?: BackOff
}

/**
 * To Active after a failed or lost connection, sending `notify` if given. The RFC goes to Idle from some
 * states and refuses incoming connections there; we instead accept a router that is back before our next
 * attempt. Flapping sessions go to Idle.
 */
export function retry(
  context: Context,
  state: FsmState,
  reason: CarillonError,
  { notify, received, backOff }: RetryOptions = {},
): FsmStep {
  const failures = failuresAfter(state, context.now)
  if ('negotiated' in state && failures > maxQuickFailures)
    return fail(context, state, reason, notify, backOff ?? context.settings.retry, received)
  const [active, ...effects] = listen(context, failures, backOff)
  return [
    active,
    ...allTimers,
    ...(notify ? [send(notify)] : []),
    emit({ type: 'close' }),
    ...effects,
    ended(state, reason, notify ?? received),
  ]
}

const { cease, holdTimer } = notificationCodes
const { maximumPrefixes, outOfResources, hardReset } = cease.subcodes

/** The peer's graceful restart parameters, unless a NOTIFICATION from either side makes both drop their routes. */
function restartAfter(state: FsmState, last: NotificationMessage | undefined): PeerRestart | undefined {
  if (state.name !== 'Established') return undefined
  const { gracefulRestart: restart } = state.negotiated
  // RFC 8538 section 4; without its capability, only a lost connection counts (RFC 4724 section 4.2).
  const isReset = last?.code === cease.code && last.subcode === hardReset.code
  return !last || (restart?.notification && !isReset) ? restart : undefined
}

/** The `failed` output. `last` is the NOTIFICATION, from either side, that ended the connection. */
function ended(state: FsmState, reason: CarillonError, last: NotificationMessage | undefined): FsmEffect {
  const restart = restartAfter(state, last)
  const established = state.name === 'Established'
  return emit({ type: 'failed', reason, established, ...(restart && { restart }) })
}

/** To Active after a NOTIFICATION of the peer. */
export function notificationReceived(
  context: Context,
  state: FsmState,
  message: NotificationMessage,
): FsmStep {
  // With graceful restart, FRR sends most reasons in a Hard Reset.
  const cause = hardResetReason(message) ?? message
  const { code, subcode } = cause
  const full: boolean = subcode === maximumPrefixes.code || subcode === outOfResources.code
  // These are not protocol errors, so an early retry may succeed.
  const retrySoon = code === holdTimer.code || (code === cease.code && !full)
  const { retry: retryBackOff, errorRetry } = context.settings
  const advice = adviceOn(cause, context.settings)
  const reason = new CarillonError(
    'NOTIFICATION_RECEIVED',
    `the peer ended the session: ${describeNotification(message)}${advice === undefined ? '' : `: ${advice}`}`,
    { notification: `${code}/${subcode}` },
  )
  return retry(context, state, reason, { received: message, backOff: retrySoon ? retryBackOff : errorRetry })
}

/** To Idle after an error of the peer, with a NOTIFICATION if one is given. Retried after the back-off. */
export function fail(
  context: Context,
  state: FsmState,
  reason: CarillonError,
  notify?: NotificationMessage,
  backOff: BackOff = context.settings.errorRetry,
  received?: NotificationMessage,
): FsmStep {
  const failures = failuresAfter(state, context.now)
  const ms = retryMs(backOff, failures, context.random)
  return [
    { name: 'Idle', failures, stopped: false },
    ...allTimers,
    ...(notify ? [send(notify)] : []),
    emit({ type: 'close' }),
    arm('idleHold', ms),
    emit({ type: 'waiting', ms }),
    ended(state, reason, notify ?? received),
  ]
}

/** To Idle until the next start event. */
export function halt(state: FsmState, reason: CarillonError, notify?: NotificationMessage): FsmStep {
  return [
    { name: 'Idle', failures: 0, stopped: true },
    ...allTimers,
    ...(notify ? [send(notify)] : []),
    emit({ type: 'close' }),
    ended(state, reason, notify),
  ]
}

/** To Idle, because collision resolution keeps the other connection to the peer. */
export function closeForCollision(state: FsmState): FsmStep {
  const reason = new CarillonError(
    'CONNECTION_COLLISION',
    'both sides connected at once, and the other connection was kept',
  )
  return halt(state, reason, notification('cease', 'collisionResolution'))
}

/** To OpenSent. */
export function sendOpen(context: Context, failures: number, openParameters: OpenParameters): FsmStep {
  return [
    { name: 'OpenSent', failures, openParameters },
    ...disarm('connectRetry', 'delayOpen', 'idleHold'),
    send(openOf(context.settings, openParameters)),
    arm('hold', largeHoldMs),
  ]
}

/** To OpenConfirm if the peer's OPEN is acceptable. `ours`: our OPEN, if it was delayed. */
export function openReceived(
  context: Context,
  state: FsmState,
  openParameters: OpenParameters,
  open: OpenMessage,
  ours?: OpenMessage,
): FsmStep {
  const outcome = negotiate(context.settings, openParameters.routerId, open, openParameters.offer)
  if ('reason' in outcome) return fail(context, state, outcome.reason, outcome.notification)
  const { failures } = state
  return [
    { name: 'OpenConfirm', failures, negotiated: outcome, receivedAt: context.now, stalled: false },
    ...disarm('connectRetry', 'delayOpen', 'hold'),
    ...(ours ? [send(ours)] : []),
    send({ type: 'keepalive' }),
    ...(outcome.holdTimeMs > 0 ? [arm('hold', outcome.holdTimeMs), armKeepalive(context, outcome)] : []),
  ]
}

/** RFC 4271 section 4.4. */
export const minKeepaliveMs = 1000

export function armKeepalive(
  { settings, random }: Context,
  { keepaliveTimeMs }: { readonly keepaliveTimeMs: number },
): FsmEffect {
  const { maxKeepaliveMs = Number.POSITIVE_INFINITY, wallTime } = settings
  if (!wallTime || keepaliveTimeMs < maxKeepaliveMs)
    return arm('keepalive', jittered(Math.min(keepaliveTimeMs, maxKeepaliveMs), random))

  const ms = msUntilAligned(maxKeepaliveMs, wallTime())
  return arm('keepalive', ms < minKeepaliveMs ? ms + maxKeepaliveMs : ms)
}

/**
 * Handles the hold timer. Messages only update `receivedAt` instead of rearming the timer, so on expiry it is
 * rearmed for the remaining hold time. After a process stall, queued messages are read first.
 */
export function holdExpired(context: Context, state: OpenConfirm | Established): FsmStep {
  const { holdTimeMs } = state.negotiated
  const left = state.receivedAt + holdTimeMs - context.now
  if (left > 0) return [{ ...state, stalled: false }, arm('hold', left)]
  if (!state.stalled && left < -stallMs) return [{ ...state, stalled: true }, arm('hold', stallMs)]
  const reason = new CarillonError(
    'HOLD_TIMER_EXPIRED',
    `hold timer expired: no message from the peer for ${holdTimeMs / 1000} s`,
    { holdTimeMs },
  )
  return retry(context, state, reason, { notify: notification('holdTimer', 'unspecific') })
}

/** To Idle: the message is not allowed in this state. */
export function unexpectedMessage(
  context: Context,
  state: FsmState,
  type: string,
  subcode: 'inOpenSent' | 'inOpenConfirm' | 'inEstablished' | 'unspecific',
  data?: Uint8Array,
): FsmStep {
  const reason = new CarillonError(
    'UNEXPECTED_MESSAGE',
    `the peer sent an unexpected ${type} message in state ${state.name}`,
    { state: state.name, type },
  )
  return fail(context, state, reason, notification('stateMachine', subcode, data))
}
