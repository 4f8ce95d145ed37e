import { CarillonError, type Clock } from '@carillon/runtime'
import { detectionTime, transmitInterval } from './intervals.ts'
import type { BfdSettings, SessionKey } from './options.ts'
import { controlPorts } from './ports.ts'
import { type BfdCause, initialState } from './protocol.ts'
import type { BfdCounters, PlainError, Snapshot } from './report.ts'
import { noEcho, parametersOf, type SessionState } from './session-state.ts'
import { describeDiagnostic } from './wire/diagnostic.ts'
import type { BfdState } from './wire/state.ts'

/** The remote state from the peer's last packet. Intervals are in milliseconds. */
export interface BfdRemoteStatus {
  readonly state: BfdState
  /** The diagnostic's name in RFC 5880. */
  readonly diagnostic: string
  readonly discriminator: number
  readonly transmitIntervalMs: number
  readonly receiveIntervalMs: number
  /** 0: the peer does not return echo packets. */
  readonly echoReceiveIntervalMs: number
  readonly detectMultiplier: number
  readonly demand: boolean
}

/** Status of a session, as plain data. */
export interface BfdStatus {
  readonly peer: string
  readonly local: string | undefined
  readonly device: string | undefined
  readonly multihop: boolean
  readonly state: BfdState
  /** Time of the last change of state (ISO 8601). */
  readonly since: string
  /** Why the session last left state Up, as named in RFC 5880; `no diagnostic` while it is up. */
  readonly diagnostic: string
  readonly discriminator: number
  /** Undefined until a packet is received. */
  readonly remote: BfdRemoteStatus | undefined
  /** Transmit interval before jitter; undefined when there are no periodic packets. */
  readonly transmitIntervalMs: number | undefined
  /** The Detection Time; undefined until a packet is received. */
  readonly detectionTimeMs: number | undefined
  /**
   * `unanswered` means that no echo packet has come back since the session came up. This is not a failure if
   * the peer has never looped any back.
   */
  readonly echo: 'off' | 'unanswered' | 'answered'
  /** Why the echo function is unavailable although the profile enables it. */
  readonly echoProblem: string | undefined
  /** Round trip of the last echo packet. */
  readonly echoRoundTripMs: number | undefined
  /** At most a second old. */
  readonly counters: BfdCounters & { readonly ups: number; readonly downs: number }
  /** Why no packets can be exchanged: `BFD_SOCKET_FAILED`, `BFD_TTL_TOO_LOW`, `BFD_OTHER_HOPS`,
   * `BFD_AUTHENTICATION`, `BFD_THREAD_FAILED`. */
  readonly problem: CarillonError | undefined
}

/**
 * Why a session went down.
 *
 * - `silence`: no packet arrived for the detection time.
 * - `echo`: no echo packet came back.
 * - `peer`: the peer signalled Down: it receives no packets from us, or has restarted.
 * - `peer-admin-down`: the peer signalled AdminDown. BGP stays up (RFC 5882 section 3.2).
 * - `stall`: the main thread was blocked for the speaker's `stallTimeoutMs`.
 * - `thread`: the BFD worker thread was down for the detection time.
 */
export type BfdDownCause = Exclude<BfdCause, 'closed'> | 'thread'

/** A session that went down. */
export interface BfdDown {
  readonly cause: BfdDownCause
  /** A human-readable sentence. */
  readonly reason: string
  readonly status: BfdStatus
}

const remoteStatus = ({ remote }: SessionState): BfdRemoteStatus | undefined =>
  remote && {
    state: remote.state,
    diagnostic: describeDiagnostic(remote.diagnostic),
    discriminator: remote.discriminator,
    transmitIntervalMs: remote.desiredMinTxMs,
    receiveIntervalMs: remote.requiredMinRxMs,
    echoReceiveIntervalMs: remote.requiredMinEchoRxMs,
    detectMultiplier: remote.detectMultiplier,
    demand: remote.demand,
  }

/** The Detection Time; undefined until a packet is received. */
export const detectionTimeOf = ({ timersInUse, remote }: SessionState): number | undefined =>
  remote && detectionTime(timersInUse, remote, remote.detectMultiplier)

/** Restores an error that was posted between threads. */
export const revive = ({ code, message, details }: PlainError): CarillonError =>
  new CarillonError(code, message, details)

/** The snapshot of a session that no engine has reported. */
export const initialSnapshot = (settings: BfdSettings, clock: Clock): Snapshot => ({
  session: initialState(parametersOf(settings, noEcho), 0),
  since: clock.date().getTime(),
  counters: { controlIn: 0, controlOut: 0, echoIn: 0, echoOut: 0 },
  echoRoundTripMs: undefined,
  echoProblem: undefined,
  problem: undefined,
})

/** The status for a snapshot. */
export function statusOf(
  key: SessionKey,
  snapshot: Snapshot,
  events: { readonly ups: number; readonly downs: number },
): BfdStatus {
  const { session } = snapshot
  return {
    peer: key.peer,
    local: key.local,
    device: key.device,
    multihop: key.multihop,
    state: session.state,
    since: new Date(snapshot.since).toISOString(),
    diagnostic: describeDiagnostic(session.diagnostic),
    discriminator: session.discriminator,
    remote: remoteStatus(session),
    transmitIntervalMs: transmitInterval(session.timersInUse, session.remote),
    detectionTimeMs: detectionTimeOf(session),
    echo: session.echo,
    echoProblem: snapshot.echoProblem,
    echoRoundTripMs: snapshot.echoRoundTripMs,
    counters: { ...snapshot.counters, ups: events.ups, downs: events.downs },
    problem: snapshot.problem && revive(snapshot.problem),
  }
}

/** Describes in a sentence why the session is not up; undefined when it is. */
export function describeNotUp(status: BfdStatus): string | undefined {
  const { state, peer, multihop, remote, problem, counters } = status
  if (state === 'up') return undefined
  if (problem) return problem.message
  const port = multihop ? controlPorts.multihop : controlPorts.singleHop
  const hops = multihop ? 'multihop' : 'single-hop'
  if (!remote && counters.ups > 0)
    return `BFD packets from ${peer} have stopped: check that the router is running and that UDP port ${port} is open`
  if (!remote)
    return `no BFD packets received from ${peer}: enable ${hops} BFD for this neighbour on the router, and open UDP port ${port}`
  if (remote.state === 'admin-down') return `BFD is shut down for this neighbour at ${peer}`
  return `BFD packets arrive from ${peer}, but it receives none from this node: open UDP port ${port}`
}

/** Describes in a sentence why the session went down. `before`: the status while it was up. */
export function describeDown(cause: BfdDownCause, before: BfdStatus, now: BfdStatus): string {
  const { peer } = now
  switch (cause) {
    case 'silence':
      return `no packet received from ${peer} for ${before.detectionTimeMs ?? 0} ms`
    case 'echo':
      return `no echo packet came back from ${peer}`
    case 'peer':
      return `${peer} signalled that the session is down (${now.remote?.diagnostic ?? 'no diagnostic'})`
    case 'peer-admin-down':
      return `${peer} has taken the session down administratively`
    case 'stall':
      return 'the main thread was blocked for stallTimeoutMs'
    case 'thread':
      return `the BFD worker thread did not run the session with ${peer} for ${before.detectionTimeMs ?? 0} ms`
  }
}
