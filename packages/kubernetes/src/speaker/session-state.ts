import type { SessionStatus } from '@carillon/model'
import type { BgpSession } from '../writers/bgp-session-state-writer.ts'

const bgpStates: ReadonlySet<string> = new Set([
  'Idle',
  'Connect',
  'Active',
  'OpenSent',
  'OpenConfirm',
  'Established',
] satisfies BgpSession['bgpStatus'][])

const bfdStates: ReadonlySet<string> = new Set([
  'AdminDown',
  'Down',
  'Init',
  'Up',
] satisfies BgpSession['bfdStatus'][])

const isBgpState = (state: string): state is BgpSession['bgpStatus'] => bgpStates.has(state)
const isBfdState = (state: string): state is NonNullable<BgpSession['bfdStatus']> => bfdStates.has(state)

const isUp = ({ bgpStatus }: BgpSession): boolean => bgpStatus === 'Established'

/**
 * Converts a session to the content of its BGPSessionState. Returns `before` while the session keeps failing
 * for the same reason; otherwise every node would write every few seconds while a router is down.
 */
export function sessionState(session: SessionStatus, before?: BgpSession): BgpSession {
  const { peer, address, vrf, state, since, waiting, lastError, bfd } = session
  const where = address ?? session.interface
  const bfdStatus = bfd && `${bfd.state.charAt(0).toUpperCase()}${bfd.state.slice(1)}`.replace('-d', 'D')
  // The countdown in `waiting` changes all the time; an error does not.
  const reason = state === 'Established' ? bfd?.reason : (lastError?.message ?? waiting)
  const now: BgpSession = {
    peer,
    ...(where === undefined ? {} : { peerAddress: where }),
    ...(vrf === undefined ? {} : { vrf }),
    bgpStatus: isBgpState(state) ? state : 'Idle',
    ...(bfdStatus !== undefined && isBfdState(bfdStatus) ? { bfdStatus } : {}),
    since,
    ...(reason === undefined ? {} : { reason }),
  }
  const stillDown = before && !isUp(before) && !isUp(now) && before.reason === reason
  return stillDown && before.bfdStatus === now.bfdStatus ? before : now
}
