import type { Effect, Step } from '@carillon/runtime'
import {
  kubeProxySyncMs,
  listenMs,
  maxKubeProxyWaitMs,
  peerConfirmationMs,
  refutationMs,
  settleMs,
  survivorMs,
} from '../timeouts.ts'
import type { RejoinOutput, RejoinTimer } from './event.ts'
import {
  type CatchUpTask,
  hasPeers,
  isConnected,
  keepsServing,
  type PeerSummary,
  type RejoinReason,
  type RejoinState,
} from './state.ts'

export interface RejoinSettings {
  /** See `SpeakerOptions.whenIsolated`. */
  readonly whenIsolated: 'announce' | 'silent'
  /** See `SpeakerOptions.holdDownMs`. */
  readonly holdDownMs: number
  /** Whether kube-proxy forwards client connections from this node to Pods. */
  readonly hasKubeProxy: boolean
  /** Returns the shortest link failure after which peers may have taken over. */
  readonly takeoverMs: () => number
}

export interface Context {
  readonly settings: RejoinSettings
  readonly now: number
}

export type RejoinStep = Step<RejoinState, RejoinOutput>

export const emit = (output: RejoinOutput): Effect<RejoinOutput> => ({ do: 'emit', output })
export const arm = (timer: RejoinTimer, ms: number): Effect<RejoinOutput> => ({ do: 'arm', timer, ms })
const disarm = (timer: RejoinTimer): Effect<RejoinOutput> => ({ do: 'disarm', timer })

/** Stores an observation, and tracks the start of a link failure. */
export const record = ({ now }: Context, state: RejoinState, peers: PeerSummary): RejoinState => ({
  ...state,
  peers,
  isSoleSurvivor: state.isSoleSurvivor && !isConnected(peers),
  linkDownSince: peers.canAnswer ? undefined : (state.linkDownSince ?? now),
})

/**
 * Stores an observation and, when the first peer appears, reviews the `rejoinReason`. This is needed in
 * `catchingUp` too, because a refutation can arrive before the peers are visible.
 */
export function observe(context: Context, state: RejoinState, peers: PeerSummary): RejoinState {
  const next = record(context, state, peers)
  if (hasPeers(state.peers) || !hasPeers(peers)) return next
  return { ...next, rejoinReason: reasonAmongPeers(next) ?? partitionReason(context, next) }
}

/** Returns the `rejoinReason` if these peers can have replaced this node, and otherwise undefined. */
export function reasonAmongPeers({ rejoinReason, peers }: RejoinState): RejoinReason | undefined {
  // An isolated peer declares every node dead, so only the verdict of an established peer counts.
  if (rejoinReason === 'declaredDead') return peers.hasEstablishedPeers ? rejoinReason : undefined
  // Peers in hold-down hold no addresses, and MetalLB peers hand addresses to any node that joins.
  const mayHoldAddresses = peers.hasEstablishedPeers || peers.hasUnconfirmedPeers
  return mayHoldAddresses && !peers.hasMetalLbPeers ? rejoinReason : undefined
}

/**
 * Decides which node of a pair was cut off, which gossip cannot tell: the node that also lost the API server.
 * A peer that comes back in hold-down has restarted or rejoined, so the outage was on its side.
 */
function partitionReason({ settings }: Context, { peers, awaySince }: RejoinState): RejoinReason | undefined {
  const wasCutOff = peers.isPair && !peers.hasPeersInHoldDown && awaySince !== undefined
  return settings.hasKubeProxy && wasCutOff ? 'partitioned' : undefined
}

/**
 * Handles the observations that override the current state; `RejoinState` lists them.
 * Returns undefined for any other observation.
 *
 * @param before the state before the observation
 * @param state the state with the observation stored
 */
export function interrupt(context: Context, before: RejoinState, state: RejoinState): RejoinStep | undefined {
  const { settings, now } = context
  const { peers } = state
  const { linkDownSince } = before
  if (peers.canAnswer && linkDownSince !== undefined && now - linkDownSince >= settings.takeoverMs()) {
    if (isConnected(peers)) return catchUp(state, 'linkDown')
    return [{ ...state, name: 'listening', rejoinReason: 'linkDown' }, arm('listen', listenMs)]
  }
  if (isConnected(before.peers) && !isConnected(peers))
    return [
      { ...state, name: 'alone' },
      arm('survivor', survivorMs),
      ...(settings.hasKubeProxy ? [emit('probeSource')] : []),
    ]
  if (!isConnected(peers) && keepsServing(state, settings))
    return [{ ...state, name: 'alone', rejoinReason: undefined }]
  if (before.peers.membership === 'paused' && peers.membership === 'confirmed' && peers.hasUnconfirmedPeers)
    return catchUp({ ...state, awaySince: undefined }, 'paused')
  return undefined
}

