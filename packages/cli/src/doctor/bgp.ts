import type { PeerProbe } from '@carillon/bgp/unstable'
import type { SessionDocument } from '@carillon/model'
import { type Finding, findingsOf } from './finding.ts'

const finding = findingsOf('bgp')

/** Error code: another BGP speaker on this host already has a session with the peer. */
const sessionTaken = 'SESSION_TAKEN'
const sourceAddressAdvice =
  'set spec.sourceAddress of the BGPPeer to an address that the other speaker does not use, and add it as a neighbour on the router; or let the other speaker announce the addresses'

/** A peer and the result of its probe. */
export interface ProbedPeer {
  readonly peer: string
  /** `10.0.0.1:179` */
  readonly at: string
  /** Expected AS number; undefined: any. */
  readonly as: number | undefined
  /** TTL of the probe. */
  readonly ttl: number | undefined
  readonly signed: boolean
  readonly probe: PeerProbe
}

/** Errors that a probe may explain. Other errors already state their cause, which a probe would not reproduce. */
const unexplained: ReadonlySet<string> = new Set([
  'PEER_UNREACHABLE',
  'CONNECTION_LOST',
  'CONNECTION_COLLISION',
  'SESSION_STOPPED',
])

const fixAdvice =
  'fix the configuration on this node or the router; routers back off after an error, so the session may take a minute to come up'

/** With this misconfiguration the session is up and the router reports no error (RFC 8212). */
const policyHint =
  'a router without a policy for this neighbour may silently discard its routes: in FRR set "no bgp ebgp-requires-policy" or a route-map, in IOS XR a route-policy'

/**
 * Derives a finding from the running speaker's session, which a probe could disturb. Undefined if the session
 * is inconclusive.
 */
export function checkSession(session: SessionDocument): Finding | undefined {
  const { peer, state, lastError, waiting, bfd, negotiated } = session
  if (state === 'Established' && bfd?.reason !== undefined)
    return finding(
      peer,
      'warning',
      `the running speaker has a session, which BFD does not protect: ${bfd.reason}`,
      'until BFD is up, a failed router or link is only detected after the hold time',
    )
  if (state === 'Established') {
    const hint = negotiated?.internal === false ? policyHint : null
    return finding(peer, 'ok', 'the running speaker has a session', hint)
  }
  if (state === 'OpenSent' || state === 'OpenConfirm')
    return finding(peer, 'ok', `a session is being opened (${state})`)
  if (lastError) {
    const { code, message } = lastError
    if (unexplained.has(code)) return undefined
    return finding(peer, 'error', message, code === sessionTaken ? sourceAddressAdvice : fixAdvice)
  }
  return waiting === undefined ? undefined : finding(peer, 'skipped', waiting)
}

/** Finding for a peer that was not probed. */
export const skippedPeer = (peer: string, why: string): Finding => finding(peer, 'skipped', why)

/** Whether a peer is reachable and speaks BGP as configured. */
export function checkPeer({ peer, at, as, ttl, signed, probe }: ProbedPeer): Finding {
  const hops = ttl === 1 ? '; if the peer is more than one hop away, set spec.ebgpMultiHop' : ''
  switch (probe.came) {
    case 'open':
      return as === undefined || as === probe.as
        ? finding(peer, 'ok', `${at} speaks BGP: AS ${probe.as}, router id ${probe.routerId}`)
        : finding(
            peer,
            'error',
            `${at} is in AS ${probe.as}, but spec.peerASN is ${as}`,
            'correct spec.peerASN, or the router',
          )
    case 'nothing':
      return finding(peer, 'ok', `${at} accepts the connection and waits for an OPEN message`)
    case 'notification':
      return finding(
        peer,
        'warning',
        `${at} refuses the session (NOTIFICATION ${probe.code}/${probe.subcode}${probe.words === undefined ? '' : `, ${probe.words}`})`,
        "check that the router has this host's source address configured as a neighbour",
      )
    case 'closed':
      return finding(
        peer,
        'warning',
        `${at} accepts the connection and closes it at once`,
        "add this host's source address as a neighbour on the router; the router may also still be starting",
      )
    case 'noise':
      return finding(peer, 'error', `${at} does not speak BGP`, 'check spec.peerAddress and spec.peerPort')
    case 'error':
      // The other speaker may be Carillon's own, if its status could not be fetched.
      if (probe.code === sessionTaken)
        return finding(
          peer,
          'warning',
          `${at} was not probed: a BGP speaker on this host has a session with it`,
          sourceAddressAdvice,
        )
      return finding(
        peer,
        'error',
        `${at}: ${errors[probe.code] ?? probe.code}`,
        `${adviceFor(probe.code, signed)}${hops}`,
      )
  }
}

const errors: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ETIMEDOUT: 'connection timed out',
  EHOSTUNREACH: 'host unreachable: no device on the segment has the address, or there is no route to it',
  ENETUNREACH: 'network unreachable: there is no route',
}

function adviceFor(code: string, signed: boolean): string {
  if (code === 'ECONNREFUSED') return 'start BGP on the router, or correct spec.peerAddress and spec.peerPort'
  if (code === 'ETIMEDOUT')
    return signed
      ? 'allow TCP port 179; a password mismatch has the same symptom'
      : 'allow TCP port 179; a router that requires a password has the same symptom (spec.passwordSecret)'
  return 'check the address, the interface and the routes of this host'
}
