import type { Scenario } from './scenario.ts'
import type { Transition } from './world.ts'

/** Milliseconds since the cluster has formed, including `from` and excluding `to`. */
export interface Period {
  readonly from: number
  readonly to: number
}

/** A transition, with the period in which it is pending: the speakers may act on the world with it or without it. */
export interface Change extends Period {
  readonly action: Transition
  /** The period in which only some nodes have the new list or labels. */
  readonly skew?: Period | undefined
}

/** An event of a speaker, or an observation of the client, for one VIP. */
export type Observation = { readonly at: number; readonly node: string } & (
  | { readonly kind: 'acquired' | 'acquiredAgain' | 'released'; readonly key: string }
  /** An ARP packet or a neighbour advertisement, which points the client's neighbour entry to the node. */
  | { readonly kind: 'announces' | 'replies' }
  /** Whether the host in the client's neighbour entry accepts the VIP's traffic. Recorded when either changes. */
  | { readonly kind: 'accepts' | 'drops' }
  /** The node enters or leaves the next hops in the router's forwarding table. */
  | { readonly kind: 'selected' | 'deselected' }
  /** The node has begun to be a next hop that does not accept the VIP's traffic. */
  | { readonly kind: 'dropsRouted' }
)

/** The record of a run. Times before 0 belong to the formation of the cluster. */
export interface History {
  readonly scenario: Scenario
  /** In order of their start. */
  readonly changes: readonly Change[]
  /** By address, in order of time. */
  readonly observations: ReadonlyMap<string, readonly Observation[]>
  /** When the client has sent a request for each VIP, after all changes have settled. */
  readonly resolvedAt: number
  readonly endedAt: number
}

export function contains({ from, to }: Period, at: number): boolean {
  return from <= at && at < to
}
