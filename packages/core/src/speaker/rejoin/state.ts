import type { MembershipState } from '@carillon/runtime'

/**
 * The state of the rejoin state machine, which decides when a node may announce addresses after a start, a
 * network partition or a link failure.
 *
 * Gossip marks such a node alive as soon as a packet gets through, and the election would move its addresses
 * back at once. That is too early: the node may have stale resources, unresolved neighbours and outdated
 * kube-proxy rules, while a peer serves the addresses well. So a node that may have been replaced records a
 * `rejoinReason`, and has the lowest priority until it has caught up. It stays eligible as the last resort.
 *
 * | state        | invariant                    | `rejoinReason`      | announcing       | timeout              |
 * | ------------ | ---------------------------- | ------------------- | ---------------- | -------------------- |
 * | `starting`   | gossip join not finished     | `started`           | nothing          | none                 |
 * | `alone`      | no peer reachable            | any, without effect | probes first (1) | none                 |
 * | `listening`  | as `alone`, links just back  | `linkDown` on entry | no layer 2       | `listenMs`           |
 * | `catchingUp` | `pending` has the open tasks | any, or none        | probes first (2) | `peerConfirmationMs` |
 * | `holdDown`   | connected and caught up      | set on entry        | normal (2)       | `holdDownMs` (3)     |
 * | `member`     | caught up, or missed nothing | none                | normal           | none                 |
 *
 * 1. Runs address conflict detection (RFC 5227) before announcing, unless this node knows of no other member.
 * 2. With the lowest priority while `rejoinReason` is set. `catchingUp` also lasts at least `settleMs`.
 * 3. Longer if kube-proxy has to catch up, and skipped alongside MetalLB peers.
 *
 * `policy.ts` has the exact rules for announcing, and `../timeouts.ts` has the durations. The transitions are:
 *
 * - `starting`: to `alone` without peers. Otherwise to `catchingUp` if peers may hold addresses, else `member`.
 * - `alone`, `listening`: on contact with a peer to `catchingUp`, or straight to `member` if this node was
 *   connected and has no `rejoinReason`. `listening` times out to `alone`.
 * - `catchingUp`: once connected and done, to `holdDown` if there is a `rejoinReason`, else to `member`.
 * - `holdDown`: times out to `member`.
 *
 * More apply in every state except `starting`:
 *
 * - Losing the connection to all peers leads to `alone`. A node that serves its VIPs meanwhile has not been replaced: it drops
 *   its `rejoinReason`, and ignores refutations.
 * - The end of a pause leads to `catchingUp` with the reason `paused`, if a peer is unconfirmed.
 * - Recovering from a link failure of at least `takeoverMs` leads to `catchingUp`, or to `listening` if
 *   disconnected, with the reason `linkDown`.
 * - A refutation in `alone` or `listening`, or within `refutationMs` of regaining contact, leads to
 *   `catchingUp`, normally with the reason `declaredDead`.
 */
export interface RejoinState {
  readonly name: 'starting' | 'alone' | 'listening' | 'catchingUp' | 'holdDown' | 'member'
  /** Why peers may hold this node's addresses or have newer state. Undefined if there is no such reason. */
  readonly rejoinReason: RejoinReason | undefined
  /** The tasks that `catchingUp` still waits for. Ignored in all other states. */
  readonly pending: readonly CatchUpTask[]
  /** The latest observation of the cluster. */
  readonly peers: PeerSummary
  /**
   * When this node regained contact with established peers, which starts the `refutationMs` window. Unset if
   * the node already had a `rejoinReason`, because a refutation would then add nothing.
   */
  readonly regainedContactAt: number | undefined
  /** Since when this node has been unable to answer ARP or NDP. Unset while it can answer. */
  readonly linkDownSince: number | undefined
  /**
   * When this node, as a `member`, last became disconnected or unable to answer. Used to estimate how far
   * kube-proxy lags behind. Cleared if the API server responds during the isolation: then nothing was missed.
   */
  readonly awaySince: number | undefined
  /** The isolation has lasted `survivorMs`. */
  readonly isSoleSurvivor: boolean
}

/**
 * - `started`: the speaker has just started.
 * - `linkDown`: this node could not answer ARP or NDP for long enough that peers may have taken over.
 * - `declaredDead`: peers declared this node dead, and so have taken over.
 * - `paused`: a peer was isolated while this node was paused, and so has taken over.
 * - `partitioned`: in a two-node cluster, this node reached neither its peer nor the API server.
 */
export type RejoinReason = 'started' | 'linkDown' | 'declaredDead' | 'paused' | 'partitioned'

/**
 * - `settled`: `settleMs` has passed.
 * - `prepared`: the announcers have resolved their neighbours.
 * - `refreshed`: the source is up to date.
 * - `peersConfirmed`: no peer is unconfirmed any more, or `peerConfirmationMs` has passed. An unconfirmed peer
 *   has the lowest priority too, so finishing before it would take the addresses that it is serving.
 */
export type CatchUpTask = 'settled' | 'prepared' | 'refreshed' | 'peersConfirmed'

/** The facts about the cluster and the local links that the state machine depends on. */
export interface PeerSummary {
  readonly membership: MembershipState
  /** This node has gossip seeds, but has not reached any member since it started. */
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
}

export const initialState: RejoinState = {
  name: 'starting',
  rejoinReason: 'started',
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
  regainedContactAt: undefined,
  linkDownSince: undefined,
  awaySince: undefined,
  isSoleSurvivor: false,
}

/** Whether this node is neither isolated nor seeking. A node without seeds or peers counts as connected. */
export const isConnected = ({ membership, isSeeking }: PeerSummary): boolean =>
  membership !== 'isolated' && !isSeeking

export const hasPeers = (peers: PeerSummary): boolean =>
  peers.hasEstablishedPeers || peers.hasUnconfirmedPeers || peers.hasPeersInHoldDown

/** Whether an isolated node serves its VIPs, and has missed no update that kube-proxy needs. */
export const keepsServing = (
  { peers, awaySince }: RejoinState,
  { hasKubeProxy }: { readonly hasKubeProxy: boolean },
): boolean => peers.isServing && !(hasKubeProxy && awaySince !== undefined)
