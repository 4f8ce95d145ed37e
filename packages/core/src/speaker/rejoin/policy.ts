import { hasPeers, isConnected, keepsServing, type RejoinState } from './state.ts'

/** The restrictions that the rejoin state puts on the election and the announcers of this node. */
export interface AnnouncePolicy {
  /** This node is elected only for addresses that have no other eligible node. */
  readonly lowestPriority: boolean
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
  /** Neither this node nor a peer is isolated or unconfirmed, so an elected owner may claim its addresses. */
  readonly isConverged: boolean
  /** Why this node is ineligible for layer 2 addresses. Undefined if it is eligible. */
  readonly ineligibleReason: string | undefined
  /** The process was paused and peers may have taken over. It must not answer until membership is confirmed. */
  readonly isPaused: boolean
}

const listeningReason = 'its links were down, and it has not reached a peer since'

/** Peers of all versions choose their advice by this start of the published reason, so it must not change. */
export const isolatedReasonPrefix = 'it hears no other node'
const isolatedReason = `${isolatedReasonPrefix}, and is configured to stay silent when isolated`

export function announcePolicyOf(
  state: RejoinState,
  whenIsolated: 'announce' | 'silent',
  hasKubeProxy = false,
): AnnouncePolicy {
  const { name, rejoinReason, peers, isSoleSurvivor } = state
  const isListening = name === 'listening'
  const isIsolated = isListening || (name !== 'starting' && !isConnected(peers))
  const mustBeSilent = !isConnected(peers) && whenIsolated === 'silent'
  return {
    // A reason has no effect until there are peers: only their state shows whether it still applies.
    lowestPriority:
      name === 'starting' || (rejoinReason !== undefined && name !== 'alone' && hasPeers(peers)),
    isIsolated,
    isSoleSurvivor,
    isUnconfirmed: isIsolated && !keepsServing(state, { hasKubeProxy }),
    probesFirst: isIsolated || name === 'catchingUp',
    isConverged: name !== 'starting' && isConnected(peers) && !peers.hasUnconfirmedPeers,
    ineligibleReason: isListening ? listeningReason : mustBeSilent ? isolatedReason : undefined,
    isPaused: peers.membership === 'paused',
  }
}
