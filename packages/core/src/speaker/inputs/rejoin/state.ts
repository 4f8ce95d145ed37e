import type { MembershipState } from '@carillon/runtime'

/**
 * The state of this node, which decides when it may announce addresses.
 *
 * ```text
 * starting ──> connected <───────────────────────────────┐
 *    │          │      │                                 │
 *    │      isolated  paused                             │
 *    │          │      │ a peer confirms this node       │
 *    │          v      v                                 │
 *    └────────> rejoining ──caught up──> holdDown ──timeout
 * ```
 *
 * Gossip marks a returning node alive as soon as a packet gets through, and the election would move its addresses back at once.
 * That is too early: the node may have stale resources, unresolved neighbours and outdated kube-proxy rules, while a peer serves
 * the addresses well. So a node that may have been replaced has a `reason`, and the lowest priority until it is `connected`.
 *
 * A node learns that it was replaced from its peers, after a partition from its default gateway, and in a
 * pair from its probes. Heavy packet loss can hide all three, and the node then skips its hold-down.
 *
 * Invariants:
 *
 * - The status from gossip overrides every state except `starting`: the node is `isolated` or `paused` for as long as gossip says so.
 * - `holdDown` has a `reason`. `connected` has one only without peers, and the first peer decides whether it still applies.
 * - An isolated node that serves its VIPs has not been replaced, and has no `reason`.
 */
export interface NodeState {
  readonly name: 'starting' | 'connected' | 'isolated' | 'paused' | 'rejoining' | 'holdDown'
  /**
   * Why peers may hold this node's addresses:
   *
   * - `absent`: it has just started, was paused, had no link, or has lost both its only peer and the API server.
   * - `declaredDead`: it has refuted its death after an isolation, or was on the side of a partition that had no gateway.
   */
  readonly reason?: 'absent' | 'declaredDead' | undefined
  /** The tasks that `rejoining` waits for. */
  readonly pending: readonly RejoinTask[]
  readonly peers: PeerSummary
  /** Until when a refutation refers to the last isolation. Healthy members refute suspicions too, for example after packet loss. */
  readonly refutableUntil?: number | undefined
  /** Since when this node has been unable to answer ARP or NDP. */
  readonly linkDownSince?: number | undefined
  /** Since when kube-proxy may have missed updates. Cleared if the API server responds during the isolation. */
  readonly awaySince?: number | undefined
  /** The isolation has lasted `survivorMs`. */
  readonly isSoleSurvivor: boolean
}

/**
 * - `settled`: `settleMs` has passed.
 * - `prepared`: the announcers have resolved their neighbours.
 * - `refreshed`: the source is up to date.
 * - `peersConfirmed`: no peer is unconfirmed, or `peerConfirmationMs` has passed. An unconfirmed peer has the lowest priority
 *   too, so finishing before it would take the addresses that it is serving.
 */
export type RejoinTask = 'settled' | 'prepared' | 'refreshed' | 'peersConfirmed'

/** The facts about the cluster and the local links that the state machine depends on. */
export interface PeerSummary {
  readonly membership: MembershipState
  /** This node has gossip seeds, but has not reached any member since it started; or it is the last member, and cut off. */
  readonly isSeeking: boolean
  /** Some peer has normal priority: it is neither unconfirmed nor in hold-down. */
  readonly hasEstablishedPeers: boolean
  /** Some peer was isolated itself, and does not know yet whether it has missed anything. */
  readonly hasUnconfirmedPeers: boolean
  /** Some peer is starting or rejoining, and waits with the lowest priority. */
  readonly hasPeersInHoldDown: boolean
  /** There is exactly one peer. A partition then isolates both nodes, and each declares the other dead. */
  readonly isPair: boolean
  /** Some peer elects as MetalLB does. It ignores priorities, so waiting would leave addresses unannounced. */
  readonly hasMetalLbPeers: boolean
  /** This node can answer ARP or NDP for at least one address family. */
  readonly canAnswer: boolean
  /** This node is isolated, but its link works and no other host answers for a VIP that it holds. So its peers are cut off or down. */
  readonly isServing: boolean
  /** This node is isolated, and its link receives nothing or another host keeps claiming its VIPs. So its peer has had the clients. */
  readonly isInDoubt?: boolean
}

export const initialState: NodeState = {
  name: 'starting',
  reason: 'absent',
  pending: [],
  peers: {
    membership: 'confirmed',
    isSeeking: false,
    hasEstablishedPeers: false,
    hasUnconfirmedPeers: false,
    hasPeersInHoldDown: false,
    isPair: false,
    hasMetalLbPeers: false,
    canAnswer: true,
    isServing: false,
  },
  isSoleSurvivor: false,
}

export interface NodeSettings {
  /** See `SpeakerOptions`. */
  readonly whenIsolated: 'announce' | 'silent'
  readonly holdDownMs: number
  /** Whether kube-proxy forwards client connections from this node to Pods. */
  readonly hasKubeProxy: boolean
}

/** Whether this node is neither isolated nor seeking. A node without seeds or peers counts as connected. */
export const isConnected = ({ membership, isSeeking }: PeerSummary): boolean =>
  membership !== 'isolated' && !isSeeking

export const hasPeers = (peers: PeerSummary): boolean =>
  peers.hasEstablishedPeers || peers.hasUnconfirmedPeers || peers.hasPeersInHoldDown

/** Whether an isolated node serves its VIPs, and has missed no update that kube-proxy needs. */
export const keepsServing = ({ peers, awaySince }: NodeState, { hasKubeProxy }: NodeSettings): boolean =>
  peers.isServing && !(hasKubeProxy && awaySince !== undefined)
