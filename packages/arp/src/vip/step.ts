import type { VipStatus } from '@carillon/model'
import { holdsVip } from '@carillon/runtime/unstable'
import type { Reception } from './link-monitor.ts'
import { timeouts } from './timeouts.ts'

/**
 * The state of one VIP on one interface. A connected node trusts the election, and its VIPs are simply `active`. An isolated node
 * cannot tell whether its peers are down or only gossip is blocked, so it probes (RFC 5227) and lets the segment decide.
 *
 * ```text
 * standby ──elected──> probing ─────────no reply─────────> active
 *                       │   │                              ^ │  ^
 *                 reply │   └─no reply, quiet segment─┐    │ │  │
 *                       v                             v    │ │  │ no reply
 *                   deferring <────────reply───── unconfirmed<┘  │ for a second
 *                       └───────────────────────────────────────┘
 * ```
 *
 * `active` becomes `unconfirmed` when the node is isolated or its link fails. A holder also probes again after another host has
 * announced the VIP, and defers to a reply. Losing the election leads to standby from every state, and reaching a peer leads to `active`.
 *
 * Invariants:
 *
 * - Only `active` answers clients. The other states queue their requests, and probe.
 * - Only `active` and `unconfirmed` do the owner's work: hooks, events, ownership claims and custom announcers.
 * - A node that does not hold the VIP owes an announcement, so a takeover always updates the clients.
 */
export interface VipState extends VipStatus {
  /** The number of probes in the running series; 0 if none runs. */
  readonly probes: number
  /** The number of the probe in this series that a `broadcastClaim` has followed. */
  readonly broadcastAfter?: number | undefined
  /** A timer runs that will start a series. */
  readonly isWaiting: boolean
  /** Clients may map the VIP to another host. */
  readonly owesAnnouncement: boolean
  /** A neighbour has stopped replying, so the silence of the segment is a failure. */
  readonly expectsFrames?: boolean
}

export type VipEvent =
  /** An announcement needs probes, or a client has sent the first request that is not answered yet. */
  | 'announce'
  | 'request'
  /** Another host has replied for the VIP. A broadcast or multicast may also be an announcement. */
  | 'claim'
  | 'broadcastClaim'
  /** A host with a lower MAC address probes for the VIP too. */
  | 'lostTie'
  /** `Reception` has changed. */
  | 'link'
  /** The known neighbours have not replied. */
  | 'silence'
  | 'timeout'

export interface VipStep {
  readonly state: VipState
  /** `announcement` has the usual repeats, and `singleAnnouncement` has none. */
  readonly send?: 'probe' | 'announcement' | 'singleAnnouncement'
  /** Replaces the timer. */
  readonly timerMs?: number
}

const idle = { probes: 0, broadcastAfter: undefined, isWaiting: false } as const

/** A VIP that a node gets while it is isolated, and a VIP that it held before. */
export const initial: Readonly<Record<'elected' | 'held', VipState>> = {
  elected: { ...idle, name: 'probing', cause: 'elected', owesAnnouncement: true },
  held: { ...idle, name: 'unconfirmed', cause: 'linkChanged', owesAnnouncement: false },
}

/** A node that has served the VIP keeps it against a node that only probes. */
export const answersProbes = (state: VipState): boolean => holdsVip(state) && state.cause !== 'noReception'

/** Whether an announcement needs no probes. Probes must be repeated once the link is known to have carried them. */
export const mayAnnounce = ({ name, cause, probes, isWaiting }: VipState, reception: Reception): boolean =>
  name === 'active' && probes === 0 && !isWaiting && (cause === 'verified' || reception !== 'connected')

const receives = (reception: Reception): boolean => reception === 'connected' || reception === 'receiving'

