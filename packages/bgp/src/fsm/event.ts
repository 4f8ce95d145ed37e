import type { CarillonError } from '@carillon/runtime'
import type { TimerEvent } from '@carillon/runtime/unstable'
import type { Message, NotificationMessage } from '../wire/message.ts'
import type { Offer } from './offer.ts'

/** Fields of our OPEN that depend on the connection. */
export interface OpenParameters {
  /** Our BGP identifier, dotted quad. */
  readonly routerId: string
  /** The Restart State bit: this speaker has restarted (RFC 4724 section 3). */
  readonly restarting: boolean
  /**
   * The Forwarding State bits: this host kept forwarding for as long as the peer may have retained our routes.
   * @default true
   */
  readonly forwarding?: boolean
  /** @default every capability */
  readonly offer?: Offer
}

/** The timers of RFC 4271 section 8, and `sendHold` from RFC 9687. */
export type FsmTimer = 'connectRetry' | 'delayOpen' | 'hold' | 'keepalive' | 'idleHold' | 'sendHold'

/** Events of the state machine. The comments give the event numbers of RFC 4271 section 8.1. */
export type FsmEvent =
  /** 1, 3 to 5 */
  | { readonly type: 'start' }
  /** 2, 8. Without `notification` the connection just closes, so that the peer keeps the routes (RFC 4724). */
  | { readonly type: 'stop'; readonly reason: CarillonError; readonly notification?: NotificationMessage }
  /** 8, but the session is retried afterwards, for example after BFD went down. */
  | { readonly type: 'abort'; readonly reason: CarillonError; readonly notification: NotificationMessage }
  /** 16 for an outgoing connection, 17 for an incoming connection. */
  | { readonly type: 'connected'; readonly by: 'us' | 'peer'; readonly openParameters: OpenParameters }
  /** 18, before the connection was open. */
  | { readonly type: 'connectFailed'; readonly reason: CarillonError }
  /** 18 */
  | { readonly type: 'closed'; readonly reason: CarillonError }
  /** 19, 20, 24 to 27 */
  | { readonly type: 'message'; readonly message: Message }
  /** 21, 22, 28 */
  | { readonly type: 'malformed'; readonly reason: CarillonError; readonly notification: NotificationMessage }
  /** 23 */
  | { readonly type: 'collision' }
  /** The peer stopped reading (RFC 9687). */
  | { readonly type: 'blocked' }
  /** The peer reads again. */
  | { readonly type: 'unblocked' }
  /** A probe is about to send the next KEEPALIVE, so the timer must not. `probe` has to follow. */
  | { readonly type: 'probePending' }
  /** As 11, but at the request of a probe. Not for a hold time of 0. */
  | { readonly type: 'probe' }

/** Events 9 to 13, and the timer events of later RFCs. */
export type FsmTimerEvent = TimerEvent & { readonly timer: FsmTimer }
