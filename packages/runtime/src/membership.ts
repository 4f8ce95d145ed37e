import type { EventEmitter } from 'eventemitter3'

/** A node in gossip. Suspects still count as members, as in MetalLB. */
export interface Member {
  readonly name: string
  readonly address: string
  readonly liveness: 'alive' | 'suspect' | 'dead' | 'left'
  /** The metadata from `Membership.publish` of its speaker; empty or absent for MetalLB's speakers. */
  readonly meta?: Uint8Array
}

/** Whether a member counts as alive. A suspect member does. */
export const isAliveMember = ({ liveness }: Member): boolean => liveness === 'alive' || liveness === 'suspect'

/**
 * The state of this node's membership.
 *
 * - `confirmed`: peers consider this node alive. This also applies while it probes them after a short pause.
 * - `paused`: the process was paused long enough for a failover, or a peer declared it dead, and no peer has
 *   confirmed its membership since.
 * - `isolated`: the node had peers and now reaches none, or no peer has confirmed its membership since.
 */
export type MembershipState = 'confirmed' | 'paused' | 'isolated'

/** Events of a `Membership`. */
export interface MembershipEvents {
  /** The set of names in `alive()` has changed. */
  'membership:changed': () => void
  'standing:changed': (standing: MembershipState) => void
  /** The metadata of an alive member has changed (`Member.meta`). */
  'meta:changed': () => void
  /** This node has refuted its suspicion or death. */
  refuted: () => void
}

/** The members of the cluster. Without it, a speaker counts every node of its source as alive. */
export interface Membership {
  readonly events: EventEmitter<MembershipEvents>
  /** Called once when the speaker is ready to respond to peers. Resolves when the members are known. */
  start?(): Promise<void>
  members(): readonly Member[]
  /** Names of the alive and suspect members. If undefined, every node in the manifests counts as alive. */
  alive(): ReadonlySet<string> | undefined
  standing(): MembershipState
  /** Whether peers are configured but none has been reached since startup. Changes with `membership:changed`. */
  readonly isSeeking?: boolean | undefined
  /**
   * How long this node can be unreachable before peers may declare it dead, in milliseconds.
   * @default 200
   */
  readonly takeoverMs?: number | undefined
  /**
   * Set if the node name is a duplicate: the address of the host that keeps the name. This node stays silent
   * meanwhile. Changes with `membership:changed`.
   */
  readonly namesake?: string | undefined
  /**
   * The nodes whose speakers advertise the same address as this node, and are therefore unreachable. Changes
   * with `membership:changed`.
   */
  readonly sameAddress?: readonly string[] | undefined
  /**
   * Roughly how long a dead member had been silent when it was declared dead, in milliseconds; 0 if it left.
   * Undefined for an alive member, or if unknown.
   */
  silentMs?(name: string): number | undefined
  /** Publishes the metadata of this node to every member at once: up to 512 bytes. */
  publish?(meta: Uint8Array): void
  /**
   * Sets whether peers count this node as alive. With `false` it leaves the cluster but still receives
   * gossip; with `true` it rejoins immediately. Needed with peers that elect among all alive members, such as
   * MetalLB speakers.
   */
  takePart?(yes: boolean): void
  /** Sends a message to the speaker of one member, reliably. Resolves to false on failure. Never rejects. */
  send?(member: string, message: Uint8Array): Promise<boolean>
  /** Whether messages between members are encrypted and authenticated with a key. Undefined if that does not apply. */
  readonly isEncrypted?: boolean | undefined
  /** Why a key that this node accepts is weak, and how to correct that. */
  readonly keyWarning?: string | undefined
  /** @internal The join addresses of the start, as `IP:port`. Never rejects. */
  seeds?(): Promise<readonly string[]>
  /** The join addresses (`address:port`) that have not responded yet. */
  unanswered?(): readonly string[]
  /**
   * Why this node rejects messages from an address, as a code such as `noKeyFits`. Undefined if it accepts
   * them, or has received none.
   */
  refusalOf?(address: string): string | undefined
  /** Adds a handler for messages from other speakers. Handlers ignore messages that are not theirs. */
  receive?(handle: (message: Uint8Array) => void): void
}
