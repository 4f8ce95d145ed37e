import { isolatedReason } from '@carillon/runtime/unstable'
import { hasPeers, isConnected, keepsServing, type NodeSettings, type NodeState } from './state.ts'

/** The restrictions that the node state puts on the election and the announcers of this node. */
export interface AnnouncePolicy {
  /** Peers may have replaced this node, so it does not preempt them yet. */
  readonly lowestPriority: boolean
  /** This node has caught up, and only waits for its preemption delay. It takes over from an owner that cannot serve. */
  readonly isDelayed: boolean
  /** This node reaches no peer. */
  readonly isIsolated: boolean
  /** This node has been isolated for so long that it does not wait for gossip to declare each peer dead. */
  readonly isSoleSurvivor: boolean
  /**
   * This node is isolated and may have been replaced. It publishes the lowest priority in advance, so that
   * peers keep their addresses when contact resumes. They then count it as unconfirmed.
   */
  readonly isUnconfirmed: boolean
  /** This node runs address conflict detection (RFC 5227) before it announces an address. */
  readonly probesFirst: boolean
  /** Neither this node nor a peer is isolated or unconfirmed, so all nodes elect alike. */
  readonly isConverged: boolean
  /** Why this node is ineligible for layer 2 addresses. Undefined if it is eligible. */
  readonly ineligibleReason: string | undefined
  /** The process was paused and peers may have taken over. It must not answer until membership is confirmed. */
  readonly isPaused: boolean
}

export function announcePolicyOf(state: NodeState, settings: NodeSettings): AnnouncePolicy {
  const { name, reason, peers, isSoleSurvivor } = state
  const isIsolated = name === 'isolated'
  return {
    lowestPriority: name === 'starting' || (reason !== undefined && !isIsolated && hasPeers(peers)),
    isDelayed: name === 'holdDown',
    isIsolated,
    isSoleSurvivor,
    isUnconfirmed: isIsolated && !keepsServing(state, settings),
    // An unconfirmed peer in a pair may be the healthy owner, and have lost this node.
    probesFirst: isIsolated || name === 'rejoining' || (peers.isPair && peers.hasUnconfirmedPeers),
    isConverged: name !== 'starting' && !isIsolated && !peers.hasUnconfirmedPeers,
    ineligibleReason: !isConnected(peers) && settings.whenIsolated === 'silent' ? isolatedReason : undefined,
    isPaused: peers.membership === 'paused',
  }
}
