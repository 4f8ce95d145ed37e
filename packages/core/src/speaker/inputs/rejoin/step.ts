import type { Effect, Step, TimerEvent } from '@carillon/runtime/unstable'
import {
  kubeProxySyncMs,
  maxKubeProxyWaitMs,
  peerConfirmationMs,
  refreshTimeoutMs,
  refutationMs,
  settleMs,
  survivorMs,
} from '../../timeouts.ts'
import {
  hasPeers,
  isConnected,
  keepsServing,
  type NodeSettings,
  type NodeState,
  type PeerSummary,
  type RejoinTask,
} from './state.ts'

export type NodeEvent =
  /** The membership, a peer's metadata or the local links have changed. A link failure of `takeoverMs` may have caused a failover. */
  | { readonly type: 'observed'; readonly peers: PeerSummary; readonly takeoverMs: number }
  /** The initial gossip join has finished, or this node has refuted a peer's message that it is suspect or dead. */
  | { readonly type: 'joined' | 'refuted' }
  /** A partition has healed in which the peers had the gateway. */
  | { readonly type: 'replaced' }
  /** The result of an output. */
  | { readonly type: 'prepared' | 'refreshed' | 'sourceReachable' }

/** Has the announcers resolve their neighbours, brings the source up to date, or checks whether the API server is reachable. */
export type NodeOutput = 'prepare' | 'refresh' | 'probeSource'

type NodeStep = Step<NodeState, NodeOutput>

interface Context extends NodeSettings {
  readonly now: number
}

const emit = (output: NodeOutput): Effect<NodeOutput> => ({ do: 'emit', output })
const arm = (timer: string, ms: number): Effect<NodeOutput> => ({ do: 'arm', timer, ms })

/** The transition function of `NodeState`, for `drive`. */
export function nodeStep(
  settings: NodeSettings,
  state: NodeState,
  event: NodeEvent | TimerEvent,
  now: number,
): NodeStep {
  const { whenIsolated, holdDownMs, hasKubeProxy } = settings
  const context = { whenIsolated, holdDownMs, hasKubeProxy, now }
  if (event.type === 'observed') return observe(context, state, event.peers, event.takeoverMs)
  const name = event.type === 'timer' ? event.timer : event.type
  switch (name) {
    case 'joined':
      return follow(context, hasPeers(state.peers) ? reviewed(state) : state)
    case 'refuted':
      return refuted(context, state)
    case 'replaced':
      // A hold-down that began during the partition starts again.
      if (state.name !== 'connected' && state.name !== 'holdDown') return [state]
      return follow(context, { ...state, reason: 'declaredDead' })
    case 'sourceReachable':
      return [state.name === 'isolated' ? { ...state, awaySince: undefined } : state]
    case 'survivor':
      return [state.name === 'isolated' ? soleSurvivor(context, state) : { ...state, isSoleSurvivor: false }]
    case 'holdDown':
      return state.name === 'holdDown' ? connected(state) : [state]
    default:
      if (state.name !== 'rejoining') return [state]
      return finish(context, { ...state, pending: state.pending.filter(task => task !== name) })
  }
}

/** This node now takes over, which ends an earlier hold-down. `isInDoubt` decides at the next contact whether another begins. */
function soleSurvivor({ holdDownMs }: Context, state: NodeState): NodeState {
  const endsHoldDown = holdDownMs > 0 && state.reason === 'absent' && !state.peers.isSeeking
  return { ...state, isSoleSurvivor: true, reason: endsHoldDown ? undefined : state.reason }
}

const isAway = (peers: PeerSummary): boolean => !isConnected(peers) || !peers.canAnswer

function observe(context: Context, before: NodeState, peers: PeerSummary, takeoverMs: number): NodeStep {
  const { now, hasKubeProxy } = context
  const { name, linkDownSince = now } = before
  let state: NodeState = {
    ...before,
    peers,
    linkDownSince: peers.canAnswer ? undefined : linkDownSince,
    awaySince: name === 'connected' && isAway(peers) && !isAway(before.peers) ? now : before.awaySince,
    isSoleSurvivor: before.isSoleSurvivor && !isConnected(peers),
  }
  if (name === 'starting') return [state]
  if (peers.canAnswer && now - linkDownSince >= takeoverMs)
    return follow(context, { ...state, reason: 'absent' })
  const isFirstPeer = hasPeers(peers) && !hasPeers(before.peers)
  if (isFirstPeer) state = reviewed(state)
  // Gossip cannot tell which node of a pair was cut off. A peer that comes back in hold-down had the outage itself.
  const isCutOff = peers.isPair && !peers.hasPeersInHoldDown && hasKubeProxy && state.awaySince !== undefined
  const isContact = isFirstPeer || (name === 'isolated' && isConnected(peers))
  const hasSuccessor = peers.isPair ? !peers.hasPeersInHoldDown : peers.hasEstablishedPeers
  const wasReplaced = isCutOff || (hasSuccessor && before.peers.isInDoubt)
  if ((wasReplaced && isContact) || (name === 'paused' && peers.hasUnconfirmedPeers))
    state = { ...state, reason: 'absent' }
  if (peers.membership !== 'confirmed' || peers.isSeeking) return follow(context, state)
  if (name === 'rejoining') return finish(context, state)
  return name === 'holdDown' ? [state] : follow(context, state)
}