/** The transition function. */
export function vipStep(state: VipState, event: VipEvent, reception: Reception): VipStep {
  const { name, probes, isWaiting } = state
  const isIdle = probes === 0 && !isWaiting
  // Earlier probes may have been lost while the segment was cut off, so at least two more follow.
  const restarted = { ...state, probes: Math.min(probes, seriesOf(state).length - 2) }
  switch (event) {
    case 'announce': {
      const owing = { ...state, owesAnnouncement: true }
      // The probes of a node that has stopped receiving would make a healthy node defer.
      return isIdle && (!state.expectsFrames || receives(reception))
        ? probe(owing, reception)
        : { state: owing }
    }
    case 'silence':
      // Clients already send to a node that has held the VIP, so an announcement could only disturb its successor.
      if (name === 'active' && !receives(reception)) return demote(state, true)
      return { state: state.cause === 'linkChanged' ? { ...state, expectsFrames: true } : state }
    case 'request':
      return isIdle && name !== 'active'
        ? probe(state, reception)
        : { state: name === 'deferring' ? state : restarted }
    case 'link':
      if (name !== 'active' || receives(reception) || (state.cause !== 'verified' && reception !== 'failed'))
        return { state: restarted }
      return demote(restarted, state.cause === 'verified')
    case 'broadcastClaim':
      if (state.cause !== 'claimed' || probes < 2 || probes > (state.broadcastAfter ?? probes))
        return vipStep(state, 'claim', reception)
      // A host that has stopped receiving still repeats its announcement. If it has ignored a probe, it must respond to two.
      return state.broadcastAfter
        ? { state }
        : { state: { ...restarted, broadcastAfter: restarted.probes }, timerMs: timeouts.retriesMs[0] }
    case 'claim':
      if (isWaiting) return { state }
      if (!holdsVip(state) || (probes > 0 && isDecidedByReply(state))) return defer()
      return {
        state: { ...state, probes: 0, isWaiting: true, owesAnnouncement: true },
        // The first host to probe defers. That should be the host whose earlier probes may have been lost.
        timerMs: state.isContested ? timeouts.deferMs : timeouts.contestMs,
      }
    case 'lostTie':
      // Occasional probes, as from a host that receives nothing, must not keep a long series from ending.
      if (state.cause === 'claimed' && !holdsVip(state)) return { state: restarted }
      return probes > 0 && !holdsVip(state) ? defer() : { state }
    case 'timeout':
      return probe(isWaiting ? { ...state, cause: 'claimed' } : state, reception)
  }
}

/**
 * Whether a holder defers to a reply at once. Otherwise it gives gossip time to settle the conflict: the other host may have lost
 * its probes in the outage that has just isolated this node, or may be a peer that is returning from its own outage.
 */
const isDecidedByReply = ({ name, cause }: VipState): boolean =>
  name === 'active' ? cause === 'claimed' : cause !== 'linkChanged'

const seriesOf = ({ name, cause }: VipState): readonly number[] =>
  cause !== 'claimed' ? timeouts.probesMs : name === 'active' ? timeouts.defenceMs : timeouts.retriesMs

const demote = (state: VipState, expectsFrames: boolean): VipStep => ({
  state: { ...state, name: 'unconfirmed', cause: 'linkChanged', expectsFrames },
})

const defer = (): VipStep => ({
  state: { name: 'deferring', cause: 'claimed', probes: 0, isWaiting: true, owesAnnouncement: true },
  timerMs: timeouts.deferMs,
})

const activate = ({ owesAnnouncement, cause, isContested }: VipState, reception: Reception): VipStep => ({
  state: {
    ...idle,
    name: 'active',
    cause: reception === 'connected' ? 'verified' : 'unanswered',
    owesAnnouncement: false,
    ...(reception !== 'connected' && (cause === 'claimed' || isContested) && { isContested: true }),
  },
  ...(owesAnnouncement && { send: 'announcement' }),
})

/** Sends the next probe of a series, or concludes the series. Silence proves something only if a reply could have arrived. */
function probe(state: VipState, reception: Reception): VipStep {
  const timerMs = seriesOf(state)[state.probes]
  if (timerMs !== undefined)
    return { state: { ...state, probes: state.probes + 1, isWaiting: false }, send: 'probe', timerMs }
  if (receives(reception)) return activate(state, reception)
  const name = reception === 'failed' ? 'deferring' : 'unconfirmed'
  const lost = holdsVip(state)
    ? ({ name: 'unconfirmed' } as const)
    : ({ name, cause: 'noReception' } as const)
  const next = { ...state, ...idle, ...lost }
  // On a quiet segment, only an announcement makes clients send to this node. A healthy owner corrects it; see `IgnoredReplies`.
  return reception === 'failed' || state.expectsFrames
    ? { state: next }
    : { state: next, send: 'singleAnnouncement' }
}