/** Leaves `alone` or `listening` if a peer is reachable. Takes the same parameters as `interrupt`. */
export function regainContact(context: Context, before: RejoinState, state: RejoinState): RejoinStep {
  const { peers } = state
  if (!isConnected(peers) || !hasPeers(peers)) return [state]
  const reason = state.rejoinReason ?? partitionReason(context, state)
  if (reason) return catchUp(state, reason)
  // This node was the whole cluster until a peer joined it, so it has missed nothing.
  if (isConnected(before.peers)) return becomeMember(state)
  // It was isolated, and may yet learn from a refutation that the peers replaced it.
  return catchUp(
    state,
    undefined,
    peers.hasEstablishedPeers && !keepsServing(before, context.settings) ? context.now : undefined,
  )
}

/**
 * Whether a refutation that arrives now refers to the last isolation. Healthy members refute suspicions too,
 * for example after packet loss, and such a refutation does not imply a failover.
 */
export const followsIsolation = ({ now }: Context, { regainedContactAt }: RejoinState): boolean =>
  regainedContactAt !== undefined && now - regainedContactAt < refutationMs

/** In a pair, both nodes declare each other dead, so a refutation does not show that this node was replaced. */
export const reasonAfterRefutation = ({ peers, rejoinReason }: RejoinState): RejoinReason | undefined =>
  peers.isPair ? rejoinReason : 'declaredDead'

/** Enters `catchingUp`, or restarts it, and starts all of its tasks. */
export function catchUp(
  state: RejoinState,
  rejoinReason: RejoinReason | undefined,
  regainedContactAt?: number,
): RejoinStep {
  // A speaker that is starting has only just read its source.
  const needsRefresh = state.name !== 'starting'
  const pending: CatchUpTask[] = ['settled', 'prepared']
  if (needsRefresh) pending.push('refreshed')
  if (rejoinReason) pending.push('peersConfirmed')
  return [
    { ...state, name: 'catchingUp', rejoinReason, pending, regainedContactAt },
    disarm('listen'),
    disarm('holdDown'),
    arm('settled', settleMs),
    arm('peersConfirmed', peerConfirmationMs),
    emit('prepare'),
    ...(needsRefresh ? [emit('refresh')] : []),
  ]
}

/**
 * Leaves `catchingUp` if no task is pending. A disconnected node stays: it cannot know yet which addresses its
 * peers have taken over.
 */
export function finishCatchUp(context: Context, state: RejoinState): RejoinStep {
  const { pending, peers, rejoinReason } = state
  const isWaiting = pending.some(task => task !== 'peersConfirmed' || peers.hasUnconfirmedPeers)
  if (isWaiting || !isConnected(peers)) return [state]
  if (!rejoinReason) return becomeMember(state)
  const holdMs = holdDownMsOf(context, state)
  if (holdMs > 0 && !peers.hasMetalLbPeers) return [{ ...state, name: 'holdDown' }, arm('holdDown', holdMs)]
  // Peers that rejoined with this node are about to get their addresses back. Keep probing first for another
  // `settleMs`, so as not to take those addresses.
  if (peers.hasPeersInHoldDown)
    return [{ ...state, rejoinReason: undefined, pending: ['settled'] }, arm('settled', settleMs)]
  return becomeMember(state)
}

/** The configured hold-down, extended if kube-proxy may need longer to catch up; see `kubeProxySyncMs`. */
function holdDownMsOf({ settings, now }: Context, { awaySince }: RejoinState): number {
  const { holdDownMs, hasKubeProxy } = settings
  if (!hasKubeProxy || awaySince === undefined) return holdDownMs
  return Math.max(holdDownMs, Math.min(now - awaySince + kubeProxySyncMs, maxKubeProxyWaitMs))
}

export const becomeMember = (state: RejoinState): RejoinStep => [
  { ...state, name: 'member', rejoinReason: undefined },
]