/** Drops the `reason` unless these peers can have replaced this node. */
function reviewed(state: NodeState): NodeState {
  const { hasEstablishedPeers, hasUnconfirmedPeers, hasMetalLbPeers } = state.peers
  // An isolated peer declares every node dead. Peers in hold-down hold no addresses, and MetalLB peers ignore priorities.
  const isReplaced =
    state.reason === 'declaredDead'
      ? hasEstablishedPeers
      : (hasEstablishedPeers || hasUnconfirmedPeers) && !hasMetalLbPeers
  return isReplaced ? state : { ...state, reason: undefined }
}

function refuted(context: Context, state: NodeState): NodeStep {
  const { name, peers, refutableUntil = 0 } = state
  if (name === 'paused') return [{ ...state, reason: 'absent' }]
  // In a pair, both nodes declare each other dead.
  if (state.reason || peers.isPair) return [state]
  if (name === 'isolated')
    return [keepsServing(state, context) ? state : { ...state, reason: 'declaredDead' }]
  return context.now < refutableUntil ? follow(context, { ...state, reason: 'declaredDead' }) : [state]
}

/** Enters the state that gossip and the `reason` call for. */
function follow(context: Context, state: NodeState): NodeStep {
  const { name, peers, reason } = state
  const isServing = keepsServing(state, context)
  if (!isConnected(peers)) {
    const next = { ...state, name: 'isolated', reason: isServing ? undefined : reason } as const
    if (name === 'isolated') return [next]
    return [next, arm('survivor', survivorMs), ...(context.hasKubeProxy ? [emit('probeSource')] : [])]
  }
  const isRefutable = name === 'isolated' && peers.hasEstablishedPeers && !isServing
  const next = { ...state, refutableUntil: isRefutable && !reason ? context.now + refutationMs : 0 }
  if (peers.membership === 'paused')
    return [{ ...next, name: 'paused', awaySince: name === 'connected' ? undefined : state.awaySince }]
  if (!hasPeers(peers)) return [{ ...next, name: 'connected' }]
  if (!reason && name !== 'isolated') return [{ ...state, name: 'connected' }]
  // A speaker that is starting has only just read its source.
  const needsRefresh = name !== 'starting'
  const pending: RejoinTask[] = ['settled', 'prepared']
  if (needsRefresh) pending.push('refreshed')
  if (reason) pending.push('peersConfirmed')
  return [
    { ...next, name: 'rejoining', pending },
    arm('settled', settleMs),
    arm('peersConfirmed', peerConfirmationMs),
    emit('prepare'),
    ...(needsRefresh ? [emit('refresh'), arm('refreshed', refreshTimeoutMs)] : []),
  ]
}

/** Leaves `rejoining` if no task is pending. */
function finish({ now, holdDownMs, hasKubeProxy }: Context, state: NodeState): NodeStep {
  const { pending, peers, reason, awaySince } = state
  if (pending.some(task => task !== 'peersConfirmed' || peers.hasUnconfirmedPeers)) return [state]
  if (!reason) return connected(state)
  const lagMs = hasKubeProxy && awaySince !== undefined ? now - awaySince + kubeProxySyncMs : 0
  const holdMs = Math.max(holdDownMs, Math.min(lagMs, maxKubeProxyWaitMs))
  if (holdMs > 0 && !peers.hasMetalLbPeers) return [{ ...state, name: 'holdDown' }, arm('holdDown', holdMs)]
  if (!peers.hasPeersInHoldDown) return connected(state)
  // Peers that rejoined with this node are about to get their addresses back, so it keeps probing for another `settleMs`.
  return [{ ...state, reason: undefined, pending: ['settled'] }, arm('settled', settleMs)]
}

const connected = (state: NodeState): NodeStep => [{ ...state, name: 'connected', reason: undefined }]
