import type { SessionStatus as AnySessionStatus } from '@carillon/model'
import type { Endpoint } from '@carillon/runtime'
import type { Negotiated } from '../fsm/negotiated.ts'
import type { SessionState } from '../fsm/state.ts'
import type { RibCounts } from '../rib/adj-rib-out.ts'
import { describeConflict, type KeyConflict } from '../speaker/listener-keys.ts'
import type { PeerSettings } from '../speaker/peer.ts'
import type { BfdWatchStatus } from './bfd-watch.ts'
import type { SessionTracker } from './session-tracker.ts'

/** Message counters, from when the peer was configured. */
export type SessionCounters = {
  readonly messagesSent: number
  readonly messagesReceived: number
  readonly opensSent: number
  readonly opensReceived: number
  readonly updatesSent: number
  readonly updatesReceived: number
  readonly keepalivesSent: number
  readonly keepalivesReceived: number
  readonly notificationsSent: number
  readonly notificationsReceived: number
  readonly refreshesSent: number
  readonly refreshesReceived: number
  /** Prefixes that the peer has announced; they are counted and dropped. */
  readonly prefixesReceived: number
  /** Received UPDATEs with an error that did not reset the session (RFC 7606). */
  readonly faultyUpdates: number
}

/** Status of a BGP session. */
export interface SessionStatus extends AnySessionStatus {
  readonly port: number
  readonly state: SessionState
  readonly localAs: number
  /** How long the session has been established; absent when it is not. */
  readonly uptimeMs?: number
  /** Our end of the connection. */
  readonly local?: Endpoint
  readonly negotiated?: Negotiated
  readonly counters: SessionCounters
}

interface SessionView {
  readonly peer: PeerSettings
  readonly address: string | undefined
  readonly tracker: SessionTracker
  readonly negotiated: Negotiated | undefined
  readonly local: Endpoint | undefined
  readonly routerId: string | undefined
  readonly discoveryError: string | undefined
  readonly md5KeyConflict: KeyConflict | undefined
  readonly routes: RibCounts
  readonly counters: SessionCounters
  readonly routeRetentionMs: number
  readonly isRetransmitting: boolean
  readonly bfd: BfdWatchStatus | undefined
}

export function sessionStatus(view: SessionView): SessionStatus {
  const { peer, address, tracker, negotiated, local, routerId, bfd } = view
  const { state, since, downSince, uptimeMs, lastError } = tracker
  const waiting = waitingFor(view)
  return {
    peer: peer.name,
    ...(address !== undefined && { address }),
    port: peer.port,
    ...(peer.interface !== undefined && { interface: peer.interface }),
    ...(peer.vrf !== undefined && { vrf: peer.vrf }),
    state,
    since,
    ...(downSince && { downSince }),
    ...(uptimeMs !== undefined && { uptimeMs }),
    ...(waiting !== undefined && { waiting }),
    ...(lastError && { lastError }),
    ...(local && { local }),
    localAs: peer.localAs,
    ...(routerId !== undefined && { routerId }),
    ...(negotiated && { negotiated }),
    routes: view.routes,
    routeRetentionMs: view.routeRetentionMs,
    ...(view.isRetransmitting && { isRetransmitting: true }),
    counters: view.counters,
    ...(bfd && { bfd: describeBfd(bfd) }),
  }
}

function describeBfd({ state, since, reason }: BfdWatchStatus): NonNullable<SessionStatus['bfd']> {
  return { state, since: new Date(since), ...(reason !== undefined && { reason }) }
}

/** Describes why the session is waiting; undefined if it is not. */
function waitingFor(view: SessionView): string | undefined {
  const { peer, address, tracker, discoveryError, md5KeyConflict } = view
  const waits =
    address === undefined
      ? (discoveryError ?? `waiting for a router advertisement on ${peer.interface}`)
      : tracker.waiting
  return waits && peer.passive && md5KeyConflict ? `${waits}; ${describeConflict(md5KeyConflict)}` : waits
}
