import type { SessionDocument } from '@carillon/model'
import { formatEndpoint, type MembershipState } from '@carillon/runtime'

/** The status that a node reports to its peers. */
export interface NodeReport {
  readonly version: string
  readonly startedAt: string
  readonly configuration: 'loading' | 'valid' | 'stale' | 'invalid'
  /** Membership state of the node. */
  readonly standing: MembershipState
  /** Health score of the gossip, 0 when healthy; absent without gossip. */
  readonly health?: number
  /** One-minute load average, divided by the number of CPUs. */
  readonly load: number
  /** CPU usage of the speaker since the last report; 1 is one full CPU. */
  readonly cpu: number
  /** Resident memory of the speaker in bytes. */
  readonly memory: number
  /** Error messages of failed announcers. */
  readonly failures: readonly string[]
  readonly sessions: readonly SessionReport[]
}

/** A BGP session as its node reports it. */
export interface SessionReport {
  readonly peer: string
  /** Address or interface of the peer. */
  readonly at: string
  readonly state: string
  /** Time at which the session last went up or down. */
  readonly since: string
  readonly peerAs?: number
  readonly bfd?: string
  /** Route counts. */
  readonly routes: readonly [desired: number, announced: number, pending: number, failed: number]
  /** The last error, or the condition that the session is waiting for. */
  readonly trouble?: string
}

/** Address of the peer with interface and VRF: `10.9.9.1`, `[fd00::1]:1179`, `eth0`. */
export function peerAddress({ address, port, interface: device, vrf }: SessionDocument): string {
  const at =
    address === undefined
      ? '?'
      : port === undefined || port === 179
        ? address
        : formatEndpoint({ address, port })
  const place = [...(device === undefined ? [] : [device]), ...(vrf === undefined ? [] : [`vrf ${vrf}`])]
  return [at, ...place].join(' ')
}
