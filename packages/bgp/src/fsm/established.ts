import { CarillonError } from '@carillon/runtime'
import { notification } from '../wire/fault.ts'
import { messageTypes } from '../wire/iana.ts'
import type { Message, NotificationMessage } from '../wire/message.ts'
import { hardReset } from '../wire/notification.ts'
import type { FsmEvent, FsmTimer, FsmTimerEvent } from './event.ts'
import { minSendHoldMs } from './settings.ts'
import type { Established } from './state.ts'
import {
  arm,
  armKeepalive,
  type Context,
  closeForCollision,
  disarm,
  type FsmStep,
  fail,
  halt,
  holdExpired,
  notificationReceived,
  retry,
  send,
  unexpectedMessage,
} from './transitions.ts'

/** RFC 4271 section 8.2.2: "can exchange UPDATE, NOTIFICATION, and KEEPALIVE messages with its peer". */
export function established(context: Context, state: Established, event: FsmEvent | FsmTimerEvent): FsmStep {
  switch (event.type) {
    case 'message':
      return handleMessage(context, state, event.message)
    case 'malformed':
      return fail(context, state, event.reason, event.notification)
    case 'abort':
      return retry(context, state, event.reason, { notify: droppingRoutes(state, event.notification) })
    case 'timer':
      return handleTimer(context, state, event.timer)
    case 'blocked':
      return state.negotiated.holdTimeMs > 0 ? [state, arm('sendHold', sendHoldMs(state))] : [state]
    case 'unblocked':
      return [state, ...disarm('sendHold')]
    case 'probePending':
      return [state, ...disarm('keepalive')]
    case 'probe':
      return handleTimer(context, state, 'keepalive')
    case 'closed':
      return retry(context, state, event.reason)
    case 'stop':
      return halt(state, event.reason, event.notification && droppingRoutes(state, event.notification))
    case 'collision':
      return closeForCollision(state)
    default:
      return [state]
  }
}

/** Wraps the NOTIFICATION in a Hard Reset if the peer would otherwise retain our routes (RFC 8538). */
function droppingRoutes({ negotiated }: Established, message: NotificationMessage): NotificationMessage {
  return negotiated.gracefulRestart?.notification ? hardReset(message) : message
}

/** "restarts its HoldTimer, if the negotiated HoldTime value is non-zero": `holdExpired` reads `receivedAt`. */
function handleMessage(context: Context, state: Established, message: Message): FsmStep {
  switch (message.type) {
    case 'keepalive':
    case 'update':
      return [{ ...state, receivedAt: context.now }]
    case 'routeRefresh':
      return [state]
    case 'notification':
      return notificationReceived(context, state, message)
    case 'open':
      return unexpectedMessage(
        context,
        state,
        message.type,
        'inEstablished',
        Uint8Array.of(messageTypes.open),
      )
  }
}

function handleTimer(context: Context, state: Established, timer: FsmTimer): FsmStep {
  switch (timer) {
    case 'hold':
      return holdExpired(context, state)
    case 'keepalive':
      return [state, send({ type: 'keepalive' }), armKeepalive(context, state.negotiated)]
    case 'sendHold': {
      const ms = sendHoldMs(state)
      const reason = new CarillonError(
        'SEND_HOLD_TIMER_EXPIRED',
        `send hold timer expired: the peer read no data for ${ms / 1000} s`,
        { sendHoldMs: ms },
      )
      return retry(context, state, reason, { notify: notification('sendHoldTimer', 'unspecific') })
    }
    default:
      return [state]
  }
}

/** RFC 9687 section 5: "the greater of [8 minutes] or 2 times the negotiated HoldTime". */
function sendHoldMs({ negotiated }: Established): number {
  return Math.max(minSendHoldMs, 2 * negotiated.holdTimeMs)
}
