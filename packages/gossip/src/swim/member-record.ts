import type { NodeAddress } from './node-address.ts'

export type Liveness = 'alive' | 'suspect' | 'dead' | 'left'

/** The state of a member, as this node knows it. */
export interface MemberRecord extends NodeAddress {
  readonly name: string
  readonly meta: Uint8Array
  /** Minimum, maximum and current version of the protocol, then of the delegate: 6 bytes. */
  readonly vsn: Uint8Array
  readonly incarnation: number
  readonly liveness: Liveness
  /** Time of the last change of `liveness`. */
  readonly since: number
  /** Time at which this node applied the member's latest alive message. */
  readonly aliveAt?: number
}

/** The fields of an alive, suspect or dead message that determine whether it applies. */
export interface StateUpdate {
  readonly type: 'alive' | 'suspect' | 'dead'
  readonly incarnation: number
}

type Known = Pick<MemberRecord, 'incarnation' | 'liveness'>

/**
 * SWIM's override rules: whether a message changes the known state of a peer. An alive message with a higher
 * incarnation revives even a dead member.
 */
export const supersedes: {
  readonly [Type in StateUpdate['type']]: (update: StateUpdate, known: Known) => boolean
} = {
  alive: (update, known) => update.incarnation > known.incarnation,
  suspect: (update, known) => update.incarnation >= known.incarnation && known.liveness === 'alive',
  dead: (update, known) =>
    update.incarnation >= known.incarnation && (known.liveness === 'alive' || known.liveness === 'suspect'),
}

/** Whether a member counts as part of the cluster: alive or suspect. */
export const isLive = ({ liveness }: Pick<MemberRecord, 'liveness'>): boolean =>
  liveness === 'alive' || liveness === 'suspect'
